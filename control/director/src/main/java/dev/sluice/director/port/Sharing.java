package dev.sluice.director.port;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.peer.ServedConnections;
import dev.sluice.lvs.connection.ConnectionStore;
import java.util.Set;

/**
 * Which connections the peers get.
 *
 * @param elsewhere services that another director serves, and tells of
 * @param takeovers how often services came into force here: each time the peers get everything
 * @param changing whether addresses change hands, so that connections count that only begin
 * @param byTable services whose connections the peers find by their {@code maglev} tables
 * @param idle this director has no service, and so no plane and no connections
 */
public record Sharing(
    Set<VirtualServer.Key> elsewhere,
    long takeovers,
    boolean changing,
    Set<VirtualServer.Key> byTable,
    boolean idle) {

  /** Before the director has spoken. */
  public static final Sharing ALL = new Sharing(Set.of(), 0, false, Set.of(), false);

  /** The part of a plane's connections that {@code connection_sync} sends. */
  public ConnectionStore of(ConnectionStore all) {
    return new ServedConnections(all, elsewhere, takeovers, changing, byTable);
  }

  /** The same for a protocol that knows no tables. */
  public ConnectionStore withoutTables(ConnectionStore all) {
    return new ServedConnections(all, elsewhere, takeovers, changing, Set.of());
  }
}
