/** Exchanges connections with other directors and migrates those of a replaced plane. */
@NullMarked
package dev.sluice.plane.xdp.transfer;

import org.jspecify.annotations.NullMarked;
