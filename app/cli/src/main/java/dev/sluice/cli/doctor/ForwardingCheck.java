package dev.sluice.cli.doctor;

import dev.sluice.api.problem.ProblemCode;
import dev.sluice.config.EmptyConfiguration;
import dev.sluice.config.model.Configuration;
import dev.sluice.diagnose.host.ForwardingRemedy;
import dev.sluice.diagnose.host.HostFaultCause;
import dev.sluice.diagnose.host.HostFaultRules;
import dev.sluice.linux.Sysctl;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.lvs.PersistentFixCommands;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The check of {@code sluice doctor} for the host settings that forwarding depends on. It reports
 * the violations that {@link HostFaultRules} finds, such as IP forwarding that is off although NAT
 * needs it.
 */
final class ForwardingCheck {
  private static final String SUBJECT = "ip_forward";
  private static final int MAX_SERVICES_SHOWN = 4;

  private final HostFacts facts;
  private final List<ForwardedService> services;
  private final List<DoctorFinding> findings = new ArrayList<>();

  private ForwardingCheck(HostFacts facts, List<ForwardedService> services) {
    this.facts = facts;
    this.services = services;
  }

  static List<DoctorFinding> examine(
      HostFacts facts, List<ForwardedService> services, boolean ipvs) {
    var check = new ForwardingCheck(facts, services);
    Configuration configuration =
        Objects.requireNonNullElseGet(facts.configuration(), EmptyConfiguration::get);
    var rules = new HostFaultRules(configuration, facts.kernel(), ipvs);
    check.apply(rules, false);
    check.apply(rules, true);
    return check.findings;
  }

  /** Applies the rules to the services of one IP version. */
  private void apply(HostFaultRules rules, boolean ipv6) {
    List<ForwardedService> translated =
        services.stream().filter(s -> s.usesNat() && s.key().ipv6() == ipv6).toList();
    Map<HostFaultCause, List<ForwardedService>> faults = new LinkedHashMap<>();
    Map<String, String> suspectSettings = new LinkedHashMap<>();
    for (ForwardedService service : translated) {
      for (HostFaultRules.Violation violation : rules.check(service.key(), service.servers())) {
        faults.computeIfAbsent(violation.cause(), _ -> new ArrayList<>()).add(service);
      }
      service
          .servers()
          .forEach(s -> suspectSettings.putAll(rules.settingsThatMayDrop(service.key(), s)));
    }
    if (faults.keySet().stream().noneMatch(HostFaultCause.ForwardingOff.class::isInstance)) {
      describeGlobalSetting(ipv6, !translated.isEmpty());
    }
    faults.forEach((fault, affected) -> findings.add(failure(fault, names(affected))));
    suspectSettings.forEach((device, setting) -> findings.add(mayDrop(device, setting)));
  }

  private DoctorFinding failure(HostFaultCause fault, String affected) {
    if (fault instanceof HostFaultCause.ForwardingOff(String setting)) {
      String fact =
          "%s is 0: the answers of the servers with NAT or full NAT of %s are dropped"
              .formatted(setting, affected);
      return DoctorFinding.fail(SUBJECT, fact, remedy(setting) + missingMethodHint())
          .covering(ProblemCode.FORWARDING_OFF, setting);
    }
    return DoctorFinding.of(DoctorFinding.Level.FAIL, "local address", fault.problem(affected));
  }

  private DoctorFinding mayDrop(String device, String setting) {
    String fact = device + " has it switched off: server replies that arrive there are dropped";
    return DoctorFinding.warn(SUBJECT, fact, remedy(setting));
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
          DoctorFinding.ok(
              SUBJECT,
              "0; not needed if the servers' interfaces forward, or the servers are local"));
    } else if (needed) {
      findings.add(DoctorFinding.ok(SUBJECT, value + "; NAT needs it"));
      if (ipv6 && !facts.defaultRoutes().present()) {
        checkRouterAdvertisements();
      }
    } else if (!ipv6) {
      String use =
          services.isEmpty()
              ? "; NAT needs it to be 1, direct routing does not"
              : "; not needed for direct routing";
      findings.add(DoctorFinding.ok(SUBJECT, value + use));
    }
  }

  /**
   * Warns about interfaces that ignore IPv6 router advertisements because forwarding is on. It is
   * called if the host has no IPv6 default route.
   */
  private void checkRouterAdvertisements() {
    List<String> ignoringAdvertisements =
        facts.devices().stream()
            .map(HostFacts.Device::name)
            .filter(
                d -> !d.startsWith("sluice-")) // these hold announced addresses, and have no router
            .filter(d -> ipv6Setting(d, "accept_ra").equals("1"))
            .filter(d -> !ipv6Setting(d, "forwarding").equals("0"))
            .toList();
    List<String> withLearnedAddress =
        ignoringAdvertisements.stream().filter(this::hasLearnedAddress).toList();
    if (!ignoringAdvertisements.isEmpty()) {
      findings.add(
          DoctorFinding.warn(
              "accept_ra",
              "there is no default route for IPv6: a machine that forwards ignores router"
                  + " advertisements where accept_ra is 1, as on "
                  + String.join(
                      ", ",
                      withLearnedAddress.isEmpty() ? ignoringAdvertisements : withLearnedAddress),
              withLearnedAddress.isEmpty()
                  ? "accept_ra=2 on the device where the router is (in /etc/sysctl.d), or a static default route"
                  : PersistentFixCommands.sysctl(
                      ForwardingRemedy.acceptRaSettings(withLearnedAddress))));
    }
  }

  private String ipv6Setting(String device, String name) {
    return facts.kernel().sysctl(Sysctl.dotted("ipv6", device, name)).orElse("");
  }

  /**
   * Returns whether the device has an address from a router advertisement. Such addresses have a
   * lifetime. sluice's own addresses have one too, but are marked.
   */
  private boolean hasLearnedAddress(String device) {
    return facts.kernel().addresses().stream()
        .filter(a -> !a.ipv4() && (a.flags() & InterfaceAddress.PERMANENT) == 0 && !a.movable())
        .anyMatch(a -> facts.kernel().nameOf(a.ifindex()).equals(device));
  }

  /**
   * Returns a hint for a file in which {@code lb_kind} is missing or misspelled, so that NAT may be
   * unintended.
   */
  private String missingMethodHint() {
    HostFacts.CheckedFile subject = facts.checkedFile();
    return subject == null
        ? ""
        : subject.loaded().diagnostics().stream()
            .filter(d -> d.code().equals("no-method"))
            .findFirst()
            .map(d -> "; or 'lb_kind DR', if that is intended: " + d.message())
            .orElse("");
  }

  /** Returns the names of the first few services, followed by the number of the remaining ones. */
  private static String names(List<ForwardedService> services) {
    int more = services.size() - MAX_SERVICES_SHOWN;
    return String.join(
            ", ", services.stream().limit(MAX_SERVICES_SHOWN).map(ForwardedService::name).toList())
        + (more > 0 ? ", " + more + " more" : "");
  }
}
