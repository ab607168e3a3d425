/**
 * Coordinates this director with its peers, the other directors of the cluster. The sync driver
 * delivers the state of each peer's links and the summary that the peer publishes. All classes run
 * on the core thread.
 *
 * <ol>
 *   <li>{@link PeerTracker} stores that state for all other parts.
 *   <li>{@link ConfigRevisionTracker} detects outdated configuration files, {@link SharedOverrides}
 *       merges the peers' runtime overrides, and {@link KubernetesRoleCoordinator} elects the
 *       director that allocates addresses to Kubernetes Services.
 *   <li>{@link DualMasterTracker} tracks VIPs that moved between two live masters, and {@link
 *       MaglevSyncPolicy} finds the services that need no connection sync. From both, {@link
 *       ConnectionSyncPolicy} decides which connections are sent and whether unknown ones may be
 *       reset.
 *   <li>{@link LocalHealthReporter} builds the health report that peers request before a VIP moves.
 * </ol>
 *
 * <p>What these classes publish goes into this director's own summary at the end of each round.
 */
@NullMarked
package dev.sluice.director.cluster;

import org.jspecify.annotations.NullMarked;
