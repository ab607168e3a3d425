/** What a caller chooses for a plane: its size, its hook, and its compatibility with IPVS. */
@NullMarked
package dev.sluice.plane.xdp.options;

import org.jspecify.annotations.NullMarked;
