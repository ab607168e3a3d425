/**
 * Loads, validates and applies configuration files, including trials and rollback. A <em>trial</em>
 * runs a candidate file for a limited time, and a <em>rollout</em> ({@code apply --all}) installs
 * files on all directors.
 *
 * <ol>
 *   <li>At the start, {@link DaemonNamespace} enters the network namespace and reads the file, and
 *       {@link ClusterAddressWaiter} waits until the host has a director's address. {@link
 *       RefusedFileFallback} replaces a file that was refused before, and {@link StoredAccessLists}
 *       restores the access lists that its faults hide.
 *   <li>{@link Reloader} executes each reload, trial and rollback on the main thread. It first has
 *       {@link ReloadPreview} validate the file with {@link BrokenConfigReloadGuard}, {@link
 *       PeerCompatibilityRule}, {@link FilteredVrrpRule} and {@link SplitBrainConfigRule}. A
 *       refused file changes nothing.
 *   <li>An accepted file goes to the {@link Reloader.Target}, which applies it on the core thread.
 *       The command receives a {@link ReloadResult}.
 *   <li>Afterwards, the daemon's files become a revision ({@link AcceptedConfigRecorder}), and
 *       {@link ClientLossMonitor} warns if a service loses its clients.
 * </ol>
 *
 * <p>{@link RolloutPreview} reports to a rollout what its files would change on this director.
 * {@link EditedFileMonitor} and {@link ReferencedFileMonitor} poll the disk in the background, for
 * edits that were not reloaded and for scripts and certificates that differ between directors.
 */
@NullMarked
package dev.sluice.daemon.reload;

import org.jspecify.annotations.NullMarked;
