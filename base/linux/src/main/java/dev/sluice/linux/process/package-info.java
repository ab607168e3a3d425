/**
 * Runs scripts, observes other processes, and sets the scheduling of the daemon's own threads.
 *
 * <p>{@link dev.sluice.linux.process.Subprocess} starts a script, and one shared thread supervises
 * all scripts. {@link dev.sluice.linux.process.ProcfsProcesses} and {@link
 * dev.sluice.linux.process.ProcessEventMonitor} list and follow the host's processes. {@link
 * dev.sluice.linux.process.ThreadScheduling} sets priorities and CPU affinity.
 */
@NullMarked
package dev.sluice.linux.process;

import org.jspecify.annotations.NullMarked;
