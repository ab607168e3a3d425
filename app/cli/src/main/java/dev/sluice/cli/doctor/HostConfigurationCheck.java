package dev.sluice.cli.doctor;

import dev.sluice.api.problem.ProblemCode;
import dev.sluice.cli.doctor.HostFacts.CheckedFile;
import dev.sluice.cli.doctor.HostFacts.Device;
import dev.sluice.config.Diagnostic;
import dev.sluice.config.Diagnostic.Severity;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.global.Cluster;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.diagnose.otherdaemons.ConflictingDaemonFinder;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Wording;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.lvs.PersistentFixCommands;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The check of {@code sluice doctor} for whether this host fits a configuration file. It reports
 * the file's own diagnostics, missing interfaces and source addresses of VRRP instances, VIPs on
 * lo, and {@code ip_nonlocal_bind}. {@link HostDoctor} calls it with the {@link HostFacts}.
 */
final class HostConfigurationCheck {
  /** The maximum number of the file's diagnostics that are shown. */
  private static final int MAX_DIAGNOSTICS_SHOWN = 3;

  private final HostFacts facts;
  private final CheckedFile subject;
  private final Set<Diagnostic> faultyScripts = new HashSet<>();
  private final Configuration configuration;
  private final List<DoctorFinding> findings = new ArrayList<>();

  private HostConfigurationCheck(HostFacts facts, CheckedFile subject) {
    this.facts = facts;
    this.subject = subject;
    faultyScripts.addAll(subject.loaded().scriptsNotRun());
    faultyScripts.addAll(subject.loaded().defectiveScripts());
    this.configuration = subject.loaded().configuration();
  }

  static List<DoctorFinding> examine(HostFacts facts, CheckedFile subject, boolean ipvs) {
    var check =
        new HostConfigurationCheck(
            facts, ipvs ? new CheckedFile(subject.file(), subject.loaded().forIpvs()) : subject);
    check.checkFile();
    check.checkScripts();
    check.configuration.vrrpInstances().forEach(check::checkInstance);
    check.checkVipsOnLoopback();
    check.findings.addAll(VipNetworkCheck.examine(check.configuration, facts.kernel()));
    check.checkNonlocalBind();
    return check.findings;
  }

  private void checkFile() {
    String check = "sluice check " + subject.file();
    List<Diagnostic> all =
        subject.loaded().diagnostics().stream().filter(d -> d.severity() != Severity.INFO).toList();
    List<Diagnostic> others =
        all.stream()
            .filter(d -> !isAboutScripts(d))
            .sorted(Comparator.comparing(Diagnostic::severity).reversed())
            .toList();
    if (!subject.loaded().verdict().startable()) {
      findings.add(DoctorFinding.fail("file", "the daemon would not start with this file", check));
    } else if (all.isEmpty()) {
      findings.add(DoctorFinding.ok("file", subject.file() + " is clean"));
    }
    others.stream().limit(MAX_DIAGNOSTICS_SHOWN).forEach(d -> addDiagnostic("file", d));
    int more = others.size() - MAX_DIAGNOSTICS_SHOWN;
    if (more > 0) {
      findings.add(DoctorFinding.warn("file", Wording.count(more, "more complaint"), check));
    }
  }

  /** Reports each of the parser's diagnostics about scripts. */
  private void checkScripts() {
    subject.loaded().diagnostics().stream()
        .filter(this::isAboutScripts)
        .forEach(d -> addDiagnostic("scripts", d));
  }

  private boolean isAboutScripts(Diagnostic d) {
    return d.code().equals("script-security")
        || d.code().equals(LoadResult.OWN_PROCESS)
        || d.code().equals(LoadResult.NO_INTERPRETER)
        || faultyScripts.contains(d);
  }

  private void addDiagnostic(String what, Diagnostic d) {
    findings.add(
        DoctorFinding.warn(
                what,
                (d.position() == null ? "" : d.position() + ": ")
                    + d.message()
                    + (d.consequence().isEmpty() ? "" : "; " + d.consequence()),
                d.remedy().isEmpty() ? "sluice check " + subject.file() : d.remedy())
            .covering(
                isAboutScripts(d) ? ProblemCode.SCRIPT_NOT_RUN : ProblemCode.CONFIG_IGNORED,
                String.valueOf(d.position())));
  }

  /**
   * Reports a source address that this host lacks. It often belongs to the other director, whose
   * file was copied.
   */
  private void checkSourceAddress(VrrpInstance instance) {
    boolean unicast = instance.unicast();
    InetAddress source =
        unicast ? instance.transport().unicastSource() : instance.transport().multicastSource();
    if (source != null
        && facts.kernel().addresses().stream().noneMatch(a -> a.address().equals(source))) {
      findings.add(
          DoctorFinding.fail(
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

  private void checkInstance(VrrpInstance instance) {
    checkSourceAddress(instance);
    String name = instance.interfaceName();
    if (name == null) {
      return;
    }
    for (Device device : facts.devices()) {
      if (device.name().equals(name)) {
        if (!device.up()) {
          findings.add(
              DoctorFinding.fail(
                  instance.name(),
                  "its interface " + name + " is down: the instance stays in FAULT",
                  PersistentFixCommands.network("ip link set " + name + " up")));
        }
        return;
      }
    }
    findings.add(
        DoctorFinding.fail(
            instance.name(), "there is no interface " + name, "sluice check " + subject.file()));
  }

  /**
   * Warns about a VIP on lo, which means that this host was set up as a real server of the service
   * that it is to balance.
   */
  private void checkVipsOnLoopback() {
    Set<InetAddress> vips = ConflictingDaemonFinder.vips(configuration);
    for (InterfaceAddress a : facts.kernel().addresses()) {
      if (vips.contains(a.address())
          && !isServerOf(a.address())
          && !a.address().isLoopbackAddress()
          && facts.kernel().nameOf(a.ifindex()).equals("lo")) {
        String vip = Addresses.text(a.address());
        findings.add(
            DoctorFinding.warn(
                "vip",
                vip + " is on lo: this machine is set up as a real server for it",
                "sluice realserver remove " + vip + " --persist"));
      }
    }
  }

  /**
   * Returns whether the file makes this director a direct-routing server of the VIP, in which case
   * the VIP belongs on lo.
   */
  private boolean isServerOf(InetAddress vip) {
    Cluster cluster = configuration.cluster();
    Cluster.Director self = cluster == null ? null : cluster.self();
    if (self == null) {
      return false;
    }
    ServicePlan plan =
        ServicePlan.of(configuration, /* vrrpEnabled= */ true, /* servicesEnabled= */ true);
    List<InterfaceAddress> all = facts.kernel().addresses();
    Set<InetAddress> own = new HashSet<>(Set.of(self.address()));
    for (InterfaceAddress director : all) {
      if (director.address().equals(self.address())) {
        all.stream()
            .filter(a -> a.ifindex() == director.ifindex())
            .forEach(a -> own.add(a.address()));
      }
    }
    return plan.pools().values().stream()
        .filter(pool -> pool.routesDirectlyTo(own))
        .flatMap(pool -> plan.members(pool.key()).stream())
        .anyMatch(service -> service.address().equals(vip));
  }

  /**
   * Warns if {@code ip_nonlocal_bind} is off, because a proxy on the backup then cannot bind a VIP
   * that the host does not own yet. This matters only if the file has no virtual server, so that a
   * local program must serve the VIP.
   */
  private void checkNonlocalBind() {
    if (configuration.vrrpInstances().isEmpty() || !configuration.virtualServers().isEmpty()) {
      return;
    }
    Set<InetAddress> vips = ConflictingDaemonFinder.vips(configuration);
    checkBindSysctl(
        vips.stream().anyMatch(a -> a.getAddress().length == 4), "net.ipv4.ip_nonlocal_bind");
    checkBindSysctl(
        vips.stream().anyMatch(a -> a.getAddress().length == 16), "net.ipv6.ip_nonlocal_bind");
  }

  private void checkBindSysctl(boolean needed, String sysctl) {
    if (!needed) {
      return;
    }
    String value = facts.kernel().sysctl(sysctl).orElse("0");
    findings.add(
        value.equals("0")
            ? DoctorFinding.warn(
                "ip_nonlocal_bind",
                "a proxy that binds a VIP cannot start here while this machine is BACKUP",
                PersistentFixCommands.sysctl(sysctl + "=1"))
            : DoctorFinding.ok(
                "ip_nonlocal_bind", "a proxy can bind a VIP that this machine does not hold yet"));
  }
}
