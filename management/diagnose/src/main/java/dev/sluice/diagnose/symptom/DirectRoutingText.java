package dev.sluice.diagnose.symptom;

import static dev.sluice.diagnose.symptom.SymptomText.on;
import static dev.sluice.diagnose.symptom.SymptomText.port;
import static dev.sluice.diagnose.symptom.SymptomText.text;
import static dev.sluice.diagnose.symptom.SymptomText.vip;
import static dev.sluice.diagnose.symptom.SymptomText.whose;

import dev.sluice.api.status.SymptomKind;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.diagnose.machine.ForwardingRemedy;
import dev.sluice.director.event.Explanation;
import dev.sluice.lvs.Permanent;

/**
 * Explains clients without an answer whose servers answer them directly: direct routing and
 * tunnels. The result of a connection of our own distinguishes the causes.
 */
final class DirectRoutingText {
  /** Setting that lets the kernel forward packets with an address of this machine as source. */
  private static final String ACCEPT =
      "net.ipv4.conf.all.accept_local=1 net.ipv4.conf.all.rp_filter=2";

  private DirectRoutingText() {}

  static Explanation unanswered(NamedScope scope, String fact, NetworkContext scene) {
    if (scene.reply() instanceof ProbeResult.Direct reply) {
      return switch (reply) {
        case ANSWERS -> lost(scope, fact, scene);
        case REFUSES -> dead(scope, fact);
        case OWN_ADDRESS_ONLY -> deaf(scope, fact);
        case SILENT -> silent(scope, fact, scene);
        case THROUGH_HERE -> throughHere(scope, fact, scene);
      };
    }
    return silent(scope, fact, scene);
  }

  /** Silence speaks of the virtual address only where the server's own one answers. */
  private static Explanation silent(NamedScope scope, String fact, NetworkContext scene) {
    if (scene.servers().down()) {
      return SymptomText.down(SymptomKind.UNANSWERED, scope, fact);
    }
    return scene.servers().director() && scope.method() == ForwardingMethod.DR
        ? director(SymptomKind.UNANSWERED, scope, fact)
        : withoutAddress(scope, fact);
  }

  /**
   * Explains a server whose default route is the director, as with NAT. With IPv6 that works if the
   * director forwards.
   */
  private static Explanation throughHere(NamedScope scope, String fact, NetworkContext scene) {
    String closed = scene.closed();
    boolean ipv6 = scope.service().ipv6();
    String another = "give the servers another gateway to the clients, or use 'lb_kind NAT'";
    String here =
        ipv6
            ? closed == null ? another : "on each director: " + ForwardingRemedy.of(closed)
            : "on each director: "
                + Permanent.sysctl((closed == null ? "" : closed + "=1 ") + ACCEPT);
    String there =
        scene.exit() == null
            ? ""
            : on(
                scope,
                Permanent.network(
                    SymptomText.ip(scope) + " route replace default via " + text(scene.exit())));
    return explained(
        scope,
        fact,
        whose(scope)
            + " answers clients through this director, "
            + (ipv6
                ? "which does not forward those replies"
                : "and the kernel here drops them, because their source "
                    + vip(scope)
                    + " is one of its own addresses"),
        on(scope, way(scope, scene) + "  (must not lead to this director)"),
        there.isEmpty() ? here : there,
        there.isEmpty() ? (here.equals(another) ? "" : another) : here);
  }

  /**
   * The probe has this director's own address as its source. It therefore needs no route to the
   * clients, and passes a hypervisor's filter that drops every forwarded packet.
   */
  private static Explanation lost(NamedScope scope, String fact, NetworkContext scene) {
    String capture =
        "tcpdump -ni any "
            + (scene.client() == null ? "port " + port(scope) : "host " + text(scene.client()));
    return explained(
        scope,
        fact,
        whose(scope)
            + " answers this director but not the clients. Either "
            + SymptomText.SOURCE_FILTER
            + " drops the packets that this director forwards, or the server has no route to the"
            + " clients, or a firewall drops the packets",
        on(scope, capture)
            + "  (no SYN: the hypervisor; only SYNs: the server's route or firewall; a SYN-ACK: the"
            + " return path)",
        "if '"
            + capture
            + "' on the server shows no client, turn off port security for the directors; if '"
            + way(scope, scene)
            + "' there shows no route, "
            + on(
                scope,
                scene.exit() == null
                    ? "add a route to the clients, also in the saved configuration"
                    : Permanent.network(
                        SymptomText.ip(scope)
                            + " route replace default via "
                            + text(scene.exit()))),
        on(scope, "permanently open the firewall for all clients of port " + port(scope))
            + "; firewalls on the return path must allow asymmetric traffic");
  }

  /** Explains a server that is also a director, and must not be prepared like other servers. */
  static Explanation director(SymptomKind kind, NamedScope scope, String fact) {
    String server = SymptomText.server(scope);
    return new Explanation(
        kind,
        SymptomText.service(scope),
        fact,
        scope.host()
            + " is also a director, and does not accept packets for "
            + vip(scope)
            + " as a server. Either sluice has not prepared it (it does not run there, or has a problem), or a firewall or "
            + SymptomText.SOURCE_FILTER
            + " drops the packets",
        "on " + server + ": sluice status",
        "on " + server + ": start sluice if it does not run; otherwise run 'sluice doctor'");
  }

  private static String way(NamedScope scope, NetworkContext scene) {
    String ip = SymptomText.ip(scope) + " route ";
    return scene.client() == null ? ip + "show default" : ip + "get " + text(scene.client());
  }

  private static Explanation dead(NamedScope scope, String fact) {
    return explained(
        scope,
        fact,
        "nothing listens on port "
            + port(scope)
            + " of "
            + scope.host()
            + ": it refuses connections to "
            + vip(scope)
            + ", and accepts none at its own address",
        on(scope, SymptomText.listeners(scope)),
        on(scope, "enable and start the service"),
        on(scope, "permanently open the firewall for port " + port(scope)));
  }

  private static Explanation deaf(NamedScope scope, String fact) {
    int port = port(scope);
    return explained(
        scope,
        fact,
        "the service on "
            + scope.host()
            + " listens only on the server's own address, which the checks use, and not on "
            + vip(scope)
            + "; or the server's firewall rejects packets for that address",
        on(
            scope,
            SymptomText.listeners(scope) + "  (must say: *:" + port + " or 0.0.0.0:" + port + ")"),
        on(scope, "let the service listen on all addresses, and restart it"),
        on(
            scope,
            "if it already does, permanently open the firewall for "
                + vip(scope)
                + " port "
                + port));
  }

  private static Explanation withoutAddress(NamedScope scope, String fact) {
    boolean tunnel = scope.method() == ForwardingMethod.TUN;
    return explained(
        scope,
        fact,
        whose(scope)
            + (tunnel ? " does not decapsulate the tunnel's packets, or" : "")
            + " does not accept packets for "
            + vip(scope)
            + "; checks use its own address. If the server has the VIP, its firewall or "
            + SymptomText.SOURCE_FILTER
            + " drops the packets",
        on(scope, SymptomText.ip(scope) + " addr show to " + vip(scope) + "  (must say: on lo)"),
        SymptomText.addVip(scope, tunnel),
        on(scope, "permanently open the firewall for " + vip(scope) + " port " + port(scope))
            + "; on virtual machines, turn off port security for the directors and the servers");
  }

  private static Explanation explained(
      NamedScope scope, String fact, String likely, String proof, String remedy, String otherwise) {
    return new Explanation(
        SymptomKind.UNANSWERED, SymptomText.service(scope), fact, likely, proof, remedy, otherwise);
  }
}
