/**
 * Detects drift: differences between the services or files of directors that should be equal.
 * Everything runs on the daemon's core thread, and the data travels in the summaries that the
 * directors exchange through connection sync.
 *
 * <p>{@link NormalizedServiceSettings} normalizes a service, and {@link LocalServiceDigests} caches
 * the digests. Once a second, {@link DriftDetector} compares them with each peer's, and {@link
 * DriftDurationTracker} filters out the mismatches that disappear within a grace period. The others
 * become problems and log events. For {@code sluice diff --peer}, the peers send their settings,
 * and {@link SettingDifferences} lists the differences.
 *
 * <p>{@link FileDriftDetector} compares the files that the configuration refers to. With directors
 * of other sites, {@link CrossSiteDrainComparer} compares only which servers are drained.
 */
@NullMarked
package dev.sluice.director.drift;

import org.jspecify.annotations.NullMarked;
