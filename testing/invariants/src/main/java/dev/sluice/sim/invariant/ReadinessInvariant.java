package dev.sluice.sim.invariant;

import dev.sluice.announce.RouteClass;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.plane.MemoryPlane;
import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.scenario.FaultScenario;
import dev.sluice.sim.scenario.ScenarioConfigGenerator;
import dev.sluice.sim.scenario.SimulationTime;
import dev.sluice.sim.world.SimulatedWorld;
import dev.sluice.sim.world.SimulationWatcher;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.machine.InstanceState;
import dev.sluice.vrrp.machine.VrrpAction;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Checks {@link Invariant#READINESS}: a director that preempts a live master, or begins to announce
 * a route, must be able to forward and must know which servers are up.
 *
 * <p>The class recognizes a preemption from the adverts that the new master received just before
 * its transition. It passes each preemption on to the invariants for quorum, Kubernetes, revisions
 * and shared changes. {@link InvariantChecker} creates one instance per run, which is used only on
 * the simulation's thread.
 */
final class ReadinessInvariant extends AbstractChecker implements SimulationWatcher {
  /** A director reads its plane's state once a second, and then tells VRRP. */
  private static final long NOTICE = 1_500 * SimulationTime.MILLI;

  private final HandoverCommandLog commands;
  private final QuorumInvariant quorums;
  private final ChangeInvariant changes;
  private final KubernetesInvariant kubernetes;
  private final RevisionInvariant revisions;
  private final RunCoverage coverage;
  private final Map<Listener, ReceivedAdverts> advertReceived = new HashMap<>();
  private final Set<Integer> announcing = new HashSet<>();

  private record Listener(int director, InetAddress address) {}

  /**
   * A series of adverts that a director has received without a break, from the time {@code first}
   * to the time {@code last}.
   */
  private record ReceivedAdverts(SimulatedHost master, long first, long last) {}

  ReadinessInvariant(
      SimulatedWorld world,
      HandoverCommandLog commands,
      QuorumInvariant quorums,
      ChangeInvariant changes,
      KubernetesInvariant kubernetes,
      RevisionInvariant revisions,
      RunCoverage coverage) {
    super(world);
    this.changes = changes;
    this.commands = commands;
    this.quorums = quorums;
    this.kubernetes = kubernetes;
    this.revisions = revisions;
    this.coverage = coverage;
  }

  @Override
  public void advertReceived(SimulatedHost to, String instance, SimulatedHost from, int priority) {
    var listener = new Listener(to.index(), to.addresses(instance).getFirst());
    ReceivedAdverts before = advertReceived.get(listener);
    long now = world.now();
    if (priority == 0) {
      advertReceived.remove(listener);
    } else {
      boolean goesOn = before != null && isRecent(before);
      advertReceived.put(
          listener, new ReceivedAdverts(from, before != null && goesOn ? before.first : now, now));
    }
  }

  private boolean isRecent(ReceivedAdverts advert) {
    return world.now() - advert.last < layout.advertNanos() * 3 / 2;
  }

  @Override
  public void effect(SimulatedHost host, DirectorEffect effect) {
    if (effect instanceof DirectorEffect.MoveInstances order
        && order.move() == DirectorEffect.MoveInstances.Move.STEP_DOWN) {
      coverage.recordReached(RunCoverage.CoveragePoint.GAVE_WAY);
    }
  }

  @Override
  public void onVrrpAction(SimulatedHost host, String instance, VrrpAction action) {
    if (action instanceof VrrpAction.Resumed) {
      coverage.recordReached(RunCoverage.CoveragePoint.RESUMED_AFTER_KILL);
    }
    if (action instanceof VrrpAction.StateChanged change && change.to() == VrrpState.MASTER) {
      InetAddress address = host.addresses(instance).getFirst();
      ReceivedAdverts last = advertReceived.get(new Listener(host.index(), address));
      if (last != null && isRecent(last) && lives(last, host, address)) {
        coverage.recordReached(RunCoverage.CoveragePoint.PREEMPTION);
        quorums.onPreemption(host, last.master);
        kubernetes.onPreemption(host, last.master);
        revisions.onTakingClients(host, last.master);
        validatePreemption(host, address, last);
      }
    }
  }

  private boolean lives(ReceivedAdverts last, SimulatedHost to, InetAddress address) {
    InstanceState state = last.master.vrrp(address);
    int master = last.master.index();
    return state != null
        && state.kind() == VrrpState.MASTER
        && !state.isResigning()
        && !scenario.any(
            world.now() - 2 * layout.advertNanos(),
            world.now(),
            fault ->
                fault.dropsAdverts(master, to.index())
                    || fault.is(Kind.FREEZE, master)
                    || fault.is(Kind.FREEZE, to.index())
                    || (fault.kind().restarts() && fault.director() == master));
  }

  private void validatePreemption(SimulatedHost host, InetAddress address, ReceivedAdverts last) {
    String description = host + " takes " + Addresses.text(address) + " from " + last.master;
    requireForwarding(host, address, description);
    boolean waited =
        world.now() - last.first >= ScenarioConfigGenerator.SYNC_WAIT - SimulationTime.SECOND;
    if (!layout.has(ClusterLayout.Option.CONNECTION_SYNC) || waited || isStalled(host)) {
      return;
    }
    // HandoverInvariant checks a command by the connections that it moves.
    if (commands.planned() != null || commands.isForcing()) {
      return;
    }
    changes.requireCaughtUp(host, last.master, description);
    if (layout.has(ClusterLayout.Option.HA_SUSPEND)) {
      return; // the checks begin with the takeover
    }
    MemoryPlane plane = host.plane();
    ServiceTable.Service service = plane == null ? null : plane.service(layout.serviceAt(address));
    List<InetAddress> servers = layout.servers();
    // Until its own check has ended, the director uses the master's result.
    List<InetAddress> due =
        IntStream.range(0, servers.size())
            .filter(i -> !mayBeDown(i, host) && !mayBeDown(i, last.master) && !isDrained(i, host))
            .mapToObj(servers::get)
            .toList();
    if (service == null || (due.size() < 2 && layout.has(ClusterLayout.Option.QUORUM_OF_TWO))) {
      return;
    }
    for (InetAddress server : due) {
      if (service.reals().stream()
          .noneMatch(real -> real.weight() > 0 && real.key().address().equals(server))) {
        throw new Violation(
            Invariant.READINESS,
            description
                + ", and still takes "
                + Addresses.text(server)
                + " for dead, which answers");
      }
    }
  }

  private boolean mayBeDown(int server, SimulatedHost host) {
    int director = host.index();
    return scenario.any(
        scenario.uncheckedSince(director, world.now()),
        world.now(),
        fault ->
            fault.makesUnreachable(server, director)
                || (fault.kind() == Kind.SERVER_SHUTS_DOWN && fault.detail() == server)
                || fault.is(Kind.SERVER_REMOVED, director)
                || fault.is(Kind.TABLES_REFUSED, director)
                // Unlike a cable, a port that is blocked for a moment goes unnoticed.
                || fault.is(Kind.ISOLATION, director));
  }

  /** VRRP acts on what the director told it last, which may be long ago. */
  private boolean isStalled(SimulatedHost host) {
    return scenario.any(
        world.now() - NOTICE,
        world.now(),
        fault -> fault.is(Kind.SLOW_DIRECTOR, host.index()) || fault.is(Kind.FREEZE, host.index()));
  }

  private void requireForwarding(SimulatedHost host, InetAddress address, String description) {
    long now = world.now();
    int director = host.index();
    coverage.recordApplied(Invariant.READINESS);
    boolean justNow =
        scenario.any(
            now,
            now,
            fault -> fault.is(Kind.HOOKS_REFUSED, director) && fault.from() > now - NOTICE);
    if (!world.forwards(host, layout.serviceAt(address)) && !justNow && !isStalled(host)) {
      throw new Violation(Invariant.READINESS, description + ", although it cannot forward");
    }
  }

  @Override
  public void routesChanged(SimulatedHost host) {
    InetAddress address = layout.virtualAddresses().getFirst();
    RouteClass route = host.announced().get(address);
    if (route == null) {
      announcing.remove(host.index());
    } else if (announcing.add(host.index()) && route.wantsClients() && !isStalled(host)) {
      String description = host + " begins to announce " + Addresses.text(address);
      requireForwarding(host, address, description);
      requireServer(host, description);
    }
  }

  /** A server must have answered this daemon, and not longer ago than the checks take. */
  private void requireServer(SimulatedHost host, String description) {
    long now = world.now();
    int director = host.index();
    long started =
        scenario.lastChange(now, fault -> fault.kind().restarts() && fault.director() == director);
    long begin =
        Math.max(
            started == FaultScenario.STARTUP_WINDOW_NANOS ? 0 : started,
            scenario.uncheckedSince(director, now));
    if (scenario.throughout(
        begin,
        now,
        fault ->
            (fault.is(Kind.BLIND, director) && fault.detail() == Fault.ALL_SERVERS)
                || (fault.kind().cutsOff() && fault.director() == director))) {
      throw new Violation(
          Invariant.READINESS, description + ", although none of its servers answers");
    }
  }

  /**
   * An undrain waits for a check, which may be repeated, and reaches a director late if that was
   * away.
   */
  private boolean isDrained(int server, SimulatedHost host) {
    long since =
        Objects.requireNonNull(host.view()).overrides().isEmpty()
            ? world.now() - SimulationTime.SECOND - 2 * scenario.responseNanos()
            : 0;
    return scenario.any(
        since,
        world.now(),
        fault -> ServerCommandLog.isServerCommand(fault) && fault.detail() == server);
  }
}
