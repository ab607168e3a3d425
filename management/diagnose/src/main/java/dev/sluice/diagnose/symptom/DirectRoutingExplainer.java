package dev.sluice.diagnose.symptom;

import static dev.sluice.diagnose.symptom.SymptomExplainer.onServer;
import static dev.sluice.diagnose.symptom.SymptomExplainer.port;
import static dev.sluice.diagnose.symptom.SymptomExplainer.sentenceSubject;
import static dev.sluice.diagnose.symptom.SymptomExplainer.text;
import static dev.sluice.diagnose.symptom.SymptomExplainer.vip;

import dev.sluice.api.status.SymptomKind;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.diagnose.host.ForwardingRemedy;
import dev.sluice.director.event.SymptomExplanation;
import dev.sluice.lvs.PersistentFixCommands;

/**
 * Explains why clients get no answer from a service with direct routing or tunnels, where the
 * servers reply straight to the clients. The director never sees those replies, so the {@link
 * ServerProbeResult} of its own test connection selects the likely cause and the fix. {@link
 * SymptomExplainer} calls this class.
 */
final class DirectRoutingExplainer {
  /** The sysctls that let the kernel forward packets whose source is an address of this host. */
  private static final String ACCEPT_LOCAL_SYSCTLS =
      "net.ipv4.conf.all.accept_local=1 net.ipv4.conf.all.rp_filter=2";

  private DirectRoutingExplainer() {}

  static SymptomExplanation unanswered(
      NamedSymptomScope scope, String fact, SymptomNetworkContext context) {
    if (context.reply() instanceof ServerProbeResult.Direct reply) {
      return switch (reply) {
        case ANSWERS -> answersOnlyProbe(scope, fact, context);
        case REFUSES -> notListening(scope, fact);
        case OWN_ADDRESS_ONLY -> ownAddressOnly(scope, fact);
        case SILENT -> silent(scope, fact, context);
        case THROUGH_HERE -> repliesThroughDirector(scope, fact, context);
      };
    }
    return silent(scope, fact, context);
  }

  /**
   * Explains a server that does not reply to the probe. That points at a missing VIP only if the
   * server responds at its own address.
   */
  private static SymptomExplanation silent(
      NamedSymptomScope scope, String fact, SymptomNetworkContext context) {
    if (context.servers().down()) {
      return SymptomExplainer.serversDown(SymptomKind.UNANSWERED, scope, fact);
    }
    return context.servers().director() && scope.method() == ForwardingMethod.DR
        ? serverIsDirector(SymptomKind.UNANSWERED, scope, fact)
        : missingVip(scope, fact);
  }

  /**
   * Explains a server whose default route is the director, as with NAT. With IPv6 that works if the
   * director forwards.
   */
  private static SymptomExplanation repliesThroughDirector(
      NamedSymptomScope scope, String fact, SymptomNetworkContext context) {
    String closed = context.blockingSysctl();
    boolean ipv6 = scope.service().ipv6();
    String another = "give the servers another gateway to the clients, or use 'lb_kind NAT'";
    String here =
        ipv6
            ? closed == null ? another : "on each director: " + ForwardingRemedy.of(closed)
            : "on each director: "
                + PersistentFixCommands.sysctl(
                    (closed == null ? "" : closed + "=1 ") + ACCEPT_LOCAL_SYSCTLS);
    String there =
        context.routerToClient() == null
            ? ""
            : onServer(
                scope,
                PersistentFixCommands.network(
                    SymptomExplainer.ipCommand(scope)
                        + " route replace default via "
                        + text(context.routerToClient())));
    return explained(
        scope,
        fact,
        sentenceSubject(scope)
            + " answers clients through this director, "
            + (ipv6
                ? "which does not forward those replies"
                : "and the kernel here drops them, because their source "
                    + vip(scope)
                    + " is one of its own addresses"),
        onServer(scope, routeCommand(scope, context) + "  (must not lead to this director)"),
        there.isEmpty() ? here : there,
        there.isEmpty() ? (here.equals(another) ? "" : another) : here);
  }

  /**
   * Explains a server that replies to the probe but not to the clients. The probe has this
   * director's own address as its source. It therefore needs no route to the clients, and passes a
   * hypervisor's filter that drops every forwarded packet.
   */
  private static SymptomExplanation answersOnlyProbe(
      NamedSymptomScope scope, String fact, SymptomNetworkContext context) {
    String capture =
        "tcpdump -ni any "
            + (context.client() == null ? "port " + port(scope) : "host " + text(context.client()));
    return explained(
        scope,
        fact,
        sentenceSubject(scope)
            + " answers this director but not the clients. Either "
            + SymptomExplainer.SOURCE_FILTER
            + " drops the packets that this director forwards, or the server has no route to the"
            + " clients, or a firewall drops the packets",
        onServer(scope, capture)
            + "  (no SYN: the hypervisor; only SYNs: the server's route or firewall; a SYN-ACK: the"
            + " return path)",
        "if '"
            + capture
            + "' on the server shows no client, turn off port security for the directors; if '"
            + routeCommand(scope, context)
            + "' there shows no route, "
            + onServer(
                scope,
                context.routerToClient() == null
                    ? "add a route to the clients, also in the saved configuration"
                    : PersistentFixCommands.network(
                        SymptomExplainer.ipCommand(scope)
                            + " route replace default via "
                            + text(context.routerToClient()))),
        onServer(scope, "permanently open the firewall for all clients of port " + port(scope))
            + "; firewalls on the return path must allow asymmetric traffic");
  }

  /** Explains a server that is also a director, and must not be prepared like other servers. */
  static SymptomExplanation serverIsDirector(
      SymptomKind kind, NamedSymptomScope scope, String fact) {
    String server = SymptomExplainer.server(scope);
    return new SymptomExplanation(
        kind,
        SymptomExplainer.service(scope),
        fact,
        scope.firstServerLabel()
            + " is also a director, and does not accept packets for "
            + vip(scope)
            + " as a server. Either sluice has not prepared it (it does not run there, or has a problem), or a firewall or "
            + SymptomExplainer.SOURCE_FILTER
            + " drops the packets",
        "on " + server + ": sluice status",
        "on " + server + ": start sluice if it does not run; otherwise run 'sluice doctor'");
  }

  private static String routeCommand(NamedSymptomScope scope, SymptomNetworkContext context) {
    String ip = SymptomExplainer.ipCommand(scope) + " route ";
    return context.client() == null ? ip + "show default" : ip + "get " + text(context.client());
  }

  private static SymptomExplanation notListening(NamedSymptomScope scope, String fact) {
    return explained(
        scope,
        fact,
        "nothing listens on port "
            + port(scope)
            + " of "
            + scope.firstServerLabel()
            + ": it refuses connections to "
            + vip(scope)
            + ", and accepts none at its own address",
        onServer(scope, SymptomExplainer.listenersCommand(scope)),
        onServer(scope, "enable and start the service"),
        onServer(scope, "permanently open the firewall for port " + port(scope)));
  }

  private static SymptomExplanation ownAddressOnly(NamedSymptomScope scope, String fact) {
    int port = port(scope);
    return explained(
        scope,
        fact,
        "the service on "
            + scope.firstServerLabel()
            + " listens only on the server's own address, which the checks use, and not on "
            + vip(scope)
            + "; or the server's firewall rejects packets for that address",
        onServer(
            scope,
            SymptomExplainer.listenersCommand(scope)
                + "  (must say: *:"
                + port
                + " or 0.0.0.0:"
                + port
                + ")"),
        onServer(scope, "let the service listen on all addresses, and restart it"),
        onServer(
            scope,
            "if it already does, permanently open the firewall for "
                + vip(scope)
                + " port "
                + port));
  }

  private static SymptomExplanation missingVip(NamedSymptomScope scope, String fact) {
    boolean tunnel = scope.method() == ForwardingMethod.TUN;
    return explained(
        scope,
        fact,
        sentenceSubject(scope)
            + (tunnel ? " does not decapsulate the tunnel's packets, or" : "")
            + " does not accept packets for "
            + vip(scope)
            + "; checks use its own address. If the server has the VIP, its firewall or "
            + SymptomExplainer.SOURCE_FILTER
            + " drops the packets",
        onServer(
            scope,
            SymptomExplainer.ipCommand(scope)
                + " addr show to "
                + vip(scope)
                + "  (must say: on lo)"),
        SymptomExplainer.addVip(scope, tunnel),
        onServer(scope, "permanently open the firewall for " + vip(scope) + " port " + port(scope))
            + "; on virtual machines, turn off port security for the directors and the servers");
  }

  private static SymptomExplanation explained(
      NamedSymptomScope scope,
      String fact,
      String likely,
      String proof,
      String remedy,
      String otherwise) {
    return new SymptomExplanation(
        SymptomKind.UNANSWERED,
        SymptomExplainer.service(scope),
        fact,
        likely,
        proof,
        remedy,
        otherwise);
  }
}
