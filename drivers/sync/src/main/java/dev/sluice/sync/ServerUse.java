package dev.sluice.sync;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.List;

/**
 * How a director uses some real servers: those that are drained there, and those that an operator
 * waits for on any director.
 */
public record ServerUse(List<Row> rows) {
  /** No server is drained or waited for. */
  public static final ServerUse NONE = new ServerUse(List.of());

  /** The most rows that are sent. */
  public static final int MOST = 1 << 17;

  public ServerUse {
    rows = List.copyOf(rows);
  }

  /** A server of a service; a group goes by its first entry. */
  public record ServerId(VirtualServer.Key service, RealKey server) {
    @Override
    public String toString() {
      return server + " of " + service;
    }
  }

  /** Whether the director sends a server new clients. The order is that on the wire. */
  public enum Admission {
    /** It has no such server. */
    ABSENT,
    /** An operator has taken it out. */
    OUT,
    /** It is down, has no weight, or has not passed a check since it came back. */
    NOT_READY,
    /** It is up and gets clients. */
    READY
  }

  /** What the director sees of a server's clients. The order is that on the wire. */
  public enum Traffic {
    /** It has connections or packets, or has not been counted yet. */
    ACTIVE,
    /** It has connections, but no packet for {@code drain_idle}. */
    IDLE,
    /** It has no connection. */
    NONE
  }

  /**
   * One server.
   *
   * @param asks the peers are to report on it, too
   * @param serves the service's clients come to this director; else its connections are copies
   */
  public record Row(
      ServerId id,
      boolean asks,
      boolean serves,
      Admission admission,
      Traffic traffic,
      int connections) {}
}
