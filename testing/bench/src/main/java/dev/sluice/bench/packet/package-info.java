/** Measures the cost of a packet in the forwarding programs. */
@NullMarked
package dev.sluice.bench.packet;

import org.jspecify.annotations.NullMarked;
