/** Loads the programs and their maps, and reads the maps that another version has pinned. */
@NullMarked
package dev.sluice.plane.xdp.maps;

import org.jspecify.annotations.NullMarked;
