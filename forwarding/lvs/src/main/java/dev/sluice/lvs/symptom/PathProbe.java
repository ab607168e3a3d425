package dev.sluice.lvs.symptom;

import dev.sluice.config.model.service.VirtualServer;
import java.net.InetAddress;
import java.util.List;

/**
 * A test of one part of the clients' path, which two directors run at the same time to find out
 * whether only one of them is at fault (docs/development/paths.md).
 *
 * @param subject a service. For {@link Kind#NEIGHBORS}, only its address counts
 */
public record PathProbe(Kind kind, VirtualServer.Key subject) {
  /** The number of probes that run at the same time. */
  public static final int MAX_PROBES = 64;

  /** The number of neighbors or servers that one probe asks. */
  public static final int MAX_TARGETS = 3;

  /** What a probe tests. */
  public enum Kind {
    /** ARP or neighbor discovery for the gateway of a VIP's network, or else for other hosts. */
    NEIGHBORS,
    /** An extra attempt of the health checks of a few servers. */
    CHECKS,
    /**
     * A SYN that goes to a server as a client's would, but from the other director's address. The
     * reply goes to that director, so <em>each director reports the other one's outcome</em>.
     */
    FORWARDING
  }

  /** How a probe has ended. */
  public enum Outcome {
    /** The probe has not run, or not on time. */
    UNKNOWN,
    PASSED,
    FAILED
  }

  /**
   * A probe with its outcome, if it has run.
   *
   * @param addresses the neighbors that have answered, or else those to ask. For {@link
   *     Kind#FORWARDING}, the address at which the reporting director awaits the replies, and for
   *     {@link Kind#CHECKS} the servers that have passed
   */
  public record Result(PathProbe probe, Outcome outcome, List<InetAddress> addresses) {
    public Result {
      addresses = List.copyOf(addresses);
    }

    public static Result unknown(PathProbe probe, List<InetAddress> addresses) {
      return new Result(probe, Outcome.UNKNOWN, addresses);
    }
  }
}
