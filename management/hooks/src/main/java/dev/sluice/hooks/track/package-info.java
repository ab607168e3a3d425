/**
 * Tracks files ({@code track_file}) and processes ({@code vrrp_track_process}) whose state changes
 * a VRRP instance's priority or puts it into FAULT.
 *
 * <p>{@link FileAndProcessTrackers} runs an event loop on its own thread. On it, {@link
 * FileTracker} follows inotify events, and {@link ProcessTracker} follows the kernel's process
 * events. Both fall back to polling where events are unavailable. Each change goes to a sink,
 * through which the daemon passes it to VRRP.
 */
@NullMarked
package dev.sluice.hooks.track;

import org.jspecify.annotations.NullMarked;
