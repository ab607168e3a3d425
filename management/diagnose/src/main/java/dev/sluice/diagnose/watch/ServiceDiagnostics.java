package dev.sluice.diagnose.watch;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.diagnose.host.HostFaultWatch;
import dev.sluice.diagnose.symptom.ActiveSymptom;
import dev.sluice.diagnose.symptom.DroppedAdvert;
import dev.sluice.diagnose.symptom.FailingServerProbe;
import dev.sluice.diagnose.symptom.FormerMasterLease;
import dev.sluice.diagnose.symptom.LinkFaultProbe;
import dev.sluice.diagnose.symptom.SymptomServerFacts;
import dev.sluice.diagnose.symptom.VirtualMacProbe;
import dev.sluice.director.DirectorView;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.thread.BackgroundPoll;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.PlaneWarning;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.symptom.ServerWithoutVip;
import dev.sluice.lvs.symptom.Symptom;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpSnapshot;
import java.net.InetAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The daemon's entry point for finding out why clients are not served. It owns the detectors of
 * this package, runs them in order, and collects their problems for {@code sluice status}. The
 * detectors examine the data plane's counters, the links, the host's settings and the adverts that
 * VRRP drops.
 *
 * <p>Some findings also go to the director, which acts on them: host faults, dead tunnels, and
 * servers that send packets back in a loop or do not accept the VIP. The daemon calls {@link #tick}
 * once a second. All methods run on the core thread; blocking probes run on background threads.
 */
public final class ServiceDiagnostics {
  private final DirectorView view;
  private final Consumer<DirectorInput> director;
  private final DroppedAdvertTracker adverts = new DroppedAdvertTracker();
  private final HostFaultWatch hostFaults;
  private final ClientProblemTracker clients;
  private final SymptomDetector symptoms;
  private final PacketDropWatch drops;
  private final MissingReplyWatch replies;
  private final ConnectionOutcomeMeter traffic = new ConnectionOutcomeMeter();
  private final LiveClientNetwork clientNetwork = new LiveClientNetwork();
  private final FailedShareWatch failedShares;
  private final VirtualMacWatch virtualMacs;
  private final StrictModeWatch strictMode = new StrictModeWatch(StrictModeWatch::liveListeners);
  private final LinkProbeScheduler links;
  private final ReserveTunnelWatch tunnels;
  private ServiceTable tunnelsTable = ServiceTable.empty();
  private DirectorInput.TunnelsProbed reportedTunnels = new DirectorInput.TunnelsProbed(List.of());
  private final ConnectionTableWatch table;
  private final LocalPortShortageWatch localPorts;
  private Map<String, Symptom.AddressTaken> claims = Map.of();
  private Instant claimsProbedAt = Instant.EPOCH;

  /**
   * A probe result in which a director that is also a real server claims a VIP. It waits here until
   * {@link #evaluateClaims} gets VRRP's state.
   */
  private LinkFaultProbe.@Nullable Result undecided;

  /** The VIPs of all services; volatile because the threads that probe servers read them. */
  private volatile Set<InetAddress> vips = Set.of();

  /**
   * Creates the detectors. Nothing is checked before the first {@link #tick}.
   *
   * @param director receives the faulty servers and the host faults
   * @param freed receives a VIP that another host claimed and no longer claims
   */
  public ServiceDiagnostics(
      DirectorView view,
      Executor core,
      Consumer<JournalEvent> journal,
      Consumer<DirectorInput> director,
      Consumer<InetAddress> freed) {
    this.view = view;
    this.director = director;
    this.drops = new PacketDropWatch(view);
    this.hostFaults =
        new HostFaultWatch(
            view, service -> ClientProblemTracker.getsClients(view, service), director, journal);
    this.symptoms =
        new SymptomDetector(
            new ServerProbeScheduler(core, asked -> FailingServerProbe.probe(asked, vips)),
            this::serverFacts,
            service -> ClientProblemTracker.takenOutServers(view, service),
            traffic::contradicts,
            view::isFromKubernetes,
            drops::findExplainingVerdict,
            hostFaults::settingThatDrops,
            view::names);
    this.clients = new ClientProblemTracker(view, traffic, journal);
    this.replies = new MissingReplyWatch(view, traffic);
    this.failedShares = new FailedShareWatch(view, traffic, clientNetwork);
    this.virtualMacs =
        new VirtualMacWatch(
            BackgroundPoll.onNewThreads("sluice-vmac", 0), core, VirtualMacProbe::probe);
    this.links = new LinkProbeScheduler(core, view::ownedAddresses, this::onLinkProbe, freed);
    this.tunnels =
        new ReserveTunnelWatch(
            BackgroundPoll.onNewThreads("sluice-tunnels", 0),
            core,
            asked -> ReserveTunnelWatch.liveProbe(asked, vips));
    this.table = new ConnectionTableWatch(journal);
    this.localPorts = new LocalPortShortageWatch(journal);
  }

  /**
   * Runs all detectors; called once a second.
   *
   * @param plane the data plane, or null if nothing is forwarded
   */
  public void tick(@Nullable DataPlane plane) {
    long now = System.nanoTime();
    traffic.sample(plane, view.activeTable());
    director.accept(traffic.lastSecond());
    vips = view.virtualAddresses();
    links.tick(view.activeTable(), adverts.senders(), now);
    probeTunnels(now);
    if (plane != null) {
      hostFaults.tick(plane, now);
      table.onSample(plane.tableUse());
      if (localPorts.tickAndCheckDue()) {
        localPorts.onSample(plane.localPorts(), view.names());
      }
    }
    drops.update(plane, now);
    if (symptoms.poll(plane, view.activeTable(), now)) {
      director.accept(new DirectorInput.LoopingServers(symptoms.looping()));
    }
    List<ServerWithoutVip> withoutVip = symptoms.withoutVip();
    if (!withoutVip.isEmpty()) {
      director.accept(new DirectorInput.VipNotAccepted(withoutVip));
    }
    symptoms.restarted().forEach(clients::onRestarted);
    clients.update(symptoms.activeSymptoms(), plane, now);
    replies.update(plane);
    failedShares.update(plane, now / 1_000_000);
    failedShares.forgetExplained(clients.problems());
    clientNetwork.flush();
    virtualMacs.tick(VirtualMacWatch.targets(view.configuration(), view.instances()), now);
    strictMode.tick(view, () -> plane != null && plane.attachmentStatus().kind().equals("ipvs"));
    drops.log(() -> problems(plane));
  }

  @SuppressWarnings("ReferenceEquality") // comparing ten thousand services would take longer
  private void probeTunnels(long now) {
    // The table does not show whether a drained server passes its checks.
    if (view.activeTable() != tunnelsTable || tunnels.isDue(now)) {
      tunnelsTable = view.activeTable();
      tunnels.setTargets(ReserveTunnelWatch.targets(view));
    }
    tunnels.tick(now);
    var probed = new DirectorInput.TunnelsProbed(tunnels.dead());
    if (!probed.equals(reportedTunnels)) {
      reportedTunnels = probed;
      director.accept(probed);
    }
  }

  /**
   * Checks a new service table for host faults, and reports them to the director without waiting
   * for the next tick.
   */
  public void checkHostFaults(DataPlane plane) {
    hostFaults.onTable(plane, System.nanoTime());
  }

  /**
   * Handles the result of a link probe. Another host with the address of a VRRP instance is usually
   * a second master, so such claims are set aside in {@link #claims} for the split-brain diagnosis.
   */
  private void onLinkProbe(LinkFaultProbe.Result seen) {
    var others = new ArrayList<Symptom.AddressTaken>();
    Map<String, Symptom.AddressTaken> ofInstances = new HashMap<>();
    for (Symptom.AddressTaken taken : seen.taken()) {
      Set<String> owners = view.instancesOf(taken.vip());
      if (taken.server() || owners.isEmpty()) {
        others.add(taken.server() && isDirector(taken.host()) ? taken.byDirector() : taken);
      } else if (!view.isFloating(taken.vip())) {
        // Floating addresses are skipped, because a former master keeps them. Two masters of such
        // an address show at the provider.
        owners.forEach(owner -> ofInstances.putIfAbsent(owner, taken));
      }
    }
    claims = Map.copyOf(ofInstances);
    claimsProbedAt = Instant.now();
    var result = new LinkFaultProbe.Result(seen.routers(), seen.returning(), others);
    undecided = others.stream().anyMatch(Symptom.AddressTaken::director) ? result : null;
    if (undecided == null) {
      symptoms.linkResult(result);
    }
  }

  /** Returns whether a probe result is waiting for a call of {@link #evaluateClaims}. */
  public boolean hasUndecidedClaims() {
    return undecided != null;
  }

  /**
   * Passes the waiting probe result on to the symptom detector. Claims by a director that may just
   * have been killed are left out, because its addresses will expire.
   */
  public void evaluateClaims(VrrpSnapshot states) {
    LinkFaultProbe.Result seen = undecided;
    undecided = null;
    if (seen != null) {
      var lasting = seen.taken().stream().filter(taken -> !mayExpire(taken, states)).toList();
      symptoms.linkResult(new LinkFaultProbe.Result(seen.routers(), seen.returning(), lasting));
    }
  }

  private boolean mayExpire(Symptom.AddressTaken taken, VrrpSnapshot states) {
    Set<String> owners = view.instancesOf(taken.vip());
    return taken.director()
        && states.instances().stream()
            .anyMatch(i ->
                owners.contains(i.name()) && FormerMasterLease.mayHaveAnswered(i, claimsProbedAt));
  }

  private SymptomServerFacts serverFacts(Symptom.Scope scope) {
    return SymptomServerFacts.of(view, scope, localPorts.sourceAddresses(scope.service()));
  }

  private boolean isDirector(@Nullable InetAddress host) {
    var cluster = view.configuration().cluster();
    return host != null && cluster != null && cluster.entryOf(host, null).isPresent();
  }

  /** Handles a VRRP event, to track the routers whose adverts are dropped. */
  public void onVrrp(VrrpEvent event) {
    adverts.onVrrpEvent(event, System.nanoTime());
  }

  /** Returns whether {@link #onVrrp(VrrpSnapshot)} has to be called now. */
  public boolean needsVrrpSnapshot() {
    return adverts.tryStartPoll(System.nanoTime());
  }

  /** Checks by VRRP's counters which adverts are still dropped. */
  public void onVrrp(VrrpSnapshot states) {
    adverts.onSnapshot(states, System.nanoTime());
  }

  /**
   * Returns, by instance name, the other hosts that claim an address of a VRRP instance and are not
   * real servers.
   */
  public Map<String, Symptom.AddressTaken> claims() {
    return claims;
  }

  /** Returns, by instance name, the peer that connection sync shows to be MASTER too. */
  public Map<String, String> otherMasters() {
    return view.otherMasters();
  }

  /** Returns the time at which the probe that found the {@link #claims} ended. */
  public Instant claimsProbedAt() {
    return claimsProbedAt;
  }

  /** Returns whether a VRRP instance sends its adverts from a virtual MAC address. */
  public boolean usesVirtualMac(String instance) {
    return view.configuration().vrrpInstances().stream()
        .filter(i -> i.name().equals(instance))
        .map(i -> i.link().vmac())
        .anyMatch(vmac -> vmac != null && !vmac.ipvlan() && !vmac.transmitOnBase());
  }

  /** Returns the adverts that VRRP currently receives and drops. */
  public List<DroppedAdvert> droppedAdverts() {
    return adverts.all();
  }

  /**
   * Returns the current symptoms, which are observations that clients are not served or will not
   * be.
   */
  public List<ActiveSymptom> symptoms() {
    return symptoms.activeSymptoms();
  }

  /**
   * Returns the current problems of clients, of this host's settings and of the data plane.
   *
   * @param plane the data plane, or null if nothing is forwarded
   */
  public List<Problem> problems(@Nullable DataPlane plane) {
    List<Problem> all = new ArrayList<>(clients.problems());
    all.addAll(virtualMacs.problems());
    all.addAll(strictMode.problems());
    if (plane != null) {
      ServiceNameLookup names = view.names();
      all.addAll(replies.problems(all));
      all.addAll(hostFaults.problems());
      all.addAll(tunnels.problems(names::label));
      all.addAll(table.problems(view::hasClients));
      all.addAll(localPorts.problems(names));
      all.addAll(drops.problems(all));
      all.addAll(failedShares.problems(all));
      plane.warnings().forEach(warning -> all.add(problem(warning, names)));
    }
    return all;
  }

  private static Problem problem(PlaneWarning warning, ServiceNameLookup names) {
    Diagnosis diagnosis = warning.describe(names::label).prefixed("plane: ");
    return switch (warning.kind()) {
      case SETTING_REFUSED ->
          ProblemCode.IPVS_SETTING_REFUSED.of(
              Subject.of(Subject.Kind.SETTING, warning.key()), diagnosis);
      case STATE_NOT_STORED ->
          ProblemCode.STATE_NOT_STORED.of(Subject.of(Subject.Kind.FILE, warning.key()), diagnosis);
      case FOREIGN_ENTRIES -> ProblemCode.IPVS_FOREIGN_ENTRIES.of(Subject.DIRECTOR, diagnosis);
      case RELAY_FAILED -> ProblemCode.IPVS_SYNC_FAILED.of(Subject.DIRECTOR, diagnosis);
      case RELAY_OPEN -> ProblemCode.IPVS_SYNC_OPEN.of(Subject.DIRECTOR, diagnosis);
      case NO_CONNTRACK -> ProblemCode.CONNTRACK_UNAVAILABLE.of(Subject.DIRECTOR, diagnosis);
      case SYN_PROXY_REFUSED -> ProblemCode.SYN_PROXY_REFUSED.of(Subject.DIRECTOR, diagnosis);
      case NO_TIMESTAMPS -> ProblemCode.SYN_PROXY_NO_TIMESTAMPS.of(Subject.DIRECTOR, diagnosis);
    };
  }

  /** Returns the meter that counts the outcomes of each service's connection attempts. */
  public ConnectionOutcomeMeter traffic() {
    return traffic;
  }

  /** Returns the tracker of full NAT's local ports. */
  public LocalPortShortageWatch localPorts() {
    return localPorts;
  }
}
