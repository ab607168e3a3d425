package dev.sluice.sync;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.net.InetAddress;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * A director's health report: the services and servers that it can serve. It is part of the {@link
 * DirectorSummary}, and peers evaluate it before they move VIPs.
 *
 * <p>The list of services can be long, so it is sent only while a peer requests it. The sets keep
 * their insertion order.
 *
 * @param unforwarded the VIPs that have a service which the director cannot forward
 * @param requestId the ID of this director's request for its peers' services, before a handover; 0
 *     if there is no request
 * @param answeredRequestIds the peers' requests to which {@code services} responds. If it is empty,
 *     {@code services} is empty, too.
 */
public record DirectorHealthReport(
    Set<InetAddress> unforwarded,
    long requestId,
    Set<Long> answeredRequestIds,
    List<Service> services) {
  public DirectorHealthReport {
    unforwarded =
        unforwarded.isEmpty()
            ? Set.of()
            : Collections.unmodifiableSet(new LinkedHashSet<>(unforwarded));
    answeredRequestIds =
        answeredRequestIds.isEmpty()
            ? Set.of()
            : Collections.unmodifiableSet(new LinkedHashSet<>(answeredRequestIds));
    services = answeredRequestIds.isEmpty() ? List.of() : List.copyOf(services);
  }

  /**
   * A service, as the reporting director sees it.
   *
   * @param forwarded whether the director's data plane forwards the service
   * @param quorum whether enough of the service's servers are healthy
   * @param unrouted whether the service's replies have no default route, or one whose gateway does
   *     not respond; false from a release that does not report this
   */
  public record Service(
      VirtualServer.Key key,
      boolean forwarded,
      boolean quorum,
      List<Server> servers,
      boolean unrouted) {
    public Service {
      servers = List.copyOf(servers);
    }
  }

  /**
   * A real server of a service, as the reporting director sees it.
   *
   * @param up whether the director would continue the server's connections, as it does for a
   *     healthy or a drained server. It is also true while {@code ha_suspend} suspends the server's
   *     checks.
   * @param busy whether the server has established connections, and keeps them
   * @param presumed whether the server counts as up only because its first health checks have no
   *     result yet
   * @param scheduled whether the server is alive and gets new clients; false from a release that
   *     does not report this
   * @param alive the result of the server's health checks. It can differ from {@code up}, which is
   *     true during a drain, and false after the drain until a check has passed. A release that
   *     does not report this has {@code alive} equal to {@code up}.
   */
  public record Server(
      RealKey key, boolean up, boolean busy, boolean presumed, boolean scheduled, boolean alive) {}
}
