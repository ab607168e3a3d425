package dev.sluice.diagnose.symptom;

import dev.sluice.api.status.SymptomKind;
import dev.sluice.diagnose.firewall.ClosedChain;
import dev.sluice.diagnose.firewall.FirewallRule;
import dev.sluice.director.event.Explanation;
import dev.sluice.lvs.Permanent;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Explains symptoms whose cause is this machine's own kernel: a server that is the director itself,
 * and an IPsec policy that is in the way.
 */
final class KernelText {
  private KernelText() {}

  /** Explains a server that is this machine, where routes and addresses of others do not matter. */
  static Explanation here(NamedScope scope, String fact, @Nullable ProbeResult reply) {
    int port = SymptomText.port(scope);
    String service = SymptomText.service(scope);
    String listeners = SymptomText.listeners(scope);
    if (!(reply instanceof ProbeResult.Here(boolean listens, var closed, var diverted))) {
      return new Explanation(
          SymptomKind.UNANSWERED,
          service,
          fact,
          "the program on port "
              + port
              + " of this machine does not get the packets, or does not answer",
          listeners,
          restartIfFull(listeners));
    }
    if (diverted != null) {
      return diverted(scope, fact, diverted, closed);
    }
    if (!listens) {
      return new Explanation(
          SymptomKind.UNANSWERED,
          service,
          fact,
          "the server is this machine, and no program listens on its port " + port,
          listeners,
          "enable and start the program, or let it listen on " + SymptomText.server(scope));
    }
    if (closed.isEmpty()) {
      return new Explanation(
          SymptomKind.UNANSWERED,
          service,
          fact,
          "the program that listens on port " + port + " of this machine accepts no connections",
          listeners + "  (Recv-Q must be below Send-Q)",
          restartIfFull(listeners));
    }
    return new Explanation(
        SymptomKind.UNANSWERED,
        service,
        fact,
        "this machine's own firewall drops packets for port "
            + port
            + ": it sees the port of the server, not that of the service",
        "nft list ruleset",
        opened(closed, port));
  }

  /** The program passes its checks, so only its backlog can show that it is at fault. */
  private static String restartIfFull(String listeners) {
    return "if Recv-Q has reached Send-Q in "
        + listeners
        + ", restart that program; otherwise follow the packets with 'sluice trace'";
  }

  private static String opened(List<ClosedChain> closed, int port) {
    return Permanent.firewall(
        String.join("; ", closed.stream().map(chain -> chain.open(port)).toList()));
  }

  /**
   * Explains a port that a rule redirects, such as a container's published port: the rule's target
   * matters.
   */
  private static Explanation diverted(
      NamedScope scope, String fact, FirewallRule rule, List<ClosedChain> closed) {
    String receiver = rule.receiver().isEmpty() ? "another port" : rule.receiver();
    return new Explanation(
        SymptomKind.UNANSWERED,
        SymptomText.service(scope),
        fact,
        "the firewall here redirects packets for port "
            + SymptomText.port(scope)
            + " to "
            + receiver
            + (closed.isEmpty() ? ", which does not answer" : ", and drops them on the way there"),
        "nft list ruleset  (" + rule.place() + ")",
        closed.isEmpty()
            ? "enable and start the service at " + receiver
            : opened(closed, rule.receiverPort(SymptomText.port(scope))));
  }

  /** Explains packets that an IPsec policy has to encrypt. For the firewall these come from lo. */
  static Explanation ipsec(SymptomKind kind, NamedScope scope, String fact, NetworkContext scene) {
    InetAddress end = scene.encrypted();
    String to = SymptomText.text(end);
    List<ClosedChain> closed =
        scene.reply() instanceof ProbeResult.Elsewhere(var chains) ? chains : List.of();
    return new Explanation(
        kind,
        SymptomText.service(scope),
        fact,
        "an IPsec policy of this machine demands encryption to "
            + to
            + ", and there is no key for it"
            + (closed.isEmpty()
                ? ""
                : "; or the firewall drops the packets before they are encrypted"),
        "ip xfrm state  (must name " + to + " or its gateway)",
        "bring up the tunnel to " + to,
        closed.isEmpty()
            ? ""
            : Permanent.firewall(
                String.join("; ", closed.stream().map(ClosedChain::openLoopback).toList())));
  }
}
