package dev.sluice.diagnose.watch;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.lvs.ServiceTable;
import org.jspecify.annotations.Nullable;

/** How much a director can see of what happens to the connections that it forwards. */
enum Visibility {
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
  SYN_PROXY(
      "The SYN proxy completes the handshakes, so sluice cannot see whether the servers accept"
          + " the connections"),
  IPVS_NAT(
      "The kernel's IPVS counts neither handshakes nor dropped attempts, so sluice sees only"
          + " whether the servers answer at all"),
  IPVS_DIRECT(
      "The kernel's IPVS counts neither handshakes nor dropped attempts, so sluice cannot see"
          + " whether clients are served");

  private final @Nullable String blindSpot;

  Visibility(@Nullable String blindSpot) {
    this.blindSpot = blindSpot;
  }

  /** A sentence about what cannot be seen, or null if all outcomes are visible. */
  @Nullable String blindSpot() {
    return blindSpot;
  }

  static Visibility of(ServiceTable.Service service, boolean seesHandshakes, boolean proxying) {
    boolean nat = service.reals().stream().allMatch(real -> real.method().translates());
    if (service.key().protocol() == Protocol.UDP) {
      return service.features().onePacket() ? ONE_PACKET : nat ? REPLIES : DIRECT_REPLIES;
    }
    if (seesHandshakes) {
      return proxying ? SYN_PROXY : HANDSHAKES;
    }
    return nat ? IPVS_NAT : IPVS_DIRECT;
  }
}
