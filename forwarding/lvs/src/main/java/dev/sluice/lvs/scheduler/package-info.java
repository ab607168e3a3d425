/**
 * Models of the IPVS schedulers, which decide which real server gets the next connection. Given the
 * same changes in the same order, each model chooses exactly as the kernel's IPVS does. Everything
 * here is an immutable value or a pure function.
 *
 * <p>This code does not run for each packet. The eBPF data plane keeps a {@link
 * dev.sluice.lvs.scheduler.SchedulerServerOrder} for each service, and precomputes a table from it
 * for the BPF programs. For {@code rr} and {@code wrr}, that table is the {@link
 * dev.sluice.lvs.scheduler.PickSequence} of a {@link dev.sluice.lvs.scheduler.Scheduler}'s picks.
 * For the hash schedulers, {@link dev.sluice.lvs.scheduler.HashSchedulerTable} builds it. The other
 * schedulers need only the ordered list of servers.
 */
@NullMarked
package dev.sluice.lvs.scheduler;

import org.jspecify.annotations.NullMarked;
