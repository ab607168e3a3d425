package dev.sluice.cli.doctor;

import dev.sluice.api.problem.ProblemCode;
import dev.sluice.cli.doctor.HostFacts.Address;
import dev.sluice.diagnose.firewall.FirewallRule;
import dev.sluice.diagnose.firewall.MarkingRule;
import dev.sluice.diagnose.firewall.SourceNat;
import dev.sluice.diagnose.symptom.ForwardingRemedy;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.Permanent;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks the kernel's forwarding and netfilter for virtual services: answers of NAT's servers are
 * forwarded, and marks and masquerading, which IPVS takes from the firewall, have to come from
 * elsewhere.
 */
final class ForwardingCheck {
  private static final String IPV4 = "net.ipv4.ip_forward";
  private static final String IPV6 = ForwardingRemedy.IPV6;

  private final HostFacts facts;
  private final List<ForwardedService> services;
  private final List<Finding> findings = new ArrayList<>();

  private ForwardingCheck(HostFacts facts, List<ForwardedService> services) {
    this.facts = facts;
    this.services = services;
  }

  static List<Finding> examine(HostFacts facts, List<ForwardedService> services, boolean ipvs) {
    var check = new ForwardingCheck(facts, services);
    check.forwarding();
    if (!ipvs) {
      check.masquerading();
      services.stream().filter(s -> !s.reached()).forEach(check::mark);
    }
    return check.findings;
  }

  private void forwarding() {
    List<String> v4 = names(services.stream().filter(s -> s.nat() && !s.ipv6()).toList());
    List<String> v6 = names(services.stream().filter(s -> s.nat() && s.ipv6()).toList());
    String value = facts.sysctls().getOrDefault(IPV4, "unknown");
    if (v4.isEmpty()) {
      String use =
          services.isEmpty()
              ? "; NAT needs it to be 1, direct routing does not"
              : "; not needed for direct routing";
      findings.add(Finding.ok("ip_forward", value + use));
    } else {
      forwarding(IPV4, value, v4);
      for (HostFacts.Device device : facts.devices()) {
        String own = "net.ipv4.conf." + device.name() + ".forwarding";
        if (!value.equals("0") && "0".equals(facts.sysctls().get(own))) {
          findings.add(
              Finding.warn(
                  "ip_forward",
                  device.name()
                      + " has it switched off: server replies that arrive there are dropped",
                  Permanent.sysctl("net.ipv4.conf." + Doctor.dotted(device) + ".forwarding=1")));
        }
      }
    }
    if (!v6.isEmpty()) {
      String value6 = facts.sysctls().getOrDefault(IPV6, "unknown");
      forwarding(IPV6, value6, v6);
      if (!value6.equals("0") && !facts.defaultRoutes().present()) {
        advertisements();
      }
    }
  }

  /** Without a default route, which a machine that forwards does not learn from its routers. */
  private void advertisements() {
    List<String> deaf =
        facts.devices().stream()
            .map(HostFacts.Device::name)
            .filter(
                d -> !d.startsWith("sluice-")) // these hold announced addresses, and have no router
            .filter(d -> "1".equals(facts.sysctls().get("net.ipv6.conf." + d + ".accept_ra")))
            .filter(d -> !"0".equals(facts.sysctls().get("net.ipv6.conf." + d + ".forwarding")))
            .toList();
    List<String> taught =
        deaf.stream()
            .filter(
                d -> facts.addresses().stream().anyMatch(a -> a.learned() && a.device().equals(d)))
            .toList();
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

  private void forwarding(String sysctl, String value, List<String> services) {
    String of = String.join(", ", services);
    findings.add(
        value.equals("0")
            ? Finding.fail(
                    "ip_forward",
                    sysctl
                        + " is 0: the answers of the servers with NAT or full NAT of "
                        + of
                        + " are dropped",
                    ForwardingRemedy.of(sysctl, facts.defaultRoutes().learned()) + unlessNotMeant())
                .covering(ProblemCode.FORWARDING_OFF, sysctl)
            : Finding.ok("ip_forward", value + "; NAT needs it"));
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
  private static List<String> names(List<ForwardedService> services) {
    List<String> names = new ArrayList<>();
    services.stream().limit(4).map(ForwardedService::name).forEach(names::add);
    if (services.size() > 4) {
      names.add((services.size() - 4) + " more");
    }
    return names;
  }

  /** Settings that hide clients from NAT's servers under IPVS, and do not here. */
  private void masquerading() {
    Set<InetAddress> servers = new LinkedHashSet<>();
    services.stream()
        .filter(s -> s.nat() && !s.fullNat())
        .forEach(s -> servers.addAll(s.servers()));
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
                    + " the rule; or on each server: "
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
    for (Address a : facts.addresses()) {
      if (device == null || a.device().equals(device)) {
        var network = new FirewallRule.Network(a.address(), a.prefixLength());
        var link = new FirewallRule("", "", List.of(network));
        if (!a.device().equals("lo") && servers.stream().anyMatch(link::names)) {
          return a.address();
        }
      }
    }
    return null;
  }

  /** A service whose mark nothing makes, with what would. */
  private void mark(ForwardedService service) {
    String subject = "fwmark " + service.mark();
    String where =
        service.byHand()
            ? "in the configuration, with its real_servers: virtual_server " + subject + " { "
            : "in virtual_server " + subject + ": ";
    String end = service.byHand() ? " … }" : "";
    boolean found = false;
    for (FirewallRule rule : facts.firewall()) {
      MarkingRule marking = MarkingRule.of(rule).orElse(null);
      if (marking == null || marking.mark() != service.mark()) {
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
