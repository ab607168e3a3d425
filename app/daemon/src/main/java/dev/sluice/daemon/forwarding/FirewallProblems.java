package dev.sluice.daemon.forwarding;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Severity;
import dev.sluice.api.problem.Subject;
import dev.sluice.diagnose.firewall.FirewallBypass;
import dev.sluice.diagnose.firewall.FirewallBypass.Kind;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Builds the problems for firewall rules that have no effect, or may have none, because the eBPF
 * data plane takes a service's packets before netfilter sees them.
 */
final class FirewallProblems {
  private static final String ACKNOWLEDGE = "; 'lvs_plane xdp' in global_defs ends this notice";

  private FirewallProblems() {}

  /**
   * Returns at most one problem for each VIP: a warning if the firewall restricts the clients of
   * one of its services, or else a notice. A rule that concerns many VIPs has only one notice.
   *
   * @param bypasses the findings, the most important first
   * @param chosen whether the file asks for eBPF, which accepts that the firewall is bypassed
   */
  static List<Problem> of(List<FirewallBypass> bypasses, boolean chosen) {
    Map<InetAddress, List<FirewallBypass>> byVip = new LinkedHashMap<>();
    Set<String> named = new HashSet<>();
    for (FirewallBypass bypass : bypasses) {
      Kind kind = bypass.kind();
      boolean notice = kind.isDependence() && !chosen;
      if (kind == Kind.RESTRICTED || (notice && named.add(bypass.cause()))) {
        byVip.computeIfAbsent(bypass.vip(), _ -> new ArrayList<>()).add(bypass);
      }
    }
    return byVip.values().stream().map(FirewallProblems::problem).toList();
  }

  private static Problem problem(List<FirewallBypass> found) {
    FirewallBypass first = found.getFirst();
    int others = found.size() - 1;
    boolean stays = first.kind() == Kind.RESTRICTED;
    Problem problem =
        ProblemCode.FIREWALL_BYPASSED.of(
            Subject.address(first.vip()),
            first.factWithEbpf()
                + (others == 0 ? "" : " (and " + others + " more, see sluice doctor)"),
            first.remedy() + (stays ? "" : ACKNOWLEDGE));
    return stays ? problem : problem.with(Severity.NOTICE);
  }
}
