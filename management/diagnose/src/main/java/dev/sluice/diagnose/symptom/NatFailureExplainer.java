package dev.sluice.diagnose.symptom;

import static dev.sluice.diagnose.symptom.SymptomExplainer.SOURCE_FILTER;
import static dev.sluice.diagnose.symptom.SymptomExplainer.listenersCommand;
import static dev.sluice.diagnose.symptom.SymptomExplainer.onServer;
import static dev.sluice.diagnose.symptom.SymptomExplainer.port;
import static dev.sluice.diagnose.symptom.SymptomExplainer.sentenceSubject;
import static dev.sluice.diagnose.symptom.SymptomExplainer.service;
import static dev.sluice.diagnose.symptom.SymptomExplainer.text;

import dev.sluice.api.status.SymptomKind;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.director.event.SymptomExplanation;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.PersistentFixCommands;
import dev.sluice.lvs.symptom.Symptom;
import java.net.InetAddress;

/**
 * Explains failed connections of a service with NAT, where the servers' replies must pass through
 * this director. Typical causes are a wrong gateway on the server, clients in the server's own
 * network, and a port on which nothing listens. {@link SymptomExplainer} calls this class, and gets
 * a {@link SymptomExplanation} with the likely cause and the fix.
 */
final class NatFailureExplainer {
  private NatFailureExplainer() {}

  static SymptomExplanation unanswered(
      Symptom.Unanswered symptom,
      NamedSymptomScope scope,
      String fact,
      SymptomNetworkContext context) {
    return symptom.silent()
        ? noReplies(scope, fact + ", and no answer came back through this director", context)
        : newConnectionsFail(scope, fact + ", while established connections still work");
  }

  private static SymptomExplanation newConnectionsFail(NamedSymptomScope scope, String fact) {
    String ifFull = "if Recv-Q has reached Send-Q in " + listenersCommand(scope);
    if (scope.all()) {
      // The routes work, and no server does worse than another or fails its checks.
      return new SymptomExplanation(
          SymptomKind.UNANSWERED,
          service(scope),
          fact,
          "a firewall or a limit on the way drops new connections, or this is a SYN flood;"
              + " no check or probe points at a server",
          "sluice trace  (each SYN must be followed by a reply)",
          "find where the handshakes end with 'sluice trace'; look for a full conntrack table or a"
              + " rate limit there, and set 'syn_proxy' on every director against a flood",
          onServer(scope, ifFull + ", add capacity"));
    }
    return new SymptomExplanation(
        SymptomKind.UNANSWERED,
        service(scope),
        fact,
        sentenceSubject(scope)
            + " drops the new connections of clients: its backlog is full, or a firewall drops them",
        onServer(scope, listenersCommand(scope) + "  (Recv-Q must be below Send-Q)"),
        onServer(scope, ifFull + ", restart the service"),
        onServer(scope, "permanently open the firewall for port " + port(scope)));
  }

  private static SymptomExplanation noReplies(
      NamedSymptomScope scope, String fact, SymptomNetworkContext context) {
    ServerGateway gateway = context.servers().gateway();
    InetAddress director = gateway == null ? context.director() : gateway.address();
    String here = director != null ? text(director) : gateway == null ? "this director" : "GATEWAY";
    // A route via this director's own address would work only until the next failover.
    String addGateway = gateway == null ? "" : gateway.prerequisite();
    String target =
        gateway != null && director == null ? "an address that moves with the VIP" : here;
    InetAddress waiting = context.client();
    String client = text(waiting);
    String ip = SymptomExplainer.ipCommand(scope) + " route";
    if (context.servers().amongDirectors() || context.servers().director()) {
      // A route via the VIP would lead nowhere once its own machine has become master.
      return new SymptomExplanation(
          SymptomKind.UNANSWERED,
          service(scope),
          fact,
          sentenceSubject(scope)
              + " does not route its replies through this director, as NAT requires. No route can do that for servers that are directors themselves, because it would fail at the next failover",
          "sluice trace  (shows no reply from " + SymptomExplainer.server(scope) + ")",
          "write 'lb_kind FNAT' in the virtual_server on every director ("
              + FullNat.CAVEAT
              + "); with the IPVS plane, write 'lb_kind DR', add 'lvs_settings { backup_only 1 }', and on each server run: sluice realserver add "
              + SymptomExplainer.vip(scope)
              + " --persist");
    }
    if (waiting != null && scope.servers().stream().anyMatch(r -> r.address().equals(waiting))) {
      return new SymptomExplanation(
          SymptomKind.UNANSWERED,
          service(scope),
          fact,
          scope.names().hostLabel(scope.service(), waiting)
              + " is both a server of this service and its client. With NAT it cannot connect to"
              + " itself through the VIP, because its replies never pass through the director",
          "sluice trace --host " + client,
          "write 'lb_kind DR' in the virtual_server on every director, and run: "
              + SymptomExplainer.addVip(scope, false),
          "let programs on " + client + " connect to the local server instead of the VIP");
    }
    Diagnosis separation = gateway == null ? null : gateway.separation();
    if (separation != null) {
      return new SymptomExplanation(
          SymptomKind.UNANSWERED,
          service(scope),
          fact,
          separation.fact(),
          "sluice why vip " + here,
          separation.advice(),
          "");
    }
    if (context.router() != null && (gateway == null || director == null)) {
      return behindRouter(scope, fact, text(context.router()));
    }
    if (waiting != null && context.onSameLink()) {
      return new SymptomExplanation(
          SymptomKind.UNANSWERED,
          service(scope),
          fact,
          sentenceSubject(scope)
              + " answers clients of its own network directly, and they reject replies that do not"
              + " come from the VIP: with NAT, replies must pass through "
              + target,
          onServer(scope, ip + " get " + client + "  (must say: via " + here + ")"),
          addGateway
              + onServer(
                  scope, PersistentFixCommands.network(ip + " replace " + client + " via " + here)),
          "add such a route for the clients' whole network; or write 'lb_kind DR' on every director, and run: "
              + SymptomExplainer.addVip(scope, false));
    }
    return new SymptomExplanation(
        SymptomKind.UNANSWERED,
        service(scope),
        fact,
        sentenceSubject(scope)
            + " does not route its replies through this director: with NAT its gateway must be "
            + target
            + ". If it is, the server's firewall or "
            + SOURCE_FILTER
            + " drops the packets",
        onServer(
            scope,
            (waiting == null ? ip + " show default" : ip + " get " + client)
                + "  (must say: via "
                + here
                + ")"),
        addGateway
            + onServer(scope, PersistentFixCommands.network(ip + " replace default via " + here)),
        "if the route is right and 'tcpdump -ni any port "
            + port(scope)
            + "' on the server shows no client, turn off the hypervisor's filter for the directors");
  }

  /** No address of a director can be the gateway of a server in another network. */
  private static SymptomExplanation behindRouter(
      NamedSymptomScope scope, String fact, String router) {
    return new SymptomExplanation(
        SymptomKind.UNANSWERED,
        service(scope),
        fact,
        "the router %s does not send the replies of %s through this director, as NAT requires. If it does, a firewall or %s drops the packets"
            .formatted(router, scope.firstServerLabel(), SOURCE_FILTER),
        "sluice trace  (shows no reply from " + SymptomExplainer.server(scope) + ")",
        "on the router %s: route the servers' replies to clients via an address that moves with the VIP"
            .formatted(router),
        "write 'lb_kind FNAT' in the virtual_server on every director (" + FullNat.CAVEAT + ")");
  }

  /** Explains connections that a server refuses, with NAT or full NAT. */
  static SymptomExplanation refused(
      NamedSymptomScope scope, String fact, SymptomServerFacts servers) {
    if (servers.down()) {
      return SymptomExplainer.serversDown(SymptomKind.REFUSED, scope, fact);
    }
    if (servers.passesCheck()) {
      return refusedDespiteCheck(scope, fact, servers);
    }
    return new SymptomExplanation(
        SymptomKind.REFUSED,
        service(scope),
        fact,
        "nothing listens on port "
            + port(scope)
            + " there, or the server's firewall rejects the connections",
        onServer(scope, listenersCommand(scope)),
        onServer(scope, "enable and start the service"),
        onServer(
            scope,
            "if the service listens, permanently open the firewall for port " + port(scope)));
  }

  /**
   * Explains a server that refuses clients although it passes its health check. The last check may
   * be older than a crash, so a stopped service remains a possible cause.
   */
  private static SymptomExplanation refusedDespiteCheck(
      NamedSymptomScope scope, String fact, SymptomServerFacts servers) {
    boolean fullNat = scope.method() == ForwardingMethod.FULLNAT;
    return new SymptomExplanation(
        SymptomKind.REFUSED,
        service(scope),
        fact,
        "the firewall of "
            + scope.firstServerLabel()
            + " rejects "
            + (fullNat ? FullNatFailureExplainer.localAddresses(servers) : "the clients' addresses")
            + ", because the check of port "
            + port(scope)
            + " passes from another address; or the service has stopped since the last check",
        onServer(
            scope,
            listenersCommand(scope) + "  (if it lists the service, the firewall is the cause)"),
        onServer(
            scope,
            "if the service runs, "
                + (fullNat
                    ? FullNatFailureExplainer.allowInFirewall(servers)
                    : "permanently open the firewall for all clients of port " + port(scope))
                + "; otherwise enable and start the service"));
  }
}
