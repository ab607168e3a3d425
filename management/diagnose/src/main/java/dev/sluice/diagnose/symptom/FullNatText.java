package dev.sluice.diagnose.symptom;

import static dev.sluice.diagnose.symptom.SymptomText.on;
import static dev.sluice.diagnose.symptom.SymptomText.port;
import static dev.sluice.diagnose.symptom.SymptomText.whose;

import dev.sluice.api.status.SymptomKind;
import dev.sluice.config.PortRange;
import dev.sluice.director.event.Explanation;
import dev.sluice.lvs.symptom.Symptom;

/** Explains clients without an answer whose servers see a local address of this director. */
final class FullNatText {
  private FullNatText() {}

  static Explanation unanswered(NamedScope scope, String fact) {
    String ip = SymptomText.ip(scope);
    return new Explanation(
        SymptomKind.UNANSWERED,
        SymptomText.service(scope),
        fact + ", and no answer came back to this director",
        whose(scope)
            + " knows no way back to the local address that it sees with full NAT, or has that"
            + " address itself; a firewall drops packets from there; or no device here has it."
            + " Checks come from another address",
        on(scope, ip + " route get LOCAL-ADDRESS")
            + "  (status names it behind 'servers see'; each router on the way back needs a route)",
        "route the local addresses to this director, and give them a device here: static_ipaddress"
            + " { ADDRESS dev DEVICE }",
        on(
            scope,
            "permanently open the firewall for port " + port(scope) + " from the local addresses"));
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
