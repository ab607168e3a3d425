package dev.sluice.diagnose.watch;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.diagnose.symptom.ForwardingRemedy;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.Sysctl;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Force;
import dev.sluice.lvs.ServiceTable.MarkRule;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Finds settings of this machine that keep a service's clients from being served, however healthy
 * its servers are.
 */
public final class Obstacles {
  /** Limit of services that are named. */
  private static final int NAMED = 5;

  private static final String IPV4 = "net.ipv4.ip_forward";
  private static final String IPV6 = ForwardingRemedy.IPV6;

  private final Supplier<NameLookup> names;
  private final Predicate<VirtualServer.Key> getsClients;
  private final Predicate<String> isOn;
  private List<Problem> known = List.of();
  private ServiceTable last = ServiceTable.empty();
  private boolean wasMarked;
  private Needs needs = new Needs(List.of(), List.of(), List.of());

  /**
   * The settings that services need.
   *
   * @param rules services by a firewall mark that no rule sets
   * @param ipv4 services that need the kernel to forward IPv4
   * @param ipv6 services that need the kernel to forward IPv6
   */
  private record Needs(
      List<VirtualServer.Key> rules, List<VirtualServer.Key> ipv4, List<VirtualServer.Key> ipv6) {

    Needs next(ServiceTable table, boolean marked) {
      // The need does not end while all servers of a service are down.
      Set<VirtualServer.Key> before = new HashSet<>(ipv4);
      before.addAll(ipv6);
      var needs = new Needs(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
      for (ServiceTable.Service s : table.services()) {
        if (!marked && !reached(s.key(), table.rules())) {
          needs.rules.add(s.key());
        } else if (s.features().force() != Force.NEVER
            && (s.reals().isEmpty()
                ? before.contains(s.key())
                : s.reals().stream().anyMatch(r -> r.method().translates()))) {
          (s.key().ipv6() ? needs.ipv6 : needs.ipv4).add(s.key());
        }
      }
      return needs;
    }
  }

  Obstacles(
      Supplier<NameLookup> names,
      Predicate<VirtualServer.Key> getsClients,
      Predicate<String> isOn) {
    this.names = names;
    this.getsClients = getsClients;
    this.isOn = isOn;
  }

  /**
   * Checks the table and the machine's settings.
   *
   * @param marked whether the plane sees the firewall's marks
   * @return new obstacles
   */
  List<Problem> look(ServiceTable table, boolean marked) {
    if (marked != wasMarked || !table.hasSameRoutes(last)) {
      needs = needs.next(table, marked);
    }
    last = table;
    wasMarked = marked;
    NameLookup lookup = names.get();
    List<Problem> now = new ArrayList<>();
    needs.rules.forEach(service ->
        now.add(
            ProblemCode.SERVICE_UNREACHABLE
                .of(lookup.subject(service), unmarked(lookup.label(service)))
                .criticalIf(getsClients.test(service))));
    if (!needs.ipv4.isEmpty() && !isOn.test(IPV4)) {
      now.add(unanswered(needs.ipv4, IPV4, lookup));
    }
    if (!needs.ipv6.isEmpty() && !isOn.test(IPV6)) {
      now.add(unanswered(needs.ipv6, IPV6, lookup));
    }
    Set<Problem.Key> before = known.stream().map(Problem::key).collect(Collectors.toSet());
    known = List.copyOf(now);
    return now.stream().filter(p -> !before.contains(p.key())).toList();
  }

  /** The obstacles of the last check. */
  List<Problem> problems() {
    return known;
  }

  static boolean isOn(String sysctl) {
    return !Sysctl.read(sysctl).equals(Optional.of("0"));
  }

  /** Whether any packet reaches this service. */
  public static boolean reached(VirtualServer.Key service, List<MarkRule> rules) {
    return service.mark() == 0
        || rules.stream()
            .anyMatch(r -> r.mark() == service.mark() && (r.ipVersion() == 6) == service.ipv6());
  }

  /** Why a service by firewall mark gets no packet, and the remedy. */
  public static String unreached(VirtualServer.Key service) {
    return unmarked(service.toString()).sentence();
  }

  private static Diagnosis unmarked(String service) {
    return new Diagnosis(
        service
            + " receives no packets: nftables and iptables set marks too late for it, and no"
            + " 'match' line sets this one",
        "add the line that 'sluice doctor' shows");
  }

  private Problem unanswered(List<VirtualServer.Key> services, String sysctl, NameLookup lookup) {
    int more = services.size() - NAMED;
    String summary =
        String.join(", ", services.stream().limit(NAMED).map(lookup::label).toList())
            + (more > 0 ? " and " + more + " more" : "")
            + ": servers with NAT or full NAT cannot serve, as this director drops their answers while "
            + sysctl
            + " is 0";
    return ProblemCode.FORWARDING_OFF
        .of(Subject.of(Subject.Kind.SETTING, sysctl), summary, ForwardingRemedy.of(sysctl))
        .criticalIf(services.stream().anyMatch(getsClients));
  }
}
