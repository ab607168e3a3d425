package dev.sluice.director.election;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.config.EmptyConfiguration;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.director.address.VipOwnershipTable;
import dev.sluice.director.plane.PlaneLoader;
import dev.sluice.director.plane.PlaneState;
import dev.sluice.director.port.ClockReading;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorEffect.MoveInstances.Move;
import dev.sluice.director.port.DirectorOptions;
import dev.sluice.director.port.EffectOutbox;
import dev.sluice.director.readiness.DirectorDrain;
import dev.sluice.director.readiness.ReadinessEvaluator;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Diagnosis;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.vrrp.PlaneDependency;
import dev.sluice.vrrp.PlannedVipMove;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus;
import dev.sluice.vrrp.VrrpStatus.Instance;
import dev.sluice.vrrp.VrrpTakeoverHolds;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The director's interface to the VRRP driver. It keeps the last reported state of all instances,
 * and emits the effects that configure VRRP and BFD, hold instances back, and move them in a
 * <em>handover</em>, a planned move of VIPs to or from another director.
 *
 * <p>VRRP runs its elections on its own thread, so the director learns of a new master only
 * afterward and cannot veto it. This class therefore sends VRRP the <em>holds</em> in advance: all
 * reasons that must keep an instance from becoming MASTER, such as a service that this director
 * cannot forward. They come from {@link ReadinessEvaluator}, from {@link QuorumTracker}, and from
 * the handover rules through the setters of this class.
 *
 * <p>Each configuration and move that is sent to VRRP carries a rising revision number, which VRRP
 * returns in its status. That shows whether a status already reflects the request. The director
 * calls this class on the core thread.
 */
public final class VrrpController {
  private final DirectorOptions options;
  private final VipOwnershipTable addresses;
  private final PlaneLoader loader;
  private final PlaneState plane;
  private final ReadinessEvaluator readiness;
  private final QuorumTracker quorums;
  private final ImpairmentTracker impairments;
  private final DirectorDrain drain;
  private final EffectOutbox out;
  private Configuration configuration = EmptyConfiguration.get();
  private Map<String, PlaneDependency> planeNeeds = Map.of();
  private VrrpTakeoverHolds holds = VrrpTakeoverHolds.NONE;
  private VrrpStatus status = VrrpStatus.NONE;
  private List<DirectorSummary.Router> routers = List.of();
  private @Nullable PlannedVipMove plannedMove;
  private final FullPriorityTracker priorities = new FullPriorityTracker();
  private Set<String> preemptEnabled = Set.of();
  private Map<String, String> guardHolds = Map.of();
  private Map<String, String> stepDownHolds = Map.of();
  private Map<String, String> providerHolds = Map.of();
  private Set<InetAddress> keptAddresses = Set.of();
  private boolean storesSwitchovers = true;
  private boolean stopping;
  private final MasterTracker masters = new MasterTracker();
  private final SeniorityTracker seniority = new SeniorityTracker();
  private List<Peer> peers = List.of();

  /** The names of the instances that a connected peer also runs. */
  private Set<String> backedUp = Set.of();

  /**
   * The addresses whose gateway does not respond here, while no peer reports whether it has the
   * same fault.
   */
  private Map<InetAddress, Diagnosis> deadGateways = Map.of();

  private boolean reconfigured;
  private boolean servicesChanged;
  private boolean rolesChanged;
  private boolean bfdUpdateNeeded;

  /** The revision of the last configuration or move that was sent to VRRP. */
  private long revision;

  /** The revision of the last configuration that was sent to VRRP. */
  private long configurationRevision;

  public VrrpController(
      DirectorOptions options,
      VipOwnershipTable addresses,
      PlaneLoader loader,
      PlaneState plane,
      ReadinessEvaluator readiness,
      QuorumTracker quorums,
      ImpairmentTracker impairments,
      DirectorDrain drain,
      EffectOutbox out) {
    this.options = options;
    this.addresses = addresses;
    this.loader = loader;
    this.plane = plane;
    this.readiness = readiness;
    this.quorums = quorums;
    this.impairments = impairments;
    this.out = out;
    this.drain = drain;
  }

  public void configure(Configuration next) {
    configuration = next;
    priorities.configure(next);
    preemptEnabled =
        next.vrrpInstances().stream()
            .filter(i -> i.election().preempt())
            .map(VrrpInstance::name)
            .collect(Collectors.toSet());
    reconfigured = true;
    bfdUpdateNeeded = true;
  }

  /**
   * Notes that the services have changed, which may change the instances that need the data plane.
   */
  public void servicesChanged() {
    servicesChanged = true;
    impairments.invalidate();
  }

  /** Records the states of all instances. */
  public void on(VrrpStatus next) {
    assert next.revision() >= status.revision() && next.revision() <= revision
        : "VRRP confirms the requests in their order";
    status = next;
    if (!reconfigured && next.revision() >= configurationRevision) {
      next.instances().forEach(priorities::observe);
    }
    routers = List.copyOf(next.instances().stream().map(priorities::toRouter).toList());
    masters.update(all(), routers, peers);
    updatePeerFacts();
    impairments.invalidate();
    rolesChanged = true;
  }

  /** Records the state of all peers, to identify the masters among them. */
  public void onPeers(List<Peer> next) {
    peers = next;
    masters.update(all(), routers, peers);
    updatePeerFacts();
  }

  private void updatePeerFacts() {
    seniority.update(routers, peers);
    Map<Integer, List<DirectorSummary.Router>> remote =
        peers.stream()
            .flatMap(peer -> Stream.ofNullable(peer.summary()))
            .flatMap(summary -> summary.routers().stream())
            .collect(Collectors.groupingBy(DirectorSummary.Router::id));
    backedUp =
        IntStream.range(0, routers.size())
            .filter(i ->
                remote.getOrDefault(routers.get(i).id(), List.of()).stream()
                    .anyMatch(routers.get(i)::isSameVirtualRouter))
            .mapToObj(i -> all().get(i).name())
            .collect(Collectors.toUnmodifiableSet());
  }

  SeniorityTracker seniority() {
    return seniority;
  }

  /** Returns the tracker of the masters that the local backups follow. */
  public MasterTracker masters() {
    return masters;
  }

  /**
   * Emits the BFD sessions of a new configuration. It then ends the round of reconciliation, so
   * that the daemon starts the sessions first, and no instance starts before the state of its
   * sessions is known.
   */
  public void configureBfd() {
    if (bfdUpdateNeeded) {
      bfdUpdateNeeded = false;
      DirectorEffect sessions = bfdEffect();
      out.assumeApplied(sessions);
      out.add(sessions);
      out.endRound();
    }
  }

  private DirectorEffect bfdEffect() {
    return new DirectorEffect.RunBfd(
        BfdSessionPlanner.desiredSessions(configuration, BfdSessionPlanner.masters(status)));
  }

  /**
   * Sends changed holds and configuration to VRRP, and publishes changed roles. The holds go first,
   * so that they already apply to new instances. VRRP does not start on an interface while
   * attaching native XDP is about to reset the links.
   */
  public void reconcile(ClockReading now) {
    impairments.update(configuration, status, masters, now);
    if (!options.vrrp() || (all().isEmpty() && loader.willResetLinks())) {
      return;
    }
    holds = readiness.vrrpHolds();
    deadGateways = readiness.possiblySharedDeadGateways();
    publishHolds();
    if ((reconfigured || servicesChanged) && !(loader.willResetLinks() && addsInterface())) {
      Map<String, PlaneDependency> next =
          options.plane() == DirectorOptions.PlanePolicy.NEVER
              ? Map.of()
              : addresses.owners().planeNeeds(addresses.serviceAddresses());
      if (reconfigured || !next.equals(planeNeeds)) {
        planeNeeds = next;
        configurationRevision = ++revision;
        out.add(
            new DirectorEffect.ConfigureVrrp(
                configuration,
                planeNeeds,
                loader.mayResume(),
                drain.standbyAtStart(configuration),
                revision));
        out.endRound();
      }
      reconfigured = false;
      servicesChanged = false;
    }
    if (rolesChanged && status.revision() >= configurationRevision) {
      rolesChanged = false;
      publishRoles();
    }
  }

  /** Returns whether the configuration starts VRRP on an interface that has no instance yet. */
  private boolean addsInterface() {
    Set<String> activeInterfaces =
        all().stream().map(Instance::interfaceName).collect(Collectors.toSet());
    return configuration.vrrpInstances().stream()
        .anyMatch(
            i -> !activeInterfaces.contains(Objects.requireNonNullElse(i.interfaceName(), "")));
  }

  private void publishHolds() {
    Map<String, String> reasons = new HashMap<>(stepDownHolds);
    reasons.putAll(guardHolds);
    reasons.putAll(providerHolds);
    if (!deadGateways.isEmpty() || !impairments.isEmpty()) {
      for (Instance instance : all()) {
        faultHold(instance).ifPresent(reason -> reasons.put(instance.name(), reason.fact()));
      }
    }
    VrrpTakeoverHolds all =
        withQuorumHolds(holds)
            .withPreemptionBlockers(reasons)
            .withKeptAddresses(keptAddresses)
            .withPeers(seniority.seniority(), backedUp)
            .withMove(plannedMove);
    out.addIfChanged(new DirectorEffect.SetVrrpHolds(stopping ? all.withStopping() : all));
  }

  /**
   * Returns the dead gateway or the impairment that keeps an instance from preempting, if there is
   * one.
   *
   * <p>The master may have the same fault. The hold therefore does not overrule trackers: if a
   * failed tracker has reduced the master's priority (the master is degraded), the instance
   * preempts anyway. The hold also does not apply to the address owner (priority 255).
   */
  private Optional<Diagnosis> faultHold(Instance instance) {
    return masters.isDegraded(instance) || instance.priority() == 255
        ? Optional.empty()
        : addressesOf(instance)
            .flatMap(a -> Stream.ofNullable(deadGateways.get(a)))
            .findFirst()
            .or(() ->
                Optional.ofNullable(impairments.preemptionHold(instance.name()))
                    .map(reason ->
                        new Diagnosis(
                            reason,
                            "remove the cause that the log names; after a waiting time, the instance preempts by itself")));
  }

  private static Stream<InetAddress> addressesOf(Instance instance) {
    return Stream.concat(instance.addresses().stream(), instance.excluded().stream());
  }

  private VrrpTakeoverHolds withQuorumHolds(VrrpTakeoverHolds base) {
    if (quorums.ineligibleAddresses().isEmpty()) {
      return base;
    }
    Map<InetAddress, String> ineligible = new HashMap<>(quorums.ineligibleAddresses());
    ineligible.putAll(base.unforwardedAddresses());
    return new VrrpTakeoverHolds(
            base.plane(), base.planeEvidence(), base.connectionsWait(), ineligible)
        .withSharesConnections(base.sharesConnections());
  }

  /**
   * Returns whether an instance is a backup that would preempt its master by VRRP's own rules, if
   * no hold applied.
   */
  public boolean wouldPreempt(Instance instance) {
    return instance.state() == VrrpState.BACKUP
        && instance.masterPriority() > 0
        && instance.priority() > instance.masterPriority()
        && instance.standbySince() == null
        && preemptEnabled.contains(instance.name());
  }

  /**
   * Sets the instances that must not preempt because they would serve the clients worse than their
   * master, by name, each with the reason. The preemption guard decides that.
   */
  public void setGuardHolds(Map<String, String> reasons) {
    guardHolds = reasons;
  }

  /**
   * Sets the instances that must not preempt because they step down for a better backup. Without
   * the hold, such an instance would take its VIPs straight back. The hold lasts until the
   * successor is master and can be compared with this director.
   */
  public void setStepDownHolds(Map<String, String> reasons) {
    stepDownHolds = reasons;
  }

  /**
   * Sets the instances that must not preempt because this director cannot move their floating
   * addresses through the cloud provider's API.
   *
   * @param addresses the addresses that former masters keep in the kernel, because a provider may
   *     still deliver their traffic here
   */
  public void setProviderHolds(Map<String, String> reasons, Set<InetAddress> addresses) {
    providerHolds = reasons;
    keptAddresses = addresses;
  }

  /**
   * Stops storing switchovers. An instance that hands over because the daemon stops must not be on
   * standby after the next start.
   */
  public void freezeStoredSwitchovers() {
    storesSwitchovers = false;
  }

  /** Keeps all backups from becoming MASTER, because the daemon is about to stop. */
  public void forbidTakeovers() {
    stopping = true;
  }

  /** Returns the tracker that implements {@code track_quorum}. */
  public QuorumTracker quorums() {
    return quorums;
  }

  /**
   * Emits the effects that depend on the instances' states: the stored switchovers, the roles for
   * {@code lvs_sync_daemon}, and the BFD sessions to multicast masters.
   */
  private void publishRoles() {
    Map<String, Boolean> roles = new TreeMap<>();
    for (Instance instance : status.instances()) {
      if (instance.state() != VrrpState.INIT) {
        roles.put(instance.name(), instance.state() == VrrpState.MASTER);
      }
    }
    if (storesSwitchovers) {
      drain.onInstances(all(), isStatusCurrent());
    }
    out.addIfChanged(new DirectorEffect.PublishVrrpRoles(roles));
    if (BfdSessionPlanner.dependOnMasters(configuration)) {
      out.addIfChanged(bfdEffect());
    }
  }

  /**
   * Gives VRRP the reason for a handover before the handover happens, so that VRRP can log the
   * reason with its transitions.
   *
   * @param move the planned move, or null if no handover is in progress
   */
  public void setPlannedMove(@Nullable PlannedVipMove move) {
    if (options.vrrp() && !Objects.equals(move, plannedMove)) {
      plannedMove = move;
      publishHolds();
    }
  }

  /**
   * Asks VRRP to move instances together with their sync groups. {@link #isStatusCurrent} becomes
   * true when the reported states reflect the request.
   */
  public void move(Move move, List<String> names) {
    out.add(new DirectorEffect.MoveInstances(move, names, ++revision));
  }

  /**
   * Returns whether the reported states reflect every configuration and move that was sent to VRRP.
   */
  public boolean isStatusCurrent() {
    return status.revision() >= revision;
  }

  /** Returns how often this director has taken clients from another live master. */
  public long dualMasterCount() {
    return status.dualMasterCount();
  }

  /** Returns the last reported states of all instances. */
  public List<Instance> all() {
    return status.instances();
  }

  /** Returns all instances in the form in which they are published to the peers. */
  public List<DirectorSummary.Router> routers() {
    return impairments.isEmpty()
        ? routers
        : IntStream.range(0, routers.size())
            .mapToObj(i -> routers.get(i).with(impairments.of(all().get(i).name())))
            .toList();
  }

  /** Returns the tracker of the faults that this daemon has been unable to repair. */
  public ImpairmentTracker impairments() {
    return impairments;
  }

  /** Returns the addresses that this director cannot forward, as far as VRRP is told. */
  public Set<InetAddress> unforwardedAddresses() {
    return holds.unforwardedAddresses().keySet();
  }

  /**
   * Returns an address of the instance that this director cannot forward, or null if there is none.
   */
  public @Nullable InetAddress findUnforwardedAddress(Instance instance) {
    return addressesOf(instance)
        .filter(holds.unforwardedAddresses()::containsKey)
        .findFirst()
        .orElse(null);
  }

  /**
   * Returns problems for the instances that cannot forward, have a dead gateway, or lack a quorum
   * that a peer has. A missing data plane is not reported for each instance, because it is a
   * problem of its own.
   */
  public List<Problem> problems() {
    List<Problem> all = new ArrayList<>();
    for (Instance instance :
        (loader.isOpen() || !loader.isWanted()) && !unforwardedAddresses().isEmpty()
            ? all()
            : List.<Instance>of()) {
      InetAddress address = findUnforwardedAddress(instance);
      if (address != null) {
        String summary =
            "%s cannot forward %s, %s: %s"
                .formatted(
                    instance.name(),
                    Addresses.text(address),
                    instance.state() == VrrpState.MASTER
                        ? "and no working backup has taken over"
                        : "and so does not preempt a running master",
                    loader.isOpen() && plane.isExplainedByPlaneStatus(address)
                        ? "see the warning about the forwarding plane"
                        : holds.unforwardedAddresses().get(address));
        all.add(
            ProblemCode.CANNOT_FORWARD
                .of(subject(instance), summary, readiness.remedy(address))
                .causedBy(readiness.lacksKubernetes(address) ? Problem.LACKS_KUBERNETES : null)
                .criticalIf(instance.state() == VrrpState.MASTER));
      }
    }
    all().stream().filter(this::wouldPreempt).forEach(i -> faultProblem(i).ifPresent(all::add));
    if (quorums.hasPeerWithQuorum()) {
      all().forEach(instance -> quorumProblem(instance).ifPresent(all::add));
    }
    return all;
  }

  private Optional<Problem> faultProblem(Instance instance) {
    return faultHold(instance)
        .map(reason ->
            ProblemCode.DIRECTOR_UNFIT.of(
                subject(instance), reason.prefixed(instance.name() + " does not preempt: ")));
  }

  private static Subject subject(Instance instance) {
    return Subject.of(Subject.Kind.INSTANCE, instance.name());
  }

  private Optional<Problem> quorumProblem(Instance instance) {
    String state =
        instance.state() == VrrpState.MASTER
            ? " is still MASTER, as no backup can serve all that it serves ("
            : " does not preempt (";
    return addressesOf(instance)
        .flatMap(address -> Stream.ofNullable(quorums.confirmedLossReason(address)))
        .findFirst()
        .map(reason ->
            ProblemCode.QUORUM_BEHIND_PEER.of(
                subject(instance), instance.name() + state + reason + ", and a peer has it)"));
  }

  /** Discards the cached results, so that the next round computes them from the inputs. */
  public void recompute() {
    servicesChanged();
    rolesChanged = true;
  }
}
