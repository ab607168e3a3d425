package dev.sluice.core.symptom;

import static dev.sluice.core.symptom.SymptomText.on;
import static dev.sluice.core.symptom.SymptomText.port;
import static dev.sluice.core.symptom.SymptomText.whose;

import dev.sluice.lvs.symptom.Symptom.Scope;

/** Explains clients without an answer whose servers see a local address of this director. */
final class FullNatText {
  private FullNatText() {}

  static Explanation unanswered(Scope scope, String fact) {
    String ip = SymptomText.ip(scope);
    return new Explanation(
        "unanswered",
        SymptomText.service(scope),
        fact + ", and no answer came back to this director",
        whose(scope)
            + " knows no way back to the local address that it sees with full NAT, a firewall drops"
            + " packets from there, or no device here has it; checks come from another address",
        on(scope, ip + " route get LOCAL-ADDRESS")
            + "  (status names it behind 'servers see'; each router on the way back needs a route)",
        "route the local addresses to this director, and give them a device here: static_ipaddress"
            + " { ADDRESS dev DEVICE }",
        on(scope, "open the firewall for port " + port(scope) + " from the local addresses"));
  }
}
