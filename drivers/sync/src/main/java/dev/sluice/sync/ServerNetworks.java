package dev.sluice.sync;

import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.lvs.connection.SyncedConnection.Server;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.function.Predicate;

/**
 * Tests whether a connection's server is in one of some networks. An object serves one page of
 * connections, in which the connections of a server share one {@link Server} object.
 */
public final class ServerNetworks implements Predicate<SyncedConnection> {
  private final List<Net> networks;
  private final IdentityHashMap<Server, Boolean> results = new IdentityHashMap<>();

  public ServerNetworks(List<Net> networks) {
    this.networks = networks;
  }

  @Override
  public boolean test(SyncedConnection connection) {
    return results.computeIfAbsent(connection.server(), this::contains);
  }

  private boolean contains(Server server) {
    return networks.stream().anyMatch(network -> network.contains(server.real().address()));
  }
}
