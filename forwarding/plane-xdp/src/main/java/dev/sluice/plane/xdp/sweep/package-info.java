/** Runs everything that walks the tables, away from the plane's owner. */
@NullMarked
package dev.sluice.plane.xdp.sweep;

import org.jspecify.annotations.NullMarked;
