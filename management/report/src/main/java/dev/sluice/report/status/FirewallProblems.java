package dev.sluice.report.status;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.diagnose.firewall.FirewallRule;
import dev.sluice.diagnose.firewall.IneffectiveRule;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Firewall rules that the packets of services bypass. */
final class FirewallProblems {
  private FirewallProblems() {}

  /** A problem for each virtual address that such rules name, with the first of them. */
  static List<Problem> of(List<FirewallRule> rules, Map<InetAddress, Set<Integer>> services) {
    List<Problem> all = new ArrayList<>();
    services.forEach((address, ports) -> {
      List<IneffectiveRule> bypassed =
          rules.stream().flatMap(r -> IneffectiveRule.of(r, address, ports).stream()).toList();
      if (!bypassed.isEmpty()) {
        int others = bypassed.size() - 1;
        all.add(
            ProblemCode.FIREWALL_BYPASSED.of(
                Subject.address(address),
                "firewall: "
                    + bypassed.getFirst().fact()
                    + (others == 0 ? "" : " (and " + others + " more, see sluice doctor)"),
                bypassed.getFirst().remedy()));
      }
    });
    return all;
  }
}
