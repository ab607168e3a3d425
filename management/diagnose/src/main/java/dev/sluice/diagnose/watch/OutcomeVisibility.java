package dev.sluice.diagnose.watch;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.lvs.ServiceTable;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * How much a director can see of the outcome of a service's connections. That depends on the
 * protocol, the forwarding method and the data plane. {@link ServiceOutcomeHistory} uses the value
 * to interpret the plane's counters. A constant with a blind spot carries a message that explains
 * the gap to the operator.
 */
enum OutcomeVisibility {
  /** The eBPF plane sees the client complete a TCP or SCTP handshake. */
  HANDSHAKES(null),
  /** The replies of a UDP service pass the director. */
  REPLIES(null),
  DIRECT_REPLIES(
      "UDP replies go from the servers straight to the clients, so sluice cannot see whether"
          + " clients are served. To check it, send a request to the virtual address from another"
          + " machine, and confirm with tcpdump that the reply comes from that address"),
  ONE_PACKET(
      "With one-packet scheduling (ops) the director keeps no flows, so sluice cannot see whether"
          + " clients are served"),
  ONE_WAY(
      "The protocol of this port has no replies, so sluice cannot see whether clients are served"),
  /** The SYN proxy has completed the client's handshake, and sees the server complete its own. */
  SYN_PROXY(null),
  MIXED(
      "The firewall mark can match both TCP and UDP, so sluice cannot tell a failed handshake from a UDP flow"),
  IPVS_NAT(
      "The kernel's IPVS counts neither handshakes nor dropped attempts, so sluice sees only"
          + " whether the servers answer at all"),
  IPVS_DIRECT(
      "The kernel's IPVS counts neither handshakes nor dropped attempts, so sluice cannot see"
          + " whether clients are served");

  /** SNMP traps, syslog, NetFlow, IPFIX, sFlow, StatsD, GELF and collectd never reply. */
  private static final Set<Integer> ONE_WAY_PORTS =
      Set.of(162, 514, 2055, 9995, 9996, 4739, 6343, 8125, 12201, 25826);

  private final @Nullable String blindSpot;

  OutcomeVisibility(@Nullable String blindSpot) {
    this.blindSpot = blindSpot;
  }

  /** A sentence about what cannot be seen, or null if all outcomes are visible. */
  @Nullable String blindSpot() {
    return blindSpot;
  }

  /**
   * Returns whether the outcome is derived from the servers' replies rather than from the clients'
   * handshakes.
   */
  boolean isMeasuredByReplies() {
    return this == REPLIES || this == SYN_PROXY || this == IPVS_NAT;
  }

  /**
   * Determines the visibility of a service.
   *
   * @param protocol the protocol of the service's packets, or null if its firewall mark can match
   *     several
   */
  static OutcomeVisibility of(
      ServiceTable.Service service,
      @Nullable Protocol protocol,
      boolean seesHandshakes,
      boolean proxying) {
    boolean nat = service.reals().stream().allMatch(real -> real.method().translates());
    if (protocol == null) {
      return seesHandshakes ? MIXED : IPVS_DIRECT;
    }
    if (protocol == Protocol.UDP && ONE_WAY_PORTS.contains(service.key().port())) {
      return ONE_WAY;
    }
    if (protocol == Protocol.UDP) {
      return service.features().onePacket() ? ONE_PACKET : nat ? REPLIES : DIRECT_REPLIES;
    }
    if (seesHandshakes) {
      return proxying ? SYN_PROXY : HANDSHAKES;
    }
    return nat ? IPVS_NAT : IPVS_DIRECT;
  }
}
