package dev.sluice.sync;

import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.ConnectionStore.InsertResult;
import dev.sluice.lvs.connection.SyncedConnection;
import java.util.List;

/**
 * Says which of a peer's connections belong to another site. These get only the spare room of the
 * connection table, so that they never displace the connections of this site.
 */
public sealed interface CopyAdmission {
  /** Inserts the connections that are admitted. */
  InsertResult insert(ConnectionStore store, List<SyncedConnection> connections);

  /** The connections that a director of this site serves. */
  record OwnSite() implements CopyAdmission {
    @Override
    public InsertResult insert(ConnectionStore store, List<SyncedConnection> connections) {
      return store.insert(connections);
    }
  }

  /** The connections of a director in another site. */
  record OtherSite() implements CopyAdmission {
    @Override
    public InsertResult insert(ConnectionStore store, List<SyncedConnection> connections) {
      List<SyncedConnection> admitted = store.admit(connections, _ -> true);
      // A handshake does not count as lost, because its client repeats the SYN.
      int lost = withoutHandshakes(connections) - withoutHandshakes(admitted);
      return store.insert(admitted).plus(connections.size() - admitted.size() - lost, lost);
    }

    private static int withoutHandshakes(List<SyncedConnection> connections) {
      return (int) connections.stream().filter(c -> !c.state().isHandshake()).count();
    }
  }

  /**
   * A full snapshot from a director of this site, which repeats that director's copies from other
   * sites. Only its server shows that a connection is such a copy. If it does not fit, the link to
   * its own site reports that, and this link stays in sync.
   *
   * @param otherNetworks the networks of the other sites' servers
   */
  record Relayed(List<Net> otherNetworks) implements CopyAdmission {
    @Override
    public InsertResult insert(ConnectionStore store, List<SyncedConnection> connections) {
      List<SyncedConnection> admitted = store.admit(connections, new ServerNetworks(otherNetworks));
      return store.insert(admitted).plus(connections.size() - admitted.size(), 0);
    }
  }
}
