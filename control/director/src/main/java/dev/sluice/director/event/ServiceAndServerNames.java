package dev.sluice.director.event;

import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import org.jspecify.annotations.Nullable;

/**
 * The optional configured names of a service and of one of its real servers. A journal event
 * carries them, so that it shows the names that were valid when it happened.
 *
 * @param service the service's name, or null if it has none
 * @param real the server's name, or null if it has none or the event is not about a server
 */
public record ServiceAndServerNames(@Nullable String service, @Nullable String real) {
  /** The value for a service and server without names. */
  public static final ServiceAndServerNames NONE = new ServiceAndServerNames(null, null);

  /**
   * Finds the names in a service's configuration.
   *
   * @param service the service, or null if it is not configured
   * @param server the server, or null if only the service's name is wanted
   */
  public static ServiceAndServerNames of(
      @Nullable VirtualServer service, @Nullable RealKey server) {
    if (service == null) {
      return NONE;
    }
    if (server != null) {
      for (RealServer real : service.realServers()) {
        if (real.name() != null
            && real.port() == server.port()
            && real.address().equals(server.address())) {
          return new ServiceAndServerNames(service.name(), real.name());
        }
      }
    }
    return service.name() == null ? NONE : new ServiceAndServerNames(service.name(), null);
  }
}
