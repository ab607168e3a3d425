/** Packet traces and captures, and the server that a client would be scheduled to. */
@NullMarked
package dev.sluice.api.trace;

import org.jspecify.annotations.NullMarked;
