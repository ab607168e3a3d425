/** Reads the connection tables and expires their entries. */
@NullMarked
package dev.sluice.plane.xdp.connection;

import org.jspecify.annotations.NullMarked;
