/** Answers queries about a running plane: listings, traces, and the server for a packet. */
@NullMarked
package dev.sluice.plane.xdp.inspect;

import org.jspecify.annotations.NullMarked;
