/**
 * Measures the cost of a packet in the eBPF data plane. The programs are attached to no interface,
 * and get their packets from the kernel's {@code BPF_PROG_TEST_RUN}. {@link Frames} builds the
 * packets, {@link PacketTimer} times them, and {@link VerdictCheck} checks that they were
 * forwarded.
 */
@NullMarked
package dev.sluice.bench.packet;

import org.jspecify.annotations.NullMarked;
