/** The plane and the machine's addresses, for the director. */
@NullMarked
package dev.sluice.daemon.forwarding;

import org.jspecify.annotations.NullMarked;
