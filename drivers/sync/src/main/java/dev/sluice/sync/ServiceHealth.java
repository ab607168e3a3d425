package dev.sluice.sync;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.net.InetAddress;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * What a director reports about its ability to serve. The list of services can be long, so it is
 * sent only while a peer asks for it. The sets keep the order in which they were given.
 *
 * @param unforwarded the addresses with a service that it cannot forward
 * @param question it asks its peers for their services, before a handover; 0: it does not
 * @param answers the peers' questions that {@code services} answers; empty: so is {@code services}
 */
public record ServiceHealth(
    Set<InetAddress> unforwarded, long question, Set<Long> answers, List<Service> services) {
  public ServiceHealth {
    unforwarded =
        unforwarded.isEmpty()
            ? Set.of()
            : Collections.unmodifiableSet(new LinkedHashSet<>(unforwarded));
    answers =
        answers.isEmpty() ? Set.of() : Collections.unmodifiableSet(new LinkedHashSet<>(answers));
    services = answers.isEmpty() ? List.of() : List.copyOf(services);
  }

  /**
   * A service, as that director sees it.
   *
   * @param unrouted its replies have no default route, or one whose gateway does not answer; false
   *     from a version that does not say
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

    /** One whose replies have a route. */
    public Service(VirtualServer.Key key, boolean forwarded, boolean quorum, List<Server> servers) {
      this(key, forwarded, quorum, servers, false);
    }
  }

  /**
   * A real server of a service.
   *
   * @param busy it has established connections, and keeps them
   * @param presumed it is up only because its first checks have no verdict yet
   * @param scheduled it is alive and gets new clients; false from a version that does not say
   * @param alive what its checks say. Unlike {@code up}, which holds during a drain and not right
   *     after it; the same from a version that does not say
   */
  public record Server(
      RealKey key, boolean up, boolean busy, boolean presumed, boolean scheduled, boolean alive) {
    /** One whose checks alone decide whether it is up. */
    public Server(RealKey key, boolean up, boolean busy, boolean presumed, boolean scheduled) {
      this(key, up, busy, presumed, scheduled, up);
    }

    /** Of a version that does not say which ones are scheduled. */
    public Server(RealKey key, boolean up, boolean busy, boolean presumed) {
      this(key, up, busy, presumed, false);
    }

    /** One whose state is known. */
    public Server(RealKey key, boolean up, boolean busy) {
      this(key, up, busy, false);
    }
  }
}
