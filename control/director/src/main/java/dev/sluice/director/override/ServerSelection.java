package dev.sluice.director.override;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sync.ServerUse;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The servers that a command means, by the names that {@link OverrideEditor} takes. */
public final class ServerSelection {
  private ServerSelection() {}

  /**
   * Finds them; there may be none.
   *
   * @param service null: every one that has the server
   * @param real null: every server of the service
   */
  public static List<ServerUse.ServerId> of(
      Map<VirtualServer.Key, VirtualServer> pools,
      @Nullable String service,
      @Nullable String real) {
    var found = new ArrayList<ServerUse.ServerId>();
    if (service == null && real == null) {
      return found;
    }
    ServiceNames.forEachServer(
        service == null ? pools.values() : ServiceNames.services(pools, service),
        real,
        (pool, server) ->
            found.add(
                new ServerUse.ServerId(pool.key(), new RealKey(server.address(), server.port()))));
    return found;
  }
}
