package dev.sluice.report.status;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.diagnose.firewall.FirewallRule;
import dev.sluice.diagnose.firewall.IneffectiveFirewallRule;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Builds the problems for firewall rules that have no effect, because the eBPF data plane takes a
 * service's packets before netfilter sees them. {@link FirewallRulePoller} calls it.
 */
final class FirewallProblems {
  private FirewallProblems() {}

  /**
   * Returns one problem for each VIP that ineffective rules mention. The problem quotes the first
   * such rule.
   */
  static List<Problem> of(List<FirewallRule> rules, Map<InetAddress, Set<Integer>> services) {
    List<Problem> all = new ArrayList<>();
    services.forEach((address, ports) -> {
      List<IneffectiveFirewallRule> bypassed =
          rules.stream()
              .flatMap(r -> IneffectiveFirewallRule.of(r, address, ports).stream())
              .toList();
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
