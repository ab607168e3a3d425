package dev.sluice.diagnose.symptom;

import static dev.sluice.diagnose.symptom.SymptomText.SOURCE_FILTER;
import static dev.sluice.diagnose.symptom.SymptomText.listeners;
import static dev.sluice.diagnose.symptom.SymptomText.on;
import static dev.sluice.diagnose.symptom.SymptomText.port;
import static dev.sluice.diagnose.symptom.SymptomText.service;
import static dev.sluice.diagnose.symptom.SymptomText.text;
import static dev.sluice.diagnose.symptom.SymptomText.whose;

import dev.sluice.api.status.SymptomKind;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.director.event.Explanation;
import dev.sluice.lvs.Permanent;
import dev.sluice.lvs.symptom.Symptom;
import java.net.InetAddress;

/** Explains failed connections to servers whose replies have to pass through this director. */
final class NatText {
  private NatText() {}

  static Explanation unanswered(
      Symptom.Unanswered symptom, NamedScope scope, String fact, NetworkContext scene) {
    return symptom.silent()
        ? noReplies(scope, fact + ", and no answer came back through this director", scene)
        : newConnectionsFail(scope, fact + ", while established connections still work");
  }

  private static Explanation newConnectionsFail(NamedScope scope, String fact) {
    String ifFull = "if Recv-Q has reached Send-Q in " + listeners(scope);
    if (scope.all()) {
      // The routes work, and no server does worse than another or fails its checks.
      return new Explanation(
          SymptomKind.UNANSWERED,
          service(scope),
          fact,
          "a firewall or a limit on the way drops new connections, or this is a SYN flood;"
              + " no check or probe points at a server",
          "sluice trace  (each SYN must be followed by a reply)",
          "find where the handshakes end with 'sluice trace'; look for a full conntrack table or a"
              + " rate limit there, and set 'syn_proxy' against a flood",
          on(scope, ifFull + ", add capacity"));
    }
    return new Explanation(
        SymptomKind.UNANSWERED,
        service(scope),
        fact,
        whose(scope)
            + " drops the new connections of clients: its backlog is full, or a firewall drops them",
        on(scope, listeners(scope) + "  (Recv-Q must be below Send-Q)"),
        on(scope, ifFull + ", restart the service"),
        on(scope, "permanently open the firewall for port " + port(scope)));
  }

  private static Explanation noReplies(NamedScope scope, String fact, NetworkContext scene) {
    InetAddress director = scene.director();
    String here = director == null ? "this director" : text(director);
    InetAddress waiting = scene.client();
    String client = text(waiting);
    String ip = SymptomText.ip(scope) + " route";
    if (waiting != null && scope.servers().stream().anyMatch(r -> r.address().equals(waiting))) {
      return new Explanation(
          SymptomKind.UNANSWERED,
          service(scope),
          fact,
          scope.names().hostLabel(scope.service(), waiting)
              + " is both a server of this service and its client. With NAT it cannot connect to"
              + " itself through the VIP, because its replies never pass through the director",
          "sluice trace --host " + client,
          "write 'lb_kind DR' in the virtual_server, and run: " + SymptomText.addVip(scope, false),
          "let programs on " + client + " connect to the local server instead of the VIP");
    }
    if (waiting != null && scene.neighbours()) {
      return new Explanation(
          SymptomKind.UNANSWERED,
          service(scope),
          fact,
          whose(scope)
              + " answers clients of its own network directly, and they reject replies that do not"
              + " come from the VIP: with NAT, replies must pass through "
              + here,
          on(scope, ip + " get " + client + "  (must say: via " + here + ")"),
          on(scope, Permanent.network(ip + " replace " + client + " via " + here)),
          "add such a route for the clients' whole network; or write 'lb_kind DR', and run: "
              + SymptomText.addVip(scope, false));
    }
    return new Explanation(
        SymptomKind.UNANSWERED,
        service(scope),
        fact,
        whose(scope)
            + " does not route its replies through this director: with NAT its gateway must be "
            + here
            + ". If it is, the server's firewall or "
            + SOURCE_FILTER
            + " drops the packets",
        on(
            scope,
            (waiting == null ? ip + " show default" : ip + " get " + client)
                + "  (must say: via "
                + here
                + ")"),
        on(scope, Permanent.network(ip + " replace default via " + here)),
        "if the route is right and 'tcpdump -ni any port "
            + port(scope)
            + "' on the server shows no client, turn off the hypervisor's filter for the directors");
  }

  /** Explains connections that a server refuses, with NAT or full NAT. */
  static Explanation refused(NamedScope scope, String fact, ServerFacts servers) {
    if (servers.down()) {
      return SymptomText.down(SymptomKind.REFUSED, scope, fact);
    }
    if (servers.passesCheck()) {
      return refusedDespiteCheck(scope, fact, servers);
    }
    return new Explanation(
        SymptomKind.REFUSED,
        service(scope),
        fact,
        "nothing listens on port "
            + port(scope)
            + " there, or the server's firewall rejects the connections",
        on(scope, listeners(scope)),
        on(scope, "enable and start the service"),
        on(scope, "if the service listens, permanently open the firewall for port " + port(scope)));
  }

  /** The last check may be older than a crash, so a stopped service remains a possible cause. */
  private static Explanation refusedDespiteCheck(
      NamedScope scope, String fact, ServerFacts servers) {
    boolean fullNat = scope.method() == ForwardingMethod.FULLNAT;
    return new Explanation(
        SymptomKind.REFUSED,
        service(scope),
        fact,
        "the firewall of "
            + scope.host()
            + " rejects "
            + (fullNat ? FullNatText.localAddresses(servers) : "the clients' addresses")
            + ", because the check of port "
            + port(scope)
            + " passes from another address; or the service has stopped since the last check",
        on(scope, listeners(scope) + "  (if it lists the service, the firewall is the cause)"),
        on(
            scope,
            "if the service runs, "
                + (fullNat
                    ? FullNatText.allowInFirewall(servers)
                    : "permanently open the firewall for all clients of port " + port(scope))
                + "; otherwise enable and start the service"));
  }
}
