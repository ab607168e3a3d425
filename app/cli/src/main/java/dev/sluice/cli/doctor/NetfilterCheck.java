package dev.sluice.cli.doctor;

import dev.sluice.api.problem.ProblemCode;
import dev.sluice.cli.doctor.DoctorFinding.Level;
import dev.sluice.config.EmptyConfiguration;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.forwarding.PlaneWish;
import dev.sluice.config.model.service.LvsSetting;
import dev.sluice.diagnose.firewall.AuditedService;
import dev.sluice.diagnose.firewall.FirewallAudit;
import dev.sluice.diagnose.firewall.FirewallBypass;
import dev.sluice.diagnose.firewall.FirewallBypass.Kind;
import dev.sluice.diagnose.firewall.FirewallMarkRule;
import dev.sluice.diagnose.firewall.FirewallRule;
import dev.sluice.diagnose.firewall.IneffectiveFirewallRule;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The check of {@code sluice doctor} for what the kernel's IPVS obeys and the eBPF data plane does
 * not: rules that filter, mark or masquerade clients, and the kernel's IPVS settings. With eBPF
 * these are faults. With IPVS, the findings list the lines that would lead to eBPF.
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
  private final List<FirewallRule> rules;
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
    rules = facts.firewall().rules();
    audit = new FirewallAudit(facts.firewall(), configuration, plan.rules(), facts.kernel());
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
    List<FirewallBypass> bypasses = audit.bypasses(audited);
    bypasses.stream().limit(MAX_SERVICES_SHOWN).forEach(this::reportBypass);
    if (bypasses.size() > MAX_SERVICES_SHOWN) {
      findings.add(
          DoctorFinding.warn(
              FIREWALL,
              "further services with such rules: " + (bypasses.size() - MAX_SERVICES_SHOWN),
              "fix the services above, and run 'sluice doctor' again"));
    }
    checkNatRules();
    String unreadable = facts.firewall().unreadable();
    if (unreadable != null) {
      findings.add(
          DoctorFinding.warn(
              FIREWALL,
              "sluice cannot tell whether the firewall applies to the services: " + unreadable,
              "run as root, with nftables installed"));
    }
    if (findings.isEmpty()) {
      boolean filtered = audited.stream().anyMatch(AuditedService::filtersClients);
      findings.add(
          DoctorFinding.ok(
              FIREWALL,
              "it admits all clients of every service"
                  + (filtered ? " that has no 'allow' or 'deny' of its own" : "")));
    }
    findings.addAll(masquerades());
    findings.addAll(unmatchedMarks());
    // A file that was not written for keepalived never ran with these values.
    if (configuration.cluster() == null && configuration.kubernetes() == null) {
      kernelSettings().ifPresent(findings::add);
    }
  }

  private void reportBypass(FirewallBypass bypass) {
    // While keepalived runs, the rule still protects the service, and a migration would end that.
    boolean exposes = bypass.kind() == Kind.RESTRICTED && !facts.keepalivedProcesses().isEmpty();
    findings.add(
        new DoctorFinding(
                exposes ? Level.FAIL : Level.WARN, FIREWALL, bypass.factWithEbpf(), bypass.remedy())
            .covering(ProblemCode.FIREWALL_BYPASSED, Addresses.text(bypass.vip())));
  }

  private void examineForIpvs(boolean onlyIpvs) {
    var steps = new ArrayList<DoctorFinding>();
    for (FirewallBypass bypass : audit.bypasses(audited)) {
      switch (bypass.kind()) {
        case CLOSED ->
            findings.add(
                DoctorFinding.warn(
                    FIREWALL, bypass.fact(), "accept the service's port in the saved rules"));
        case RESTRICTED, BY_INTERFACE, BY_PORT, UNKNOWN ->
            steps.add(DoctorFinding.warn(FIREWALL, bypass.fact(), bypass.replacement()));
        case REDIRECTED, SSH_BANS -> {}
      }
    }
    if (onlyIpvs || configuration.global().lvs().lvsPlane() != PlaneWish.AUTO) {
      return;
    }
    if (audit.ipvsUsesConntrack()) {
      for (FirewallAudit.Masquerade masquerade : audit.masquerades(audited)) {
        steps.add(
            DoctorFinding.warn(
                FIREWALL,
                masquerade.fact(),
                "write 'lb_kind FNAT' instead of NAT (" + FullNat.CAVEAT + ")"));
      }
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

  /** Reports redirects to a service's port, and source NAT to a VIP on a kernel that is too old. */
  private void checkNatRules() {
    Map<InetAddress, Set<Integer>> vips = new LinkedHashMap<>();
    services.stream()
        .map(ForwardedService::key)
        .filter(s -> s.mark() == 0)
        .forEach(s -> vips.computeIfAbsent(s.address(), _ -> new HashSet<>()).add(s.port()));
    vips.forEach((vip, ports) -> {
      for (FirewallRule rule : rules) {
        IneffectiveFirewallRule.ofRedirect(rule, vip, ports)
            .or(() ->
                facts.bpf().conntrack()
                    ? Optional.empty()
                    : IneffectiveFirewallRule.ofSourceNat(rule, vip))
            .ifPresent(r ->
                findings.add(
                    DoctorFinding.warn(FIREWALL, r.fact(), r.remedy())
                        .covering(ProblemCode.FIREWALL_BYPASSED, Addresses.text(vip))));
      }
    });
  }

  private List<DoctorFinding> masquerades() {
    // IPVS applies the rule only with this sysctl, so the servers then certainly rely on the rule.
    boolean relied = facts.kernel().sysctl("net.ipv4.vs.conntrack").equals(Optional.of("1"));
    return audit.masquerades(audited).stream()
        .limit(MAX_SERVICES_SHOWN)
        .map(m ->
            new DoctorFinding(
                relied ? Level.FAIL : Level.WARN,
                "masquerade",
                m.cause()
                    + " does not hide the clients of "
                    + m.service().name()
                    + " from its NAT servers: forwarded packets bypass netfilter, so servers reply"
                    + " to the client's address and must route through the master",
                "'lb_kind FNAT' instead of NAT: servers see an address of this director, as with"
                    + " the rule ("
                    + FullNat.CAVEAT
                    + "); or give each server a default route through a VIP; or set 'lvs_plane ipvs'"))
        .toList();
  }

  private List<FirewallMarkRule> markRules(ForwardedService service) {
    return rules.stream()
        .flatMap(rule -> FirewallMarkRule.of(rule).stream())
        .filter(marking -> marking.mark() == service.key().mark())
        .toList();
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
            "%s: '%s' marks packets only after the forwarding plane has seen them, so the service receives none"
                .formatted(marking.rule().location(), marking.rule().text());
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
