/**
 * Tracks the progress of drains, in which a real server, a director or a site gets no new clients
 * while its existing connections finish. Everything runs on the daemon's core thread.
 *
 * <p>Before a server is drained, {@link RemainingServersCheck} checks that enough servers remain.
 * During the drain, {@link ServerDrainTracker} polls the data plane's counters, and {@link
 * ClientActivityTracker} decides from them whether clients remain. The directors exchange their
 * counts ({@link PeerServerUsageIndex}), {@link ClusterConnectionCount} combines them, and {@link
 * ServerWaitResponseBuilder} builds the response for a waiting command.
 *
 * <p>{@link SiteDrainMonitor} counts the remaining clients of a drained site. {@link
 * LocalDrainStatus} reports this director's drain status to the peers, and {@link
 * RemoteSiteTracker} tracks which other sites are drained.
 */
@NullMarked
package dev.sluice.director.drain;

import org.jspecify.annotations.NullMarked;
