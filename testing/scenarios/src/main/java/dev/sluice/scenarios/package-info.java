/** Packet captures, probes, FRR and a guest kernel. */
@NullMarked
package dev.sluice.scenarios;

import org.jspecify.annotations.NullMarked;
