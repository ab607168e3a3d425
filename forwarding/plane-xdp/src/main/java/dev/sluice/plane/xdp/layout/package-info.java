/** The tables that the BPF programs and Java share: their layout, and access to single records. */
@NullMarked
package dev.sluice.plane.xdp.layout;

import org.jspecify.annotations.NullMarked;
