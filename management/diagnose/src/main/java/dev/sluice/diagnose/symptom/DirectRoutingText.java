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
    return scene.down()
        ? SymptomText.down(SymptomKind.UNANSWERED, scope, fact)
        : withoutAddress(scope, fact);
  }

  /**
   * Explains a server whose default route is the director, as with NAT. With IPv6 that works if the
   * director forwards.
   */
  private static Explanation throughHere(NamedScope scope, String fact, NetworkContext scene) {
    String closed = scene.closed();
    boolean ipv6 = scope.service().ipv6();
    String another = "give the servers another router to the clients, or use 'lb_kind NAT'";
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
                ? "which does not let that pass"
                : "and the kernel here drops packets that come with its own address "
                    + vip(scope)
                    + " as sender"),
        on(scope, way(scope, scene) + "  (must not lead to this director)"),
        there.isEmpty() ? here : there,
        there.isEmpty() ? (here.equals(another) ? "" : another) : here);
  }

  private static Explanation lost(NamedScope scope, String fact, NetworkContext scene) {
    return explained(
        scope,
        fact,
        whose(scope)
            + " answers this director but not the clients: it has no route to them, or a"
            + " firewall on it or on the return path drops the packets",
        on(scope, way(scope, scene) + "  (shows the route of its replies)"),
        scene.exit() == null
            ? on(scope, "correct the route to the clients, also in the saved configuration")
            : on(
                scope,
                Permanent.network(
                    SymptomText.ip(scope) + " route replace default via " + text(scene.exit()))),
        on(scope, "permanently open the firewall for all clients of port " + port(scope))
            + "; firewalls on the return path must allow asymmetric traffic");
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
            + ", and takes none at its own address",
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
            + " listens on that address only, where checks ask, and not on "
            + vip(scope),
        on(
            scope,
            SymptomText.listeners(scope) + "  (must say: *:" + port + " or 0.0.0.0:" + port + ")"),
        on(scope, "let the service listen on all addresses, and restart it"),
        "");
  }

  private static Explanation withoutAddress(NamedScope scope, String fact) {
    boolean tunnel = scope.method() == ForwardingMethod.TUN;
    return explained(
        scope,
        fact,
        whose(scope)
            + (tunnel ? " does not unpack the tunnel, or" : "")
            + " does not accept packets for "
            + vip(scope)
            + "; checks use its own address",
        on(scope, SymptomText.ip(scope) + " addr show to " + vip(scope) + "  (must say: on lo)"),
        SymptomText.addVip(scope, tunnel),
        on(scope, "permanently open the firewall for " + vip(scope) + " port " + port(scope)));
  }

  private static Explanation explained(
      NamedScope scope, String fact, String likely, String proof, String remedy, String otherwise) {
    return new Explanation(
        SymptomKind.UNANSWERED, SymptomText.service(scope), fact, likely, proof, remedy, otherwise);
  }
}
