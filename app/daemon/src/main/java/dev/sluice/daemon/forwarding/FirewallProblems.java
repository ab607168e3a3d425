package dev.sluice.daemon.forwarding;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Severity;
import dev.sluice.api.problem.Subject;
import dev.sluice.diagnose.firewall.AuditedService;
import dev.sluice.diagnose.firewall.FirewallBypass;
import dev.sluice.diagnose.firewall.FirewallRule;
import dev.sluice.diagnose.firewall.IneffectiveFirewallRule;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Builds the problems for firewall rules that have no effect, because the eBPF data plane takes a
 * service's packets before netfilter sees them. Only {@code sluice doctor} shows what is uncertain.
 */
final class FirewallProblems {
  private FirewallProblems() {}

  /**
   * Returns at most one problem for each VIP: a warning if the firewall restricts the clients of
   * one of its services, or else a notice for a redirect to a service.
   */
  static List<Problem> of(
      List<FirewallBypass> bypasses, List<FirewallRule> rules, List<AuditedService> services) {
    Map<InetAddress, List<FirewallBypass>> restricted = new LinkedHashMap<>();
    bypasses.stream()
        .filter(bypass -> bypass.kind() == FirewallBypass.Kind.RESTRICTED)
        .forEach(b -> restricted.computeIfAbsent(b.vip(), _ -> new ArrayList<>()).add(b));
    List<Problem> all = new ArrayList<>();
    restricted.forEach((vip, found) -> {
      int others = found.size() - 1;
      all.add(
          ProblemCode.FIREWALL_BYPASSED.of(
              Subject.address(vip),
              found.getFirst().factWithEbpf()
                  + (others == 0 ? "" : " (and " + others + " more, see sluice doctor)"),
              found.getFirst().remedy()));
    });
    Map<InetAddress, Set<Integer>> ports = new LinkedHashMap<>();
    services.stream()
        .map(AuditedService::key)
        .filter(key -> key.mark() == 0 && !restricted.containsKey(key.address()))
        .forEach(key -> ports.computeIfAbsent(key.address(), _ -> new HashSet<>()).add(key.port()));
    List<FirewallRule> redirects = rules.stream().filter(FirewallRule::changesDestination).toList();
    ports.forEach((vip, served) ->
        redirects.stream()
            .flatMap(rule -> IneffectiveFirewallRule.ofRedirect(rule, vip, served).stream())
            .findFirst()
            .map(r ->
                ProblemCode.FIREWALL_BYPASSED
                    .of(Subject.address(vip), "firewall: " + r.fact(), r.remedy())
                    .with(Severity.NOTICE))
            .ifPresent(all::add));
    return all;
  }
}
