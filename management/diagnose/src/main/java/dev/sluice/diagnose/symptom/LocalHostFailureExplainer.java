package dev.sluice.diagnose.symptom;

import dev.sluice.api.status.SymptomKind;
import dev.sluice.diagnose.firewall.DroppingChain;
import dev.sluice.diagnose.firewall.Firewall.Diversion;
import dev.sluice.director.event.SymptomExplanation;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Explains failed connections whose cause is in this host's own kernel: the real server runs on the
 * director itself, or an IPsec policy holds the packets back. {@link SymptomExplainer} calls this
 * class, and gets a {@link SymptomExplanation} with the likely cause and the fix.
 */
final class LocalHostFailureExplainer {
  private LocalHostFailureExplainer() {}

  /**
   * Explains failures of a real server that runs on this host. The routes and addresses of other
   * hosts do not matter then.
   */
  static SymptomExplanation localServer(
      NamedSymptomScope scope, String fact, @Nullable ServerProbeResult reply) {
    int port = SymptomExplainer.port(scope);
    String service = SymptomExplainer.service(scope);
    String listeners = SymptomExplainer.listenersCommand(scope);
    if (!(reply
        instanceof ServerProbeResult.LocalServer(boolean listens, var closed, var diverted))) {
      return new SymptomExplanation(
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
      return new SymptomExplanation(
          SymptomKind.UNANSWERED,
          service,
          fact,
          "the server is this machine, and no program listens on its port " + port,
          listeners,
          "enable and start the program, or let it listen on " + SymptomExplainer.server(scope));
    }
    if (closed.isEmpty()) {
      return new SymptomExplanation(
          SymptomKind.UNANSWERED,
          service,
          fact,
          "the program that listens on port " + port + " of this machine accepts no connections",
          listeners + "  (Recv-Q must be below Send-Q)",
          restartIfFull(listeners));
    }
    return new SymptomExplanation(
        SymptomKind.UNANSWERED,
        service,
        fact,
        "this machine's own firewall drops packets for port "
            + port
            + ": it sees the port of the server, not that of the service",
        "nft list ruleset",
        DroppingChain.permanentRemedy(closed));
  }

  /**
   * Returns the fix for a program that passes its health checks. Only a full listen backlog can
   * show that such a program is at fault.
   */
  private static String restartIfFull(String listeners) {
    return "if Recv-Q has reached Send-Q in "
        + listeners
        + ", restart that program; otherwise follow the packets with 'sluice trace'";
  }

  /**
   * Explains a port that a firewall rule redirects, such as a container's published port. The
   * explanation is about the rule's target.
   */
  private static SymptomExplanation diverted(
      NamedSymptomScope scope, String fact, Diversion rule, List<DroppingChain> closed) {
    String receiver = rule.receiver().isEmpty() ? "another port" : rule.receiver();
    return new SymptomExplanation(
        SymptomKind.UNANSWERED,
        SymptomExplainer.service(scope),
        fact,
        "the firewall here redirects packets for port "
            + SymptomExplainer.port(scope)
            + " to "
            + receiver
            + (closed.isEmpty() ? ", which does not answer" : ", and drops them on the way there"),
        "nft list ruleset  (" + rule.location() + ")",
        closed.isEmpty()
            ? "enable and start the service at " + receiver
            : DroppingChain.permanentRemedy(closed));
  }

  /**
   * Explains packets that an IPsec policy has to encrypt. The firewall sees these packets as coming
   * from the loopback interface.
   */
  static SymptomExplanation ipsec(
      SymptomKind kind, NamedSymptomScope scope, String fact, SymptomNetworkContext context) {
    InetAddress end = context.encrypted();
    String to = SymptomExplainer.text(end);
    List<DroppingChain> closed =
        context.reply() instanceof ServerProbeResult.RemoteServer(var chains) ? chains : List.of();
    return new SymptomExplanation(
        kind,
        SymptomExplainer.service(scope),
        fact,
        "an IPsec policy of this machine demands encryption to "
            + to
            + ", and there is no key for it"
            + (closed.isEmpty()
                ? ""
                : "; or the firewall drops the packets before they are encrypted"),
        "ip xfrm state  (must name " + to + " or its gateway)",
        "bring up the tunnel to " + to,
        closed.isEmpty() ? "" : DroppingChain.permanentRemedy(closed));
  }
}
