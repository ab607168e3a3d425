/** Detects SYN floods and controls the SYN proxy. */
@NullMarked
package dev.sluice.plane.xdp.flood;

import org.jspecify.annotations.NullMarked;
