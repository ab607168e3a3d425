/** Attaches the programs to network devices and pins their links. */
@NullMarked
package dev.sluice.plane.xdp.attach;

import org.jspecify.annotations.NullMarked;
