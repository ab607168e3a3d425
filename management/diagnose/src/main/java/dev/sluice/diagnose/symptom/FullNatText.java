package dev.sluice.diagnose.symptom;

import static dev.sluice.diagnose.symptom.SymptomText.on;
import static dev.sluice.diagnose.symptom.SymptomText.port;
import static dev.sluice.diagnose.symptom.SymptomText.whose;

import dev.sluice.api.status.SymptomKind;
import dev.sluice.config.PortRange;
import dev.sluice.director.event.Explanation;
import dev.sluice.lvs.symptom.Symptom;
import java.net.InetAddress;
import java.util.List;

/** Explains clients without an answer whose servers see a local address of this director. */
final class FullNatText {
  private FullNatText() {}

  static Explanation unanswered(NamedScope scope, String fact, ServerFacts servers) {
    String local = localAddress(servers);
    String route = SymptomText.ip(scope) + " route get " + local;
    return new Explanation(
        SymptomKind.UNANSWERED,
        SymptomText.service(scope),
        fact + ", and no answer came back to this director",
        whose(scope)
            + " does not answer "
            + localAddresses(servers)
            + (servers.passesCheck() ? ", although it passes its check from another address" : "")
            + ". Its firewall may have banned that address, it may have no route back or have the"
            + " address itself, or "
            + SymptomText.SOURCE_FILTER
            + " may drop the packets",
        on(scope, "tcpdump -ni any host " + local + " and port " + port(scope))
            + "  (no SYN: a filter on the way; a SYN-ACK: the route back; only SYNs: the server)",
        on(
            scope,
            allowInFirewall(servers)
                + "; if '"
                + route
                + "' does not lead to this director, correct that route"),
        "if no SYN arrives, allow " + local + " for the directors in the hypervisor's filter");
  }

  /** Names the addresses that the servers see as their clients. */
  static String localAddresses(ServerFacts servers) {
    List<InetAddress> all = servers.localAddresses();
    return all.isEmpty()
        ? "the local address of full NAT"
        : "full NAT's local address "
            + localAddress(servers)
            + (all.size() == 1 ? "" : " and " + (all.size() - 1) + " more");
  }

  /** The remedy for a server that has banned the local addresses. */
  static String allowInFirewall(ServerFacts servers) {
    String local = localAddress(servers);
    return "permanently allow "
        + (servers.localAddresses().size() > 1 ? "all local addresses" : local)
        + " in the firewall (with fail2ban: add to ignoreip, and run 'fail2ban-client unban "
        + local
        + "')";
  }

  private static String localAddress(ServerFacts servers) {
    return servers.localAddresses().isEmpty()
        ? "LOCAL-ADDRESS"
        : SymptomText.text(servers.localAddresses().getFirst());
  }

  static Explanation noPort(Symptom.NoPort s, NamedScope scope, String fact) {
    return new Explanation(
        SymptomKind.NO_PORT,
        SymptomText.service(scope),
        fact
            + ", and this director dropped "
            + s.dropped()
            + (s.dropped() == 1 ? " packet" : " packets")
            + " (no_port)",
        "full NAT has run out of local ports to "
            + scope.host()
            + (scope.servers().size() == 1 ? "" : " and the others")
            + ", so the SYNs never leave this director",
        "sluice status  (warns when over 80% of the local ports are in use)",
        "add a local_address to the virtual_server, or narrow "
            + PortRange.SYSCTL
            + ": full NAT uses the ports outside it",
        "if status has no such warning, raise 'connections' in lvs_settings");
  }
}
