/**
 * Covers the daemon's life as an operating system process: its command-line options ({@link
 * RunOptions}), its signals ({@link DaemonSignal}), its pid files and its runtime directory. {@link
 * HeapReclaimer} schedules garbage collections, so that their pauses do not cause a failover.
 */
@NullMarked
package dev.sluice.daemon.process;

import org.jspecify.annotations.NullMarked;
