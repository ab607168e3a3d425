package dev.sluice.sync;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.List;

/**
 * A director's report on how it uses certain real servers: those that are drained on this director,
 * and those that an operator is waiting for on any director. It is part of the {@link
 * DirectorSummary}, so that a drain can wait for the server's connections in the whole cluster.
 */
public record DrainedServerUsage(List<Row> rows) {
  /** The report of a director on which no server is drained or waited for. */
  public static final DrainedServerUsage NONE = new DrainedServerUsage(List.of());

  /** The maximum number of rows that are sent. */
  public static final int MAX_ROWS = 1 << 17;

  public DrainedServerUsage {
    rows = List.copyOf(rows);
  }

  /** Identifies a server of a service. A service group is identified by its first entry. */
  public record ServerId(VirtualServer.Key service, RealKey server) {
    @Override
    public String toString() {
      return server + " of " + service;
    }
  }

  /**
   * Whether the director sends new clients to a server. The ordinals are sent to peers, so the
   * order must not change.
   */
  public enum Admission {
    /** The director has no such server. */
    ABSENT,
    /** An operator has taken the server out of service. */
    OUT,
    /** The server is down, has weight 0, or has not passed a health check since it came back. */
    NOT_READY,
    /** The server is up and gets clients. */
    READY
  }

  /**
   * The client traffic that the director sees for a server. The ordinals are sent to peers, so the
   * order must not change.
   */
  public enum Traffic {
    /** The server has connections or packets, or its traffic has not been counted yet. */
    ACTIVE,
    /** The server has connections, but has had no packet for {@code drain_idle}. */
    IDLE,
    /** The server has no connections. */
    NONE
  }

  /**
   * The usage of one server.
   *
   * @param requestsReport whether the director asks its peers to report on this server, too
   * @param servesClients whether the service's clients come to this director. If not, its
   *     connections are only copies from connection sync.
   */
  public record Row(
      ServerId id,
      boolean requestsReport,
      boolean servesClients,
      Admission admission,
      Traffic traffic,
      int connections) {}
}
