package dev.sluice.cli.doctor;

import dev.sluice.api.problem.ProblemCode;
import dev.sluice.cli.doctor.DoctorFinding.Level;
import dev.sluice.config.EmptyConfiguration;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.forwarding.PlaneWish;
import dev.sluice.config.model.service.LvsSetting;
import dev.sluice.diagnose.firewall.AuditedService;
import dev.sluice.diagnose.firewall.FirewallAudit;
import dev.sluice.diagnose.firewall.FirewallBypass;
import dev.sluice.diagnose.firewall.FirewallBypass.Kind;
import dev.sluice.diagnose.firewall.FirewallMarkRule;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The check of {@code sluice doctor} for what the kernel's IPVS obeys and the eBPF data plane does
 * not: rules that may drop, change or mark packets, and the kernel's IPVS settings. With eBPF these
 * are faults. With IPVS, the findings list the lines that would lead to eBPF.
 */
final class NetfilterCheck {
  private static final String FIREWALL = "firewall";
  private static final String TO_EBPF = "to eBPF";
  private static final int MAX_SERVICES_SHOWN = 20;

  private final HostFacts facts;
  private final Configuration configuration;
  private final ServicePlan plan;
  private final List<ForwardedService> services;
  private final List<AuditedService> audited;
  private final FirewallAudit audit;
  private final List<DoctorFinding> findings = new ArrayList<>();

  private NetfilterCheck(HostFacts facts, List<ForwardedService> services) {
    this.facts = facts;
    this.services = services;
    configuration = Objects.requireNonNullElseGet(facts.configuration(), EmptyConfiguration::get);
    plan = ServicePlan.of(configuration, /* vrrpEnabled= */ false, /* servicesEnabled= */ true);
    audited = new ArrayList<>(AuditedService.of(plan));
    services.stream()
        .filter(ForwardedService::byHand)
        .forEach(service -> audited.add(AuditedService.byHand(service.key(), service.servers())));
    audit =
        new FirewallAudit(facts.firewall(), configuration, plan.rules(), facts.kernel(), audited);
  }

  static List<DoctorFinding> examine(
      HostFacts facts, List<ForwardedService> services, DataPlaneCheck plane) {
    if (services.isEmpty()) {
      return List.of();
    }
    var check = new NetfilterCheck(facts, services);
    if (plane.ipvs()) {
      check.examineForIpvs(plane.onlyIpvs());
    } else {
      check.examineForEbpf();
    }
    return check.findings;
  }

  private void examineForEbpf() {
    List<FirewallBypass> bypasses =
        audit.bypasses().stream().filter(b -> b.kind() != Kind.DEFAULT_DENIAL).toList();
    bypasses.stream().limit(MAX_SERVICES_SHOWN).forEach(this::reportBypass);
    if (bypasses.size() > MAX_SERVICES_SHOWN) {
      findings.add(
          DoctorFinding.warn(
              FIREWALL,
              "further services with such rules: " + (bypasses.size() - MAX_SERVICES_SHOWN),
              "fix the services above, and run 'sluice doctor' again"));
    }
    if (!facts.bpf().conntrack()) {
      checkSourceNat();
    }
    if (findings.isEmpty() && audit.dependence().isEmpty()) {
      boolean filtered = audited.stream().anyMatch(AuditedService::filtersClients);
      findings.add(
          DoctorFinding.ok(
              FIREWALL,
              audit.bypasses().isEmpty()
                  ? "it admits all clients of every service"
                      + (filtered ? " that has no 'allow' or 'deny' of its own" : "")
                  : "it denies by default and has no rule for any service; eBPF serves their clients all the same"));
    }
    findings.addAll(unmatchedMarks());
    // A file that was not written for keepalived never ran with these values.
    if (configuration.cluster() == null && configuration.kubernetes() == null) {
      kernelSettings().ifPresent(findings::add);
    }
  }

  private void reportBypass(FirewallBypass bypass) {
    // While keepalived runs, the rule still protects the service, and a migration would end that.
    boolean exposes = bypass.kind() == Kind.RESTRICTED && !facts.keepalivedProcesses().isEmpty();
    // IPVS masquerades only with this sysctl, so the servers then certainly rely on the rule.
    boolean masquerades = bypass.kind() == Kind.MASQUERADED;
    boolean relied =
        masquerades
            && bypass.certain()
            && facts.kernel().sysctl("net.ipv4.vs.conntrack").equals(Optional.of("1"));
    findings.add(
        new DoctorFinding(
                exposes || relied ? Level.FAIL : Level.WARN,
                masquerades ? "masquerade" : FIREWALL,
                bypass.factWithEbpf(),
                bypass.remedy())
            .covering(ProblemCode.FIREWALL_BYPASSED, Addresses.text(bypass.vip())));
  }

  private void examineForIpvs(boolean onlyIpvs) {
    var steps = new ArrayList<DoctorFinding>();
    for (FirewallBypass bypass : audit.bypasses()) {
      if (bypass.kind() == Kind.CLOSED || !bypass.kind().isDependence()) {
        findings.add(DoctorFinding.warn(FIREWALL, bypass.fact(), bypass.opening()));
      } else if (audit.mattersToIpvs(bypass) && steps.size() < MAX_SERVICES_SHOWN) {
        steps.add(DoctorFinding.warn(FIREWALL, bypass.fact(), bypass.replacement()));
      }
    }
    if (onlyIpvs || configuration.global().lvs().lvsPlane() != PlaneWish.AUTO) {
      return;
    }
    for (ForwardedService service : services) {
      if (!service.reached()) {
        List<String> lines = matchLines(service);
        steps.add(
            DoctorFinding.warn(
                FIREWALL,
                "the firewall marks the packets of " + service.name(),
                "write %s into its virtual_server"
                    .formatted(
                        lines.isEmpty()
                            ? "a match line"
                            : "'" + String.join("', '", lines) + "'")));
      }
    }
    kernelSettings().ifPresent(steps::add);
    steps.forEach(s -> findings.add(DoctorFinding.ok(TO_EBPF, s.fact() + ": " + s.remedy())));
    if (!steps.isEmpty()) {
      findings.add(
          DoctorFinding.ok(
              TO_EBPF,
              "nothing needs to change; to use eBPF, make all these edits, set 'lvs_plane xdp' and restart"));
    }
  }

  /** Reports source NAT to a VIP, on a kernel that cannot tell the replies from clients. */
  private void checkSourceNat() {
    for (InetAddress vip :
        services.stream()
            .filter(s -> s.key().mark() == 0)
            .map(s -> s.key().address())
            .distinct()
            .toList()) {
      facts
          .firewall()
          .sourceNatTo(vip)
          .map(rule ->
              DoctorFinding.warn(
                  FIREWALL,
                  "%s is used for source NAT in %s; replies that arrive at the port of a service may reach the wrong server, because sluice cannot query conntrack before Linux 5.18"
                      .formatted(Addresses.text(vip), rule),
                  "use another address of this machine in that rule"))
          .ifPresent(findings::add);
    }
  }

  private List<FirewallMarkRule> markRules(ForwardedService service) {
    return FirewallMarkRule.of(facts.firewall(), service.key());
  }

  private List<String> matchLines(ForwardedService service) {
    return markRules(service).stream().flatMap(r -> r.matches().stream()).distinct().toList();
  }

  /** Reports each firewall-mark service that no {@code match} line selects, with that line. */
  private List<DoctorFinding> unmatchedMarks() {
    var found = new ArrayList<DoctorFinding>();
    for (ForwardedService service : services.stream().filter(s -> !s.reached()).toList()) {
      String subject = "fwmark " + service.key().mark();
      String where =
          service.byHand()
              ? "in the configuration, with its real_servers: virtual_server " + subject + " { "
              : "in virtual_server " + subject + ": ";
      String end = service.byHand() ? " … }" : "";
      List<FirewallMarkRule> markings = markRules(service);
      for (FirewallMarkRule marking : markings) {
        String fact =
            marking.cause()
                + " marks packets only after the forwarding plane has seen them, so the service receives none";
        List<String> lines =
            marking.matches().isEmpty()
                ? List.of("match … (this rule cannot be fully expressed as a match line)")
                : marking.matches();
        lines.forEach(line -> found.add(DoctorFinding.fail(subject, fact, where + line + end)));
      }
      if (markings.isEmpty()) {
        found.add(
            DoctorFinding.fail(
                subject,
                "no 'match' line sets this mark, so the service receives no packets",
                where + "match destination VIP protocol tcp port 80" + end));
      }
    }
    return found;
  }

  /** Returns the finding for the kernel's IPVS settings that the configuration does not set. */
  private Optional<DoctorFinding> kernelSettings() {
    Set<String> configured =
        plan.plane().settings().stream().map(LvsSetting::name).collect(Collectors.toSet());
    String lines =
        facts.ipvsSettings().stream()
            .filter(setting -> !configured.contains(setting.name()))
            .map(setting -> "'" + setting.name() + " " + setting.value() + "'")
            .collect(Collectors.joining(", "));
    return lines.isEmpty()
        ? Optional.empty()
        : Optional.of(
            DoctorFinding.warn(
                "ip_vs settings",
                "the kernel's IPVS has timeouts or settings in net.ipv4.vs that eBPF does not read",
                "write " + lines + " into lvs_settings"));
  }
}
