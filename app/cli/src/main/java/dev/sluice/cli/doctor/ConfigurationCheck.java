package dev.sluice.cli.doctor;

import dev.sluice.api.problem.ProblemCode;
import dev.sluice.cli.doctor.HostFacts.Device;
import dev.sluice.cli.doctor.HostFacts.Subject;
import dev.sluice.config.Diagnostic;
import dev.sluice.config.Diagnostic.Severity;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.global.Cluster;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.diagnose.firewall.FirewallRule;
import dev.sluice.diagnose.firewall.IneffectiveRule;
import dev.sluice.diagnose.otherdaemons.OtherDaemons;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.lvs.Permanent;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The machine against the configuration it is to run. */
final class ConfigurationCheck {
  /** The most complaints about the file that are shown. */
  private static final int NAMED = 3;

  private final HostFacts facts;
  private final Subject subject;
  private final Configuration configuration;
  private final List<Finding> findings = new ArrayList<>();

  private ConfigurationCheck(HostFacts facts, Subject subject) {
    this.facts = facts;
    this.subject = subject;
    this.configuration = subject.loaded().configuration();
  }

  static List<Finding> examine(
      HostFacts facts, Subject subject, List<ForwardedService> services, boolean ipvs) {
    var check =
        new ConfigurationCheck(
            facts, ipvs ? new Subject(subject.file(), subject.loaded().forIpvs()) : subject);
    check.file();
    check.scripts();
    check.configuration.vrrpInstances().forEach(check::instance);
    check.hiddenVips();
    check.nonlocalBind();
    if (!ipvs) {
      check.firewall(services);
    }
    return check.findings;
  }

  private void file() {
    String check = "sluice check " + subject.file();
    List<Diagnostic> all =
        subject.loaded().diagnostics().stream().filter(d -> d.severity() != Severity.INFO).toList();
    List<Diagnostic> others =
        all.stream()
            .filter(d -> !ofScripts(d))
            .sorted(Comparator.comparing(Diagnostic::severity).reversed())
            .toList();
    if (!subject.loaded().verdict().startable()) {
      findings.add(Finding.fail("file", "the daemon would not start with this file", check));
    } else if (all.isEmpty()) {
      findings.add(Finding.ok("file", subject.file() + " is clean"));
    }
    others.stream().limit(NAMED).forEach(d -> tell("file", d));
    int more = others.size() - NAMED;
    if (more > 0) {
      String what = more == 1 ? " more complaint" : " more complaints";
      findings.add(Finding.warn("file", more + what, check));
    }
  }

  /** Each complaint about a script, as the language room found it. */
  private void scripts() {
    subject.loaded().diagnostics().stream()
        .filter(this::ofScripts)
        .forEach(d -> tell("scripts", d));
  }

  private boolean ofScripts(Diagnostic d) {
    return d.code().equals("script-security")
        || d.code().equals(LoadResult.OWN_PROCESS)
        || d.code().equals(LoadResult.NO_INTERPRETER)
        || subject.loaded().scriptsNotRun().contains(d)
        || subject.loaded().defectiveScripts().contains(d);
  }

  private void tell(String what, Diagnostic d) {
    findings.add(
        Finding.warn(
                what,
                (d.position() == null ? "" : d.position() + ": ")
                    + d.message()
                    + (d.consequence().isEmpty() ? "" : "; " + d.consequence()),
                d.remedy().isEmpty() ? "sluice check " + subject.file() : d.remedy())
            .covering(
                ofScripts(d) ? ProblemCode.SCRIPT_NOT_RUN : ProblemCode.CONFIG_IGNORED,
                String.valueOf(d.position())));
  }

  /** Often that of the other machine, whose file was copied. */
  private void source(VrrpInstance instance) {
    boolean unicast = instance.unicast();
    InetAddress source =
        unicast ? instance.transport().unicastSource() : instance.transport().multicastSource();
    if (source != null
        && facts.kernel().addresses().stream().noneMatch(a -> a.address().equals(source))) {
      findings.add(
          Finding.fail(
              instance.name(),
              "its source address "
                  + Addresses.text(source)
                  + " is not on this machine: the instance stays in FAULT",
              "put an address of this machine (see 'ip address') into "
                  + (unicast ? "unicast_src_ip" : "mcast_src_ip")
                  + ", or add the missing address to an interface in the saved network"
                  + " configuration"));
    }
  }

  private void instance(VrrpInstance instance) {
    source(instance);
    String name = instance.interfaceName();
    if (name == null) {
      return;
    }
    for (Device device : facts.devices()) {
      if (device.name().equals(name)) {
        if (!device.up()) {
          findings.add(
              Finding.fail(
                  instance.name(),
                  "its interface " + name + " is down: the instance stays in FAULT",
                  Permanent.network("ip link set " + name + " up")));
        }
        return;
      }
    }
    findings.add(
        Finding.fail(
            instance.name(), "there is no interface " + name, "sluice check " + subject.file()));
  }

  /** A VIP on lo: this machine was made a real server of the service it is to direct. */
  private void hiddenVips() {
    Set<InetAddress> vips = OtherDaemons.vips(configuration);
    for (InterfaceAddress a : facts.kernel().addresses()) {
      if (vips.contains(a.address())
          && !isServerOf(a.address())
          && !a.address().isLoopbackAddress()
          && facts.kernel().nameOf(a.ifindex()).equals("lo")) {
        String vip = Addresses.text(a.address());
        findings.add(
            Finding.warn(
                "vip",
                vip + " is on lo: this machine is set up as a real server for it",
                "sluice realserver remove " + vip + " --persist"));
      }
    }
  }

  /** Whether the file makes this director a real server of the VIP, which then belongs on lo. */
  private boolean isServerOf(InetAddress vip) {
    Cluster cluster = configuration.cluster();
    Cluster.Director self = cluster == null ? null : cluster.self();
    if (self == null) {
      return false;
    }
    ServicePlan plan = ServicePlan.of(configuration, /* vrrp= */ true, /* services= */ true);
    return plan.pools().values().stream()
        .filter(pool -> pool.routesDirectlyTo(self.address()))
        .flatMap(pool -> plan.members(pool.key()).stream())
        .anyMatch(service -> service.address().equals(vip));
  }

  /**
   * A proxy on the backup cannot bind an address that is not there yet. Only of interest where no
   * virtual server forwards: then something on this machine must serve the VIP.
   */
  private void nonlocalBind() {
    if (configuration.vrrpInstances().isEmpty() || !configuration.virtualServers().isEmpty()) {
      return;
    }
    Set<InetAddress> vips = OtherDaemons.vips(configuration);
    bind(vips.stream().anyMatch(a -> a.getAddress().length == 4), "net.ipv4.ip_nonlocal_bind");
    bind(vips.stream().anyMatch(a -> a.getAddress().length == 16), "net.ipv6.ip_nonlocal_bind");
  }

  private void bind(boolean needed, String sysctl) {
    if (!needed) {
      return;
    }
    String value = facts.kernel().sysctl(sysctl).orElse("0");
    findings.add(
        value.equals("0")
            ? Finding.warn(
                "ip_nonlocal_bind",
                "a proxy that binds a VIP cannot start here while this machine is BACKUP",
                Permanent.sysctl(sysctl + "=1"))
            : Finding.ok(
                "ip_nonlocal_bind", "a proxy can bind a VIP that this machine does not hold yet"));
  }

  /** A rule about a VIP that is forwarded before netfilter sees it does nothing. */
  private void firewall(List<ForwardedService> services) {
    Map<InetAddress, Set<Integer>> vips = new LinkedHashMap<>();
    services.stream()
        .map(ForwardedService::key)
        .filter(s -> s.mark() == 0)
        .forEach(s -> vips.computeIfAbsent(s.address(), _ -> new HashSet<>()).add(s.port()));
    vips.forEach((vip, ports) -> {
      for (FirewallRule rule : facts.firewall()) {
        IneffectiveRule.of(rule, vip, ports)
            .or(() ->
                facts.bpf().conntrack() ? Optional.empty() : IneffectiveRule.ofCalls(rule, vip))
            .ifPresent(r ->
                findings.add(
                    Finding.warn("firewall", r.fact(), r.remedy())
                        .covering(ProblemCode.FIREWALL_BYPASSED, Addresses.text(vip))));
      }
    });
    if (!vips.isEmpty() && findings.stream().noneMatch(f -> f.subject().equals("firewall"))) {
      findings.add(Finding.ok("firewall", "no rule matches packets of a virtual server"));
    }
  }
}
