/**
 * Keeps unexpected exceptions from silently stopping the daemon's threads. {@link
 * dev.sluice.linux.thread.ThreadSupervisor} restarts failed work with backoff, or ends the process
 * if a vital thread fails. It also records the failures for the daemon's status. {@link
 * dev.sluice.linux.thread.BackgroundPoll} keeps periodic work running after a failure.
 */
@NullMarked
package dev.sluice.linux.thread;

import org.jspecify.annotations.NullMarked;
