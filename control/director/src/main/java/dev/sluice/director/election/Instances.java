package dev.sluice.director.election;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.config.EmptyConfiguration;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.director.address.AddressTable;
import dev.sluice.director.plane.PlaneLoader;
import dev.sluice.director.plane.PlaneState;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Effect.MoveInstances.Move;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.Options;
import dev.sluice.director.port.Outbox;
import dev.sluice.director.readiness.Readiness;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Diagnosis;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.vrrp.PlaneNeed;
import dev.sluice.vrrp.PlannedMove;
import dev.sluice.vrrp.VrrpHolds;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus;
import dev.sluice.vrrp.VrrpStatus.Instance;
import java.net.InetAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The VRRP instances. VRRP holds its elections on a thread of its own, and the director hears of
 * them late; so it says beforehand what must keep an instance from becoming MASTER.
 */
public final class Instances {
  private final Options options;
  private final AddressTable addresses;
  private final PlaneLoader loader;
  private final PlaneState plane;
  private final Readiness readiness;
  private final QuorumTracking quorums;
  private final Outbox out;
  private Configuration configuration = EmptyConfiguration.get();
  private Map<String, PlaneNeed> needs = Map.of();
  private VrrpHolds holds = VrrpHolds.NONE;
  private VrrpStatus status = VrrpStatus.NONE;
  private List<DirectorSummary.Router> routers = List.of();
  private @Nullable PlannedMove planned;
  private final FullPriorities priorities = new FullPriorities();
  private Set<String> preempting = Set.of();
  private Map<String, String> unfit = Map.of();
  private Map<String, String> givenWay = Map.of();
  private Map<String, String> immovable = Map.of();
  private Set<InetAddress> kept = Set.of();
  private boolean storesSwitchovers = true;
  private boolean stopping;
  private final Masters masters = new Masters();
  private List<Peer> peers = List.of();
  private Map<InetAddress, Diagnosis> deadGateways = Map.of();
  private boolean reconfigured;
  private boolean servicesChanged;
  private boolean rolesChanged;
  private boolean bfdDue;
  private long revision;
  private long configuredIn;

  /** Connects the parts. */
  public Instances(
      Options options,
      AddressTable addresses,
      PlaneLoader loader,
      PlaneState plane,
      Readiness readiness,
      QuorumTracking quorums,
      Outbox out) {
    this.options = options;
    this.addresses = addresses;
    this.loader = loader;
    this.plane = plane;
    this.readiness = readiness;
    this.quorums = quorums;
    this.out = out;
    out.assume(new Effect.StoreSwitchovers(Map.of()));
  }

  /** Takes the switchovers that the daemon before has stored. */
  public void on(Input.Restored restored) {
    out.assume(new Effect.StoreSwitchovers(restored.switchovers()));
  }

  /** Takes the running configuration. */
  public void configure(Configuration next) {
    configuration = next;
    priorities.configure(next);
    preempting =
        next.vrrpInstances().stream()
            .filter(i -> i.election().preempt())
            .map(VrrpInstance::name)
            .collect(Collectors.toSet());
    reconfigured = true;
    bfdDue = true;
  }

  /** Other instances may need the plane now. */
  public void servicesChanged() {
    servicesChanged = true;
  }

  /** Takes the states of all instances. */
  public void on(VrrpStatus next) {
    status = next;
    if (!reconfigured && next.revision() >= configuredIn) {
      next.instances().forEach(priorities::observe);
    }
    routers = List.copyOf(next.instances().stream().map(priorities::router).toList());
    masters.update(all(), routers, peers);
    rolesChanged = true;
  }

  /** Takes the state of all peers. */
  public void hear(List<Peer> next) {
    peers = next;
    masters.update(all(), routers, peers);
  }

  /** The masters that the backups follow. */
  public Masters masters() {
    return masters;
  }

  /** Applies the BFD sessions of a new configuration: no instance starts without their state. */
  public void configureBfd() {
    if (bfdDue) {
      bfdDue = false;
      Effect sessions = bfd();
      out.assume(sessions);
      out.add(sessions);
      out.endRound();
    }
  }

  private Effect bfd() {
    return new Effect.RunBfd(
        FailoverSessions.with(configuration, FailoverSessions.masters(status)));
  }

  /** Tells VRRP what has changed; the holds first, so that they count for new instances. */
  public void reconcile() {
    if (!options.vrrp() || (all().isEmpty() && loader.willResetLinks())) {
      return;
    }
    holds = readiness.ofVrrp();
    deadGateways = readiness.uncomparedGateways();
    publishHolds();
    if ((reconfigured || servicesChanged) && !(loader.willResetLinks() && addsInterface())) {
      Map<String, PlaneNeed> next =
          options.plane() == Options.PlanePolicy.NEVER
              ? Map.of()
              : addresses.owners().planeNeeds(addresses.virtual());
      if (reconfigured || !next.equals(needs)) {
        needs = next;
        configuredIn = ++revision;
        out.add(new Effect.ConfigureVrrp(configuration, needs, loader.mayResume(), revision));
        out.endRound();
      }
      reconfigured = false;
      servicesChanged = false;
    }
    if (rolesChanged && status.revision() >= configuredIn) {
      rolesChanged = false;
      followRoles();
    }
  }

  /** Whether the configuration starts VRRP on an interface that has no instance yet. */
  private boolean addsInterface() {
    Set<String> running = all().stream().map(Instance::interfaceName).collect(Collectors.toSet());
    return configuration.vrrpInstances().stream()
        .anyMatch(i -> !running.contains(Objects.requireNonNullElse(i.interfaceName(), "")));
  }

  private void publishHolds() {
    Map<String, String> reasons = new HashMap<>(givenWay);
    reasons.putAll(unfit);
    reasons.putAll(immovable);
    if (!deadGateways.isEmpty()) {
      for (Instance one : all()) {
        gatewayHold(one).ifPresent(why -> reasons.put(one.name(), why.fact()));
      }
    }
    VrrpHolds all = withQuorums(holds).withUnfit(reasons).keeping(kept).during(planned);
    out.set(new Effect.HoldVrrp(stopping ? all.forStop() : all));
  }

  /** The gateway may be dead at a master that cannot be asked, too, so trackers still count. */
  private Optional<Diagnosis> gatewayHold(Instance instance) {
    return masters.isLowered(instance) || instance.priority() == 255
        ? Optional.empty()
        : addressesOf(instance).flatMap(a -> Stream.ofNullable(deadGateways.get(a))).findFirst();
  }

  private static Stream<InetAddress> addressesOf(Instance instance) {
    return Stream.concat(instance.addresses().stream(), instance.excluded().stream());
  }

  private VrrpHolds withQuorums(VrrpHolds of) {
    if (quorums.bars().isEmpty()) {
      return of;
    }
    Map<InetAddress, String> barred = new HashMap<>(quorums.bars());
    barred.putAll(of.unforwarded());
    return new VrrpHolds(of.plane(), of.evidence(), of.connectionsWait(), barred)
        .sharingConnections(of.sharesConnections());
  }

  /** Whether an instance is a backup that VRRP's own rules would let displace its master. */
  public boolean wouldPreempt(Instance instance) {
    return instance.state() == VrrpState.BACKUP
        && instance.masterPriority() > 0
        && instance.priority() > instance.masterPriority()
        && instance.standsBackSince() == null
        && preempting.contains(instance.name());
  }

  /** Keeps these instances from preempting, each for a reason. */
  public void holdBack(Map<String, String> reasons) {
    unfit = reasons;
  }

  /** The same for those that give way, until the successor can be compared as their master. */
  public void holdBackAfterGivingWay(Map<String, String> reasons) {
    givenWay = reasons;
  }

  /** The same for floating addresses; former masters keep {@code addresses} in the kernel. */
  public void holdForProviders(Map<String, String> reasons, Set<InetAddress> addresses) {
    immovable = reasons;
    kept = addresses;
  }

  /** An instance that leaves because the daemon stops is not on standby after the next start. */
  public void freezeStoredSwitchovers() {
    storesSwitchovers = false;
  }

  /** The daemon is about to stop, so no backup becomes MASTER any more. */
  public void forbidTakeovers() {
    stopping = true;
  }

  /** The quorums that {@code track_quorum} follows. */
  public QuorumTracking quorums() {
    return quorums;
  }

  private void followRoles() {
    Map<String, Instant> standingBack = new TreeMap<>();
    Map<String, Boolean> roles = new TreeMap<>();
    for (Instance instance : status.instances()) {
      boolean master = instance.state() == VrrpState.MASTER;
      if (instance.standsBackSince() != null && !master) {
        standingBack.put(instance.name(), instance.standsBackSince());
      }
      if (instance.state() != VrrpState.INIT) {
        roles.put(instance.name(), master);
      }
    }
    if (storesSwitchovers) {
      out.set(new Effect.StoreSwitchovers(standingBack));
    }
    out.set(new Effect.FollowRoles(roles));
    if (FailoverSessions.followMasters(configuration)) {
      out.set(bfd());
    }
  }

  /** Tells VRRP the reason of a handover before it happens; null: none is under way. */
  public void explainMoves(@Nullable PlannedMove move) {
    if (options.vrrp() && !Objects.equals(move, planned)) {
      planned = move;
      publishHolds();
    }
  }

  /** Moves instances with their groups; {@link #isCurrent} says when their states show it. */
  public void move(Move move, List<String> names) {
    out.add(new Effect.MoveInstances(move, names, ++revision));
  }

  /** Whether the states are from after all that VRRP was told. */
  public boolean isCurrent() {
    return status.revision() >= revision;
  }

  /** How often this director has got clients from another living master. */
  public long contests() {
    return status.contests();
  }

  /** All instances. */
  public List<Instance> all() {
    return status.instances();
  }

  /** The same as other directors hear of them. */
  public List<DirectorSummary.Router> routers() {
    return routers;
  }

  /** Whether any instance has an address that this director cannot forward. */
  public boolean anyBarred() {
    return !holds.unforwarded().isEmpty();
  }

  /** An address of an instance that this director cannot forward; null: it has none. */
  public @Nullable InetAddress unforwarded(Instance instance) {
    return addressesOf(instance).filter(holds.unforwarded()::containsKey).findFirst().orElse(null);
  }

  /** The instances that cannot forward. A missing plane is a problem of its own. */
  public List<Problem> problems() {
    List<Problem> all = new ArrayList<>();
    for (Instance instance :
        (loader.isOpen() || !loader.isWanted()) && anyBarred() ? all() : List.<Instance>of()) {
      InetAddress address = unforwarded(instance);
      if (address != null) {
        String summary =
            "%s cannot forward %s, %s: %s"
                .formatted(
                    instance.name(),
                    Addresses.text(address),
                    instance.state() == VrrpState.MASTER
                        ? "and no working backup has taken over"
                        : "and so does not preempt a running master",
                    loader.isOpen() && plane.noteExplains(address)
                        ? "see the warning about the forwarding plane"
                        : holds.unforwarded().get(address));
        all.add(
            ProblemCode.CANNOT_FORWARD
                .of(subject(instance), summary, readiness.remedy(address))
                .criticalIf(instance.state() == VrrpState.MASTER));
      }
    }
    all().stream().filter(this::wouldPreempt).forEach(i -> deadGateway(i).ifPresent(all::add));
    if (quorums.isOutdone()) {
      all().forEach(instance -> shortfall(instance).ifPresent(all::add));
    }
    return all;
  }

  private Optional<Problem> deadGateway(Instance instance) {
    return gatewayHold(instance)
        .map(why ->
            ProblemCode.DIRECTOR_UNFIT.of(
                subject(instance), why.prefixed(instance.name() + " does not preempt: ")));
  }

  private static Subject subject(Instance instance) {
    return Subject.of(Subject.Kind.INSTANCE, instance.name());
  }

  private Optional<Problem> shortfall(Instance instance) {
    String state =
        instance.state() == VrrpState.MASTER
            ? " is still MASTER, as no backup can serve all that it serves ("
            : " does not preempt (";
    return addressesOf(instance)
        .flatMap(address -> Stream.ofNullable(quorums.shortfall(address)))
        .findFirst()
        .map(why ->
            ProblemCode.QUORUM_BEHIND_PEER.of(
                subject(instance), instance.name() + state + why + ", and a peer has it)"));
  }
}
