package dev.sluice.cli.doctor;

import dev.sluice.cli.doctor.Finding.Level;
import dev.sluice.cli.doctor.HostFacts.Bpf;
import dev.sluice.cli.doctor.HostFacts.Device;
import dev.sluice.config.model.Configuration;
import dev.sluice.linux.Sysctl;
import dev.sluice.lvs.Permanent;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Judges a machine that is to be a director. Pure: facts in, findings out, in a fixed order.
 * Without a configuration it is judged for the whole job; with one, for what that configuration
 * needs.
 */
public final class Doctor {
  private final HostFacts facts;
  private final List<Finding> findings = new ArrayList<>();

  private Doctor(HostFacts facts) {
    this.facts = facts;
  }

  /**
   * Collects the findings about a machine.
   *
   * @param byHand the services of a running daemon that no configuration has
   * @param plane IPVS needs no BPF, takes any device, and comes behind the firewall
   */
  static List<Finding> examine(HostFacts facts, List<ForwardedService> byHand, PlaneCheck plane) {
    boolean ipvs = plane.ipvs();
    var doctor = new Doctor(facts);
    boolean addressesOnly = byHand.isEmpty() && isClusterWithoutServices(facts.configuration());
    boolean bpf = !ipvs && !addressesOnly;
    doctor.findings.add(Finding.ok("kernel", "Linux " + facts.kernelRelease()));
    Optional.ofNullable(plane.finding()).ifPresent(doctor.findings::add);
    if (bpf) {
      doctor.bpf(plane.programs());
    }
    doctor.capabilities(bpf);
    doctor.surroundings();
    if (bpf) {
      doctor.findings.addAll(HookCheck.examine(facts, plane.interfaces()));
    }
    doctor.sysctls();
    var services = new ArrayList<>(byHand);
    Configuration configuration = facts.configuration();
    if (configuration != null) {
      services.addAll(ForwardedService.of(configuration));
    }
    if (!addressesOnly) {
      doctor.findings.addAll(ForwardingCheck.examine(facts, services, ipvs));
    }
    doctor.findings.addAll(FullNatCheck.portRange(facts.kernel(), services));
    if (facts.subject() != null) {
      doctor.findings.addAll(ConfigurationCheck.examine(facts, facts.subject(), services, ipvs));
    }
    doctor.findings.addAll(FullNatCheck.takeover(facts.kernel(), configuration));
    doctor.findings.addAll(OtherDaemonsCheck.examine(facts, ipvs));
    if (bpf) {
      doctor.findings.addAll(StackCheck.examine(facts.kernel(), configuration, services));
    }
    return List.copyOf(doctor.findings);
  }

  /**
   * Such a cluster only moves addresses. A keepalived file without services is judged for eBPF all
   * the same, because another tool often adds its services by ipvsadm.
   */
  private static boolean isClusterWithoutServices(@Nullable Configuration configuration) {
    return configuration != null && configuration.cluster() != null && !configuration.hasServices();
  }

  /** Whether something does not work. */
  public static boolean failed(List<Finding> findings) {
    return findings.stream().anyMatch(f -> f.level() == Level.FAIL);
  }

  /** Missing BPF fails a machine that is to forward, and only warns one that does VRRP alone. */
  private void bpf(@Nullable Finding programs) {
    Bpf bpf = facts.bpf();
    Level bad = forwards() ? Level.FAIL : Level.WARN;
    String instead = "; without it use --plane none";
    if (!bpf.syscall()) {
      findings.add(
          new Finding(
              bad,
              "bpf",
              "this kernel has no bpf(2)" + instead,
              "use a kernel built with CONFIG_BPF_SYSCALL"));
      return;
    }
    Optional.ofNullable(programs).ifPresent(findings::add);
    if (bpf.compiler()) {
      findings.add(Finding.ok("bpf jit", "on"));
    } else {
      findings.add(
          Finding.warn(
              "bpf jit",
              "off: programs are interpreted, several times slower",
              Permanent.sysctl("net.core.bpf_jit_enable=1")));
    }
    if (bpf.tcx()) {
      findings.add(Finding.ok("tcx", "present"));
    } else {
      findings.add(Finding.ok("tcx", "not available before Linux 6.6; sluice uses clsact instead"));
    }
    findings.add(
        bpf.typeInformation()
            ? Finding.ok("btf", "present")
            : Finding.warn(
                "btf",
                "missing: without BTF, Linux 6.1 refuses sluice's eBPF programs",
                "use a kernel built with CONFIG_DEBUG_INFO_BTF"));
    if (!bpf.fileSystem()) {
      findings.add(
          Finding.warn(
              "bpffs",
              "this kernel has no bpf file system: forwarding ends with the daemon",
              "use a kernel built with CONFIG_BPF_FS"));
    } else if (bpf.mounted() == null) {
      findings.add(Finding.ok("bpffs", "not mounted; the daemon mounts it"));
    } else {
      findings.add(Finding.ok("bpffs", "at " + bpf.mounted()));
    }
    String libbpf = facts.libbpf();
    findings.add(
        libbpf != null
            ? Finding.ok("libbpf", libbpf)
            : new Finding(bad, "libbpf", "libbpf.so.1 is not installed", "apt install libbpf1"));
  }

  private void capabilities(boolean bpf) {
    Set<String> have = facts.capabilities();
    need(have, Level.FAIL, "NET_ADMIN", "addresses, routes and programs on devices");
    need(have, Level.FAIL, "NET_RAW", "VRRP packets and gratuitous ARP");
    if (bpf && !have.contains("BPF") && !have.contains("SYS_ADMIN")) {
      need(have, forwards() ? Level.FAIL : Level.WARN, "BPF", "loading the forwarding plane");
    }
    if (bpf && !have.contains("SYS_ADMIN")) {
      need(have, Level.WARN, "SYS_ADMIN", "mounting bpffs, adopting a running forwarding plane");
    }
    if (findings.stream().noneMatch(f -> f.subject().equals("capabilities"))) {
      findings.add(Finding.ok("capabilities", "all required capabilities are present"));
    }
  }

  private void need(Set<String> have, Level level, String name, String forWhat) {
    if (!have.contains(name)) {
      findings.add(
          new Finding(
              level, "capabilities", "CAP_" + name + " is missing: " + forWhat, "run as root"));
    }
  }

  private void surroundings() {
    findings.add(
        facts.realTime()
            ? Finding.ok("real time", "SCHED_RR is permitted")
            : Finding.warn(
                "real time",
                "SCHED_RR is refused: adverts may be late when the machine is busy",
                "run as root, or 'setcap cap_sys_nice' (systemd: LimitRTPRIO=50)"));
    String clock = facts.clockDaemon();
    findings.add(
        clock != null
            ? Finding.ok("clock", "kept by " + clock)
            : Finding.warn(
                "clock",
                "no time synchronization found: timestamps in the directors' logs may differ",
                "apt install chrony"));
    findings.add(
        facts.group()
            ? Finding.ok("group", "sluice exists: its members may use the control socket")
            : Finding.warn(
                "group",
                "there is no group sluice: only root may use the control socket",
                "groupadd --system sluice"));
  }

  private void sysctls() {
    for (Device device : facts.devices()) {
      int ignore = facts.kernel().effective("arp_ignore", device.name());
      if (ignore >= 3 && ignore <= 8) {
        findings.add(
            Finding.fail(
                "arp_ignore",
                device.name()
                    + " has "
                    + ignore
                    + ": it may leave ARP requests for a VIP unanswered",
                Permanent.sysctl(
                    "net.ipv4.conf.all.arp_ignore=0 "
                        + Sysctl.dotted("ipv4", device.name(), "arp_ignore")
                        + "=0")));
      }
      if (facts.kernel().effective("rp_filter", device.name()) == 1) {
        findings.add(
            Finding.warn(
                "rp_filter",
                device.name()
                    + " is strict: packets that are not load-balanced are dropped if the return"
                    + " route uses another interface",
                Permanent.sysctl(Sysctl.dotted("ipv4", device.name(), "rp_filter") + "=2")));
      }
    }
    if (findings.stream().noneMatch(f -> f.subject().equals("arp_ignore"))) {
      findings.add(Finding.ok("arp_ignore", "ARP requests for VIPs are answered"));
    }
    if (findings.stream().noneMatch(f -> f.subject().equals("rp_filter"))) {
      findings.add(Finding.ok("rp_filter", "not strict"));
    }
  }

  /** Whether the configuration needs the machine to forward packets. */
  private boolean forwards() {
    Configuration configuration = facts.configuration();
    return configuration == null || !configuration.virtualServers().isEmpty();
  }
}
