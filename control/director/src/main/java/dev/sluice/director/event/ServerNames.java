package dev.sluice.director.event;

import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import org.jspecify.annotations.Nullable;

/**
 * The configured names of a service and of one of its servers.
 *
 * @param service null: it has none
 * @param real null: it has none, or no server is meant
 */
public record ServerNames(@Nullable String service, @Nullable String real) {
  /** Neither has a name. */
  public static final ServerNames NONE = new ServerNames(null, null);

  /**
   * Looks the names up.
   *
   * @param service null: it is not configured
   * @param server null: only the service is meant
   */
  public static ServerNames of(@Nullable VirtualServer service, @Nullable RealKey server) {
    if (service == null) {
      return NONE;
    }
    if (server != null) {
      for (RealServer real : service.realServers()) {
        if (real.name() != null
            && real.port() == server.port()
            && real.address().equals(server.address())) {
          return new ServerNames(service.name(), real.name());
        }
      }
    }
    return service.name() == null ? NONE : new ServerNames(service.name(), null);
  }
}
