package dev.sluice.cli.doctor;

import dev.sluice.api.problem.ProblemCode;
import dev.sluice.config.EmptyConfiguration;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.diagnose.firewall.FirewallRule;
import dev.sluice.diagnose.firewall.MarkingRule;
import dev.sluice.diagnose.firewall.SourceNat;
import dev.sluice.diagnose.machine.ForwardingRemedy;
import dev.sluice.diagnose.machine.MachineRules;
import dev.sluice.diagnose.machine.Obstacle;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Sysctl;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.lvs.Permanent;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Prints what {@link MachineRules} finds. It adds the firewall's marks and masquerading, which IPVS
 * uses and the eBPF plane bypasses.
 */
final class ForwardingCheck {
  private static final String SUBJECT = "ip_forward";
  private static final int NAMED = 4;

  private final HostFacts facts;
  private final List<ForwardedService> services;
  private final List<Finding> findings = new ArrayList<>();

  private ForwardingCheck(HostFacts facts, List<ForwardedService> services) {
    this.facts = facts;
    this.services = services;
  }

  static List<Finding> examine(HostFacts facts, List<ForwardedService> services, boolean ipvs) {
    var check = new ForwardingCheck(facts, services);
    Configuration configuration =
        Objects.requireNonNullElseGet(facts.configuration(), EmptyConfiguration::get);
    var rules = new MachineRules(configuration, facts.kernel(), ipvs);
    check.apply(rules, false);
    check.apply(rules, true);
    if (!ipvs) {
      check.masquerading();
      services.stream().filter(s -> !s.reached()).forEach(check::mark);
    }
    return check.findings;
  }

  /** Applies the rules to the services of one IP version. */
  private void apply(MachineRules rules, boolean ipv6) {
    List<ForwardedService> translated =
        services.stream().filter(s -> s.translates() && s.key().ipv6() == ipv6).toList();
    Map<Obstacle, List<ForwardedService>> obstacles = new LinkedHashMap<>();
    Map<String, String> doubtful = new LinkedHashMap<>();
    for (ForwardedService service : translated) {
      for (MachineRules.Violation violation : rules.check(service.key(), service.servers())) {
        obstacles.computeIfAbsent(violation.obstacle(), _ -> new ArrayList<>()).add(service);
      }
      service.servers().forEach(s -> doubtful.putAll(rules.settingsThatMayDrop(service.key(), s)));
    }
    if (obstacles.keySet().stream().noneMatch(Obstacle.ForwardingOff.class::isInstance)) {
      describeGlobalSetting(ipv6, !translated.isEmpty());
    }
    obstacles.forEach((obstacle, affected) -> findings.add(failure(obstacle, names(affected))));
    doubtful.forEach((device, setting) -> findings.add(mayDrop(device, setting)));
  }

  private Finding failure(Obstacle obstacle, String affected) {
    if (obstacle instanceof Obstacle.ForwardingOff(String setting)) {
      String fact =
          "%s is 0: the answers of the servers with NAT or full NAT of %s are dropped"
              .formatted(setting, affected);
      return Finding.fail(SUBJECT, fact, remedy(setting) + unlessNotMeant())
          .covering(ProblemCode.FORWARDING_OFF, setting);
    }
    return Finding.of(Finding.Level.FAIL, "local address", obstacle.problem(affected));
  }

  private Finding mayDrop(String device, String setting) {
    String fact = device + " has it switched off: server replies that arrive there are dropped";
    return Finding.warn(SUBJECT, fact, remedy(setting));
  }

  private String remedy(String setting) {
    return ForwardingRemedy.of(setting, facts.defaultRoutes().learned());
  }

  private void describeGlobalSetting(boolean ipv6, boolean needed) {
    String value =
        facts
            .kernel()
            .sysctl(ipv6 ? ForwardingRemedy.IPV6 : ForwardingRemedy.IPV4)
            .orElse("unknown");
    if (needed && value.equals("0")) {
      findings.add(
          Finding.ok(
              SUBJECT,
              "0; not needed if the servers' interfaces forward, or the servers are local"));
    } else if (needed) {
      findings.add(Finding.ok(SUBJECT, value + "; NAT needs it"));
      if (ipv6 && !facts.defaultRoutes().present()) {
        advertisements();
      }
    } else if (!ipv6) {
      String use =
          services.isEmpty()
              ? "; NAT needs it to be 1, direct routing does not"
              : "; not needed for direct routing";
      findings.add(Finding.ok(SUBJECT, value + use));
    }
  }

  /** Without a default route, which a machine that forwards does not learn from its routers. */
  private void advertisements() {
    List<String> deaf =
        facts.devices().stream()
            .map(HostFacts.Device::name)
            .filter(
                d -> !d.startsWith("sluice-")) // these hold announced addresses, and have no router
            .filter(d -> ipv6Setting(d, "accept_ra").equals("1"))
            .filter(d -> !ipv6Setting(d, "forwarding").equals("0"))
            .toList();
    List<String> taught = deaf.stream().filter(this::hasLearnedAddress).toList();
    if (!deaf.isEmpty()) {
      findings.add(
          Finding.warn(
              "accept_ra",
              "there is no default route for IPv6: a machine that forwards ignores router"
                  + " advertisements where accept_ra is 1, as on "
                  + String.join(", ", taught.isEmpty() ? deaf : taught),
              taught.isEmpty()
                  ? "accept_ra=2 on the device where the router is (in /etc/sysctl.d), or a static default route"
                  : Permanent.sysctl(ForwardingRemedy.heeding(taught))));
    }
  }

  private String ipv6Setting(String device, String name) {
    return facts.kernel().sysctl(Sysctl.dotted("ipv6", device, name)).orElse("");
  }

  /** Addresses from router advertisements have a lifetime; so have ours, which are marked. */
  private boolean hasLearnedAddress(String device) {
    return facts.kernel().addresses().stream()
        .filter(a -> !a.ipv4() && (a.flags() & InterfaceAddress.PERMANENT) == 0 && !a.movable())
        .anyMatch(a -> facts.kernel().nameOf(a.ifindex()).equals(device));
  }

  /** Nobody asked for NAT where lb_kind is missing or misspelt. */
  private String unlessNotMeant() {
    HostFacts.Subject subject = facts.subject();
    return subject == null
        ? ""
        : subject.loaded().diagnostics().stream()
            .filter(d -> d.code().equals("no-method"))
            .findFirst()
            .map(d -> "; or 'lb_kind DR', if that is intended: " + d.message())
            .orElse("");
  }

  /** A few, and how many more. */
  private static String names(List<ForwardedService> services) {
    int more = services.size() - NAMED;
    return String.join(", ", services.stream().limit(NAMED).map(ForwardedService::name).toList())
        + (more > 0 ? ", " + more + " more" : "");
  }

  /** Settings that hide clients from NAT's servers under IPVS, and do not here. */
  private void masquerading() {
    Set<InetAddress> servers =
        services.stream()
            .flatMap(s -> s.serversWith(ForwardingMethod.NAT))
            .map(server -> server.key().address())
            .filter(address -> !address.isAnyLocalAddress())
            .collect(Collectors.toSet());
    if (servers.isEmpty()) {
      return;
    }
    for (FirewallRule rule : facts.firewall()) {
      SourceNat nat = SourceNat.of(rule).orElse(null);
      if (nat != null && nat.concerns(servers) && leadsTo(nat.device(), servers)) {
        InetAddress ours = ours(nat.device(), servers);
        findings.add(
            Finding.warn(
                "masquerade",
                rule.place()
                    + ": '"
                    + rule.text()
                    + "' does not hide clients from NAT servers: forwarded packets bypass netfilter,"
                    + " so servers reply to the client's address and must route through this machine",
                "'lb_kind FNAT' instead of NAT: servers see an address of this director, as with"
                    + " the rule ("
                    + FullNat.CAVEAT
                    + "); or on each server: "
                    + Permanent.network(
                        "ip route replace default via "
                            + (ours == null ? "THIS MACHINE" : Addresses.text(ours)))));
      }
    }
  }

  private boolean leadsTo(@Nullable String device, Set<InetAddress> servers) {
    return device == null || ours(device, servers) != null;
  }

  /** Our address on the link with one of the servers. */
  private @Nullable InetAddress ours(@Nullable String device, Set<InetAddress> servers) {
    for (InterfaceAddress a : facts.kernel().addresses()) {
      String holder = facts.kernel().nameOf(a.ifindex());
      if (device == null || holder.equals(device)) {
        var network = new FirewallRule.Network(a.address(), a.prefixLength());
        var link = new FirewallRule("", "", List.of(network));
        if (!holder.equals("lo") && servers.stream().anyMatch(link::names)) {
          return a.address();
        }
      }
    }
    return null;
  }

  /** A service whose mark nothing makes, with what would. */
  private void mark(ForwardedService service) {
    String subject = "fwmark " + service.key().mark();
    String where =
        service.byHand()
            ? "in the configuration, with its real_servers: virtual_server " + subject + " { "
            : "in virtual_server " + subject + ": ";
    String end = service.byHand() ? " … }" : "";
    boolean found = false;
    for (FirewallRule rule : facts.firewall()) {
      MarkingRule marking = MarkingRule.of(rule).orElse(null);
      if (marking == null || marking.mark() != service.key().mark()) {
        continue;
      }
      found = true;
      String fact =
          rule.place()
              + ": '"
              + rule.text()
              + "' marks packets only after the forwarding plane has seen them, so the service"
              + " receives none";
      if (marking.matches().isEmpty()) {
        findings.add(
            Finding.fail(
                subject,
                fact,
                where + "match … (this rule cannot be fully expressed as a match line)" + end));
      }
      marking.matches().forEach(m -> findings.add(Finding.fail(subject, fact, where + m + end)));
    }
    if (!found) {
      findings.add(
          Finding.fail(
              subject,
              "no 'match' line sets this mark, so the service receives no packets",
              where + "match destination VIP protocol tcp port 80" + end));
    }
  }
}
