package dev.sluice.director.override;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sync.DrainedServerUsage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Resolves the service and server arguments of a command to the real servers that they select. It
 * accepts the same names and addresses as {@link OverrideEditor}, so that validating a command or
 * waiting for it covers exactly the servers that it changes.
 */
public final class ServerSelection {
  private ServerSelection() {}

  /**
   * Returns the selected servers. The list is empty if nothing matches, or if both arguments are
   * null.
   *
   * @param service selects services, or null for every service that has the server
   * @param real selects servers, or null for every server of the service
   */
  public static List<DrainedServerUsage.ServerId> of(
      Map<VirtualServer.Key, VirtualServer> pools,
      @Nullable String service,
      @Nullable String real) {
    var found = new ArrayList<DrainedServerUsage.ServerId>();
    if (service == null && real == null) {
      return found;
    }
    ServiceSelectors.forEachServer(
        service == null ? pools.values() : ServiceSelectors.findServices(pools, service),
        real,
        (pool, server) ->
            found.add(
                new DrainedServerUsage.ServerId(
                    pool.key(), new RealKey(server.address(), server.port()))));
    return found;
  }
}
