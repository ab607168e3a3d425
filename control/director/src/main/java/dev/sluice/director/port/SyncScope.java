package dev.sluice.director.port;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.peer.ServedConnectionStore;
import dev.sluice.lvs.connection.ConnectionStore;
import java.util.Set;

/**
 * Specifies which of the data plane's connections are sent to the peers. The director emits it in
 * {@link DirectorEffect.SetSyncScope}, and the daemon applies it to the connection store with
 * {@link #filter}.
 *
 * @param excludedServices the services that another director serves, and whose connections that
 *     director reports
 * @param followedServices the services for which a peer's entries replace this director's
 * @param takeovers the number of times that this director has taken over services; each increase
 *     makes the peers request all connections again
 * @param handoverActive whether VIPs are moving between directors, in which case half-open
 *     connections are sent, too
 * @param exemptServices the services whose connections need no sync, because the peers find the
 *     server in their own {@code maglev} tables
 * @param shared whether another director may serve clients at the same time
 * @param idle whether this director has no services, and therefore no data plane and no connections
 */
public record SyncScope(
    Set<VirtualServer.Key> excludedServices,
    Set<VirtualServer.Key> followedServices,
    long takeovers,
    boolean handoverActive,
    Set<VirtualServer.Key> exemptServices,
    boolean shared,
    boolean idle) {

  /** Sends all connections. This applies until the director's first effect. */
  public static final SyncScope ALL =
      new SyncScope(Set.of(), Set.of(), 0, false, Set.of(), false, false);

  /**
   * Returns a view of the data plane's connections with those that {@code connection_sync} sends.
   */
  public ConnectionStore filter(ConnectionStore all) {
    return new ServedConnectionStore(
        all, excludedServices, followedServices, takeovers, handoverActive, shared, exemptServices);
  }

  /**
   * Returns the same view as {@link #filter} without the {@code maglev} exemptions, for the IPVS
   * sync protocol, which cannot compare tables.
   */
  public ConnectionStore filterWithoutExemptions(ConnectionStore all) {
    return new ServedConnectionStore(
        all, excludedServices, followedServices, takeovers, handoverActive, shared, Set.of());
  }
}
