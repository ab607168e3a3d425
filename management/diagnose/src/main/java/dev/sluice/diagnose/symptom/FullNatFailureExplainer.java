package dev.sluice.diagnose.symptom;

import static dev.sluice.diagnose.symptom.SymptomExplainer.onServer;
import static dev.sluice.diagnose.symptom.SymptomExplainer.port;
import static dev.sluice.diagnose.symptom.SymptomExplainer.sentenceSubject;

import dev.sluice.api.status.SymptomKind;
import dev.sluice.config.FullNatPortRange;
import dev.sluice.director.event.SymptomExplanation;
import dev.sluice.linux.Wording;
import dev.sluice.lvs.symptom.Symptom;
import java.net.InetAddress;
import java.util.List;

/**
 * Explains failed connections of a service with full NAT, where the servers see a local address of
 * this director as their client. It covers servers that do not reply to that address, and a
 * director that has run out of local ports. {@link SymptomExplainer} and {@link
 * NatFailureExplainer} call this class.
 */
final class FullNatFailureExplainer {
  private FullNatFailureExplainer() {}

  static SymptomExplanation unanswered(
      NamedSymptomScope scope, String fact, SymptomServerFacts servers) {
    String local = localAddress(servers);
    String route = SymptomExplainer.ipCommand(scope) + " route get " + local;
    return new SymptomExplanation(
        SymptomKind.UNANSWERED,
        SymptomExplainer.service(scope),
        fact + ", and no answer came back to this director",
        sentenceSubject(scope)
            + " does not answer "
            + localAddresses(servers)
            + (servers.passesCheck() ? ", although it passes its check from another address" : "")
            + ". Its firewall may have banned that address, it may have no route back or have the"
            + " address itself, or "
            + SymptomExplainer.SOURCE_FILTER
            + " may drop the packets",
        onServer(scope, "tcpdump -ni any host " + local + " and port " + port(scope))
            + "  (no SYN: a filter on the way; a SYN-ACK: the route back; only SYNs: the server)",
        onServer(
            scope,
            allowInFirewall(servers)
                + "; if '"
                + route
                + "' does not lead to this director, correct that route"),
        "if no SYN arrives, allow " + local + " for the directors in the hypervisor's filter");
  }

  /** Names the addresses that the servers see as their clients. */
  static String localAddresses(SymptomServerFacts servers) {
    List<InetAddress> all = servers.localAddresses();
    return all.isEmpty()
        ? "the local address of full NAT"
        : "full NAT's local address " + localAddress(servers) + Wording.andMore(all.size() - 1);
  }

  /** Returns the remedy for a server whose firewall has banned the local addresses. */
  static String allowInFirewall(SymptomServerFacts servers) {
    String local = localAddress(servers);
    return "permanently allow "
        + local
        + " and any other local addresses of all directors in the firewall (with fail2ban: add to ignoreip, and run 'fail2ban-client unban "
        + local
        + "')";
  }

  private static String localAddress(SymptomServerFacts servers) {
    return servers.localAddresses().isEmpty()
        ? "LOCAL-ADDRESS"
        : SymptomExplainer.text(servers.localAddresses().getFirst());
  }

  static SymptomExplanation noPort(Symptom.NoPort s, NamedSymptomScope scope, String fact) {
    return new SymptomExplanation(
        SymptomKind.NO_PORT,
        SymptomExplainer.service(scope),
        fact + ", and this director dropped " + Wording.count(s.dropped(), "packet") + " (no_port)",
        "full NAT has run out of local ports to "
            + scope.firstServerLabel()
            + (scope.servers().size() == 1 ? "" : " and the others")
            + ", so the SYNs never leave this director",
        "sluice status  (warns when over 80% of the local ports are in use)",
        "add a local_address to the virtual_server, or narrow "
            + FullNatPortRange.SYSCTL
            + ": full NAT uses the ports outside it",
        "if status has no such warning, raise 'connections' in lvs_settings");
  }
}
