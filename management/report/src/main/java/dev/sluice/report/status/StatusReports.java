package dev.sluice.report.status;

import dev.sluice.api.PagedList;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.api.status.ServerTrouble;
import dev.sluice.api.status.SiteReport;
import dev.sluice.api.status.SourceReport;
import dev.sluice.api.status.StatusReport;
import dev.sluice.bfd.BfdSnapshot;
import dev.sluice.diagnose.firewall.FirewallRule;
import dev.sluice.diagnose.firewall.IneffectiveRule;
import dev.sluice.diagnose.splitbrain.RivalWatch;
import dev.sluice.diagnose.splitbrain.Trouble;
import dev.sluice.diagnose.symptom.ActiveSymptom;
import dev.sluice.diagnose.watch.TableWatch;
import dev.sluice.director.announce.AnnounceReports;
import dev.sluice.director.plan.SentenceNames;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.hooks.script.LongRunningScript;
import dev.sluice.hooks.script.ScriptFaults;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.Plane;
import dev.sluice.report.source.BfdSource;
import dev.sluice.report.source.CoreTurns;
import dev.sluice.report.source.ServiceFacts;
import dev.sluice.report.source.SyncSource;
import dev.sluice.report.source.VrrpSource;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.VrrpState;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Puts the whole status together. */
public final class StatusReports {
  private final ServiceFacts services;
  private final VrrpSource vrrp;
  private final RivalWatch rivals;
  private final BfdSource bfd;
  private final SyncSource sync;
  private final List<FirewallRule> firewall;
  private final CoreTurns core;

  /** Reports on these parts of the daemon. */
  public StatusReports(
      ServiceFacts services,
      VrrpSource vrrp,
      RivalWatch rivals,
      BfdSource bfd,
      SyncSource sync,
      List<FirewallRule> firewall,
      CoreTurns core) {
    this.services = services;
    this.vrrp = vrrp;
    this.rivals = rivals;
    this.bfd = bfd;
    this.sync = sync;
    this.firewall = List.copyOf(firewall);
    this.core = core;
  }

  /**
   * The daemon at this moment; to be asked on the core thread. Its services and its warnings are
   * made while they are read, which any other thread may.
   *
   * @param name of the services to report on; empty: none; null: all
   * @param planeNote what is to be said of the plane; null: nothing
   * @param planeReason why it is of its kind; null: there is none
   * @param refusal of the newest configuration file, in a sentence; null: it is in force
   * @param fileFaults what the file in force has and nobody runs, in sentences
   * @param notifying notify scripts that have not ended for a while
   * @param otherFaults of the daemons that speak IPVS's protocol, and of HTTP
   * @param overrides what holds over the configuration file
   * @param announced null: nothing is announced to routers
   * @param sources of real servers
   * @param site null: the director has none
   * @param editedFiles of the configuration, since the last reload
   * @param kubernetes null: it serves no cluster
   */
  public StatusReport report(
      @Nullable String name,
      String version,
      long generation,
      @Nullable String configFile,
      String startedAt,
      @Nullable String planeNote,
      @Nullable String planeReason,
      @Nullable String refusal,
      List<String> fileFaults,
      List<LongRunningScript> notifying,
      List<String> otherFaults,
      List<ServiceOverride> overrides,
      @Nullable AnnounceReports announced,
      List<SourceReport> sources,
      @Nullable SiteReport site,
      List<String> editedFiles,
      @Nullable KubernetesReports kubernetes,
      List<String> flapping) {
    VrrpSnapshot snapshot = vrrp.snapshot();
    BfdSnapshot sessions = bfd.snapshot();
    var readings = new ServiceSnapshots(services, core);
    var words = new ServiceReports(CalendarTime.now());
    List<ActiveSymptom> signs = services.watch().signs();
    List<Trouble> troubles = rivals.troubles(snapshot);
    SentenceNames names = services.view().sentences();
    List<String> faults = new ArrayList<>(announced == null ? List.of() : announced.warnings());
    sources.stream()
        .filter(source -> source.fault() != null)
        .forEach(source -> faults.add("real_server " + source.source() + ": " + source.fault()));
    faults.addAll(kubernetes == null ? List.of() : kubernetes.warnings());
    faults.addAll(otherFaults);
    if (!editedFiles.isEmpty()) {
      faults.add(edited(editedFiles));
    }
    return new StatusReport(
        version,
        ProcessHandle.current().pid(),
        generation,
        configFile,
        startedAt,
        VrrpReports.instances(vrrp, snapshot, bfd.withoutFailover(sessions)),
        VrrpReports.groups(snapshot),
        VrrpReports.scripts(snapshot, vrrp.longRuns(), notifying),
        name == null ? readings.all(words::service) : readings.named(name, words::service),
        PlaneReports.of(
            services.plane(),
            planeNote,
            planeReason,
            planeFault() != null,
            services.watch().localPorts().reports()),
        BfdReports.of(sessions),
        warnings(refusal, fileFaults, faults, snapshot, sessions, readings, words, signs, troubles),
        VrrpReports.loop(snapshot),
        SymptomReports.of(troubles, signs, readings, words, names),
        BfdReports.counters(sessions.unmatched()),
        PeerReports.of(sync.snapshot(), services.view()),
        refusal,
        fileFaults,
        overrides,
        announced == null ? null : announced.report(names),
        sources,
        site,
        editedFiles,
        services.view().floating(),
        kubernetes == null ? null : kubernetes.report(),
        flapping);
  }

  private static String edited(List<String> files) {
    return files.getFirst()
        + (files.size() == 1 ? " was" : " and " + (files.size() - 1) + " more were")
        + " edited and not reloaded, so a restart would change what runs; remedy: 'sluice diff' shows the changes, 'sluice reload' applies them";
  }

  private List<String> warnings(
      @Nullable String refusal,
      List<String> fileFaults,
      List<String> otherFaults,
      VrrpSnapshot states,
      BfdSnapshot sessions,
      ServiceSnapshots readings,
      ServiceReports words,
      List<ActiveSymptom> signs,
      List<Trouble> troubles) {
    var first = new ArrayList<String>();
    String fault = planeFault();
    if (fault != null) {
      first.add("plane: " + fault);
    }
    states.instances().forEach(i -> first.addAll(warnings(i)));
    states.missing().forEach(object -> first.add(object.sentence()));
    first.addAll(services.watch().obstacles());
    services
        .view()
        .missing()
        .forEach(vip ->
            first.add(
                "virtual_server "
                    + Addresses.text(vip)
                    + ": no client can reach it, because neither a vrrp_instance nor an interface"
                    + " has that address; remedy: correct it, or add it to virtual_ipaddress"));
    if (refusal != null) {
      first.add(refusal);
    }
    first.addAll(fileFaults);
    troubles.forEach(trouble -> first.add(trouble.explanation().sentence()));
    services.watch().droppedAdverts().stream()
        .filter(advert -> troubles.stream().noneMatch(trouble -> trouble.tellsOf(advert)))
        .forEach(advert -> first.add(advert.sentence()));
    String forgetful = vrrp.memoryFault();
    if (forgetful != null) {
      first.add(forgetful);
    }
    first.addAll(ScriptFaults.of(vrrp.scriptsNotRun()));
    first.addAll(BfdReports.warnings(sessions));
    first.addAll(PeerReports.warnings(sync.snapshot(), sync.missing(), services.view()));
    first.addAll(otherFaults);
    Plane plane = services.plane();
    String full = TableWatch.warning(plane == null ? null : plane.tableUse());
    if (full != null) {
      first.add("plane: " + full);
    }
    if (plane != null) {
      plane.warnings().forEach(warning -> first.add("plane: " + warning));
    }
    services.watch().localPorts().warnings().forEach(scarce -> first.add("plane: " + scarce));
    ServicePlan plan = services.view().plan();
    return new PagedList<>(
        List.<Supplier<List<String>>>of(
            () -> new SentenceNames(plan).inAll(first),
            () -> new PagedList<>(readings.troubled(words::service), ServerTrouble::of),
            () -> sentences(signs, new SentenceNames(plan)),
            () -> firewall.isEmpty() ? List.of() : rulesInVain(readings.ports())),
        Supplier::get);
  }

  private static List<String> sentences(List<ActiveSymptom> signs, SentenceNames names) {
    return signs.stream().map(sign -> names.in(sign.explanation()).sentence()).toList();
  }

  /** Why the plane forwards less than it should; null: it does not. */
  private @Nullable String planeFault() {
    return services.plane() == null && services.view().planeFault().isEmpty()
        ? null
        : services.view().planeNote();
  }

  private static List<String> warnings(VrrpSnapshot.Instance i) {
    var warnings = new ArrayList<String>();
    if (!i.faults().isEmpty()) {
      warnings.add(i.name() + " is " + i.state() + ": " + String.join("; ", i.faults()));
    }
    Stream.concat(i.addresses().stream(), i.excluded().stream())
        .filter(a -> i.state() == VrrpState.MASTER && !a.present() && !a.failure().isEmpty())
        .map(a ->
            i.name() + " is MASTER without " + Addresses.text(a.address()) + ": " + a.failure())
        .forEach(warnings::add);
    return warnings;
  }

  /** A line for each virtual address that rules name, with the first of them. */
  private List<String> rulesInVain(Map<InetAddress, Set<Integer>> addresses) {
    var lines = new ArrayList<String>();
    addresses.forEach((address, ports) -> {
      List<IneffectiveRule> vain =
          firewall.stream().flatMap(r -> IneffectiveRule.of(r, address, ports).stream()).toList();
      if (!vain.isEmpty()) {
        int others = vain.size() - 1;
        lines.add(
            "firewall: "
                + vain.getFirst().fact()
                + (others == 0 ? "" : " (and " + others + " more, see sluice doctor)")
                + "; remedy: "
                + vain.getFirst().remedy());
      }
    });
    return lines;
  }

  static String word(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }
}
