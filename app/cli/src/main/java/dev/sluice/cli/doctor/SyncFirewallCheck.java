package dev.sluice.cli.doctor;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.global.ConnectionSync;
import dev.sluice.diagnose.firewall.DroppingChain;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.netlink.Route;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;

/**
 * The check of {@code sluice doctor} for whether this host's firewall lets connection sync pass, in
 * both directions and with TCP and UDP.
 */
final class SyncFirewallCheck {
  private static final String SUBJECT = "sync port";

  private SyncFirewallCheck() {}

  static List<DoctorFinding> examine(HostFacts facts) {
    ConnectionSync sync =
        facts.configuration() == null ? null : facts.configuration().connectionSync();
    if (sync == null) {
      return List.of();
    }
    var found = new ArrayList<DoctorFinding>();
    boolean evaluated = false;
    for (InetAddress peer : sync.peers()) {
      Route route = facts.kernel().routeInAnyVrf(peer).orElse(null);
      InetAddress own = route == null ? null : route.preferredSource();
      if (route == null || own == null || route.type() == Route.LOCAL) {
        continue;
      }
      evaluated = true;
      var port = new InetSocketAddress(peer, sync.port());
      String device = facts.kernel().nameOf(route.outInterface());
      for (Protocol protocol : List.of(Protocol.TCP, Protocol.UDP)) {
        List<DroppingChain> chains =
            DroppingChain.betweenDirectors(facts.firewall(), protocol, own, port, device);
        if (!chains.isEmpty()) {
          found.add(closed(chains, protocol, port));
        }
      }
    }
    String unreadable = facts.firewall().unreadable();
    if (evaluated && found.isEmpty() && unreadable == null) {
      found.add(DoctorFinding.ok(SUBJECT, "this machine's firewall lets " + sync.port() + " pass"));
    }
    return found;
  }

  private static DoctorFinding closed(
      List<DroppingChain> chains, Protocol protocol, InetSocketAddress peer) {
    List<DroppingChain> certain = chains.stream().filter(DroppingChain::certain).toList();
    List<DroppingChain> named = certain.isEmpty() ? chains : certain;
    return DoctorFinding.warn(
        SUBJECT,
        "the firewall (%s) %s %s port %d between this director and %s, so a failover can break %s"
            .formatted(
                named.getFirst().location(),
                certain.isEmpty() ? "may close" : "closes",
                protocol,
                peer.getPort(),
                Addresses.text(peer.getAddress()),
                protocol == Protocol.TCP ? "all connections" : "new connections"),
        DroppingChain.permanentRemedy(named));
  }
}
