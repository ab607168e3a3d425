/**
 * Periodic maintenance of the connection tables, on a thread of its own so that the core thread
 * never walks a table.
 *
 * <ol>
 *   <li>Once a second, the core thread has {@link SweepScheduler} schedule a {@link
 *       ConnectionTableSweep} on the thread {@code sluice-sweep}.
 *   <li>{@link ServerLoadScanner} reads the cheap shared counters to see what has changed. {@link
 *       SweepIdleTimer} and {@link SweepThrottle} then decide whether the main table has to be
 *       read. On a backup director, {@link BackupConnectionExpirer} expires entries through an
 *       index instead.
 *   <li>The sweep deletes expired entries, and counts the others for each server.
 *   <li>{@link ServiceActivity} and {@link ConnectionAttemptCounter} turn the counts into
 *       statistics for each service, which the core thread publishes at its next tick.
 * </ol>
 */
@NullMarked
package dev.sluice.plane.xdp.sweep;

import org.jspecify.annotations.NullMarked;
