package dev.sluice.sim.invariant;

import dev.sluice.announce.RouteClass;
import dev.sluice.director.handover.Handover;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.scenario.ClusterLayout.Option;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.scenario.FaultScenario;
import dev.sluice.sim.scenario.SimulationTime;
import dev.sluice.sim.world.SimulatedClientConnection;
import dev.sluice.sim.world.SimulatedNetwork;
import dev.sluice.sim.world.SimulatedWorld;
import dev.sluice.sim.world.SimulationWatcher;
import dev.sluice.sync.machine.SyncTiming;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.machine.InstanceState;
import dev.sluice.vrrp.machine.VrrpAction;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the {@link Excuse} for a client whose packets reached no director, or a director that a
 * fault keeps from serving it. Typical excuses are a failover in progress, a stale ARP cache and a
 * split brain.
 *
 * <p>The class records when and from whom each director took each VIP, and which gratuitous ARPs
 * each gateway missed. A director that took clients from a capable peer although it could know of
 * its own fault has no excuse ({@link #tookKnowingly}). {@link InvariantChecker} creates one
 * instance per run, which is used only on the simulation's thread.
 */
final class PlacementExcuses extends AbstractChecker implements SimulationWatcher {
  /** The time after which a master resigns again if it has seen no backup take over. */
  private static final long RESIGN_RETRY_NANOS = 5 * SimulationTime.SECOND;

  final MasterHistory masters;
  private final HandicapOracle handicaps;
  private final HandoverCommandLog commands;
  private final CapabilityOracle abilities;
  private final DeliveryInvariant delivery;
  private final Map<DirectorVip, Arrival> arrivals = new HashMap<>();

  /**
   * For each gateway, the masters whose last gratuitous ARP the gateway has missed, or has replaced
   * by that of another master with which they had no contact.
   */
  private final List<Set<DirectorVip>> missedGarps = new ArrayList<>();

  private record DirectorVip(int director, InetAddress address) {}

  /**
   * How a director got the clients of a VIP.
   *
   * @param decided the time of the command that brought the clients, or {@code at} if there was no
   *     command
   * @param forced whether a command with {@code --force} or the provider of a floating IP forced
   *     the move
   * @param displaced the directors that served the clients, and would have continued to
   */
  private record Arrival(long at, long decided, boolean forced, List<SimulatedHost> displaced) {}

  PlacementExcuses(
      SimulatedWorld world,
      HandicapOracle handicaps,
      CapabilityOracle abilities,
      HandoverCommandLog commands,
      DeliveryInvariant delivery) {
    super(world);
    this.handicaps = handicaps;
    this.commands = commands;
    this.abilities = abilities;
    this.delivery = delivery;
    this.masters = new MasterHistory(world);
    for (int i = 0; i <= SimulatedNetwork.SERVERS; i++) {
      missedGarps.add(new HashSet<>());
    }
  }

  @Override
  public void onVrrpAction(SimulatedHost host, String instance, VrrpAction action) {
    if (action instanceof VrrpAction.StateChanged change && change.to() == VrrpState.MASTER) {
      host.addresses(instance).forEach(address -> arrive(host, address));
    }
  }

  @Override
  public void routesChanged(SimulatedHost host) {
    for (InetAddress address : host.announced().keySet()) {
      if (serves(host, address)) {
        arrive(host, address);
      }
    }
  }

  @Override
  public void gratuitousArp(SimulatedHost host, InetAddress address) {
    var seat = new DirectorVip(host.index(), address);
    for (int gateway = 0; gateway < missedGarps.size(); gateway++) {
      if (world.network().reachesGateway(gateway, host)) {
        missedGarps.get(gateway).remove(seat);
        for (SimulatedHost other : world.hosts()) {
          if (other != host
              && other.holds(address)
              && !connectivity.unbroken(
                  host.index(), other.index(), world.now(), world.now() + windows.margin)) {
            missedGarps.get(gateway).add(new DirectorVip(other.index(), address));
          }
        }
      } else {
        missedGarps.get(gateway).add(seat);
      }
    }
  }

  private void arrive(SimulatedHost host, InetAddress address) {
    long now = world.now();
    List<SimulatedHost> displaced =
        world.hosts().stream()
            .filter(other ->
                other != host
                    && serves(other, address)
                    && !scenario.any(
                        now - windows.failover,
                        now,
                        fault -> fault.dropsAdverts(other.index(), host.index())))
            .toList();
    HandoverCommandLog.IssuedCommand order = commands.planned();
    long decided =
        order != null
                && (order.isBack()
                    ? order.host == host
                    : layout.usesVrrp() && displaced.contains(order.host))
            ? order.at
            : now;
    boolean forced =
        commands.isForcing()
            || world.hosts().stream()
                .anyMatch(other ->
                    isResigning(other, address)
                        && delivery.isForcedToResign(other, abilities.hasQuorum(host, now)));
    arrivals.put(
        new DirectorVip(host.index(), address), new Arrival(now, decided, forced, displaced));
  }

  private static boolean isResigning(SimulatedHost host, InetAddress address) {
    InstanceState state = host.vrrp(address);
    return state != null && state.isResigning();
  }

  private boolean serves(SimulatedHost host, InetAddress address) {
    return world.isMaster(host, address) || host.announced().get(address) == RouteClass.UP;
  }

  boolean wasForcedOn(SimulatedHost host, InetAddress address) {
    return arrival(host, address).forced;
  }

  /** Whether a director has had an address all the time since then. */
  boolean hasServed(SimulatedHost host, InetAddress address, long since) {
    return serves(host, address) && arrival(host, address).at < since;
  }

  /**
   * Directors that begin to announce together, or replace the same failed master, learn of each
   * other too late to compare.
   */
  private boolean wasKnownToServe(int director, InetAddress address, long at) {
    long served = at - arrival(world.hosts().get(director), address).at;
    if (!layout.usesVrrp()) {
      return served > ConnectivityOracle.SCAN + windows.margin;
    }
    long since = at - windows.failover;
    return served > ConnectivityOracle.SCAN
        || !scenario.any(since, at, fault -> fault.from() > since && silences(fault));
  }

  private Arrival arrival(SimulatedHost host, InetAddress address) {
    return arrivals.getOrDefault(
        new DirectorVip(host.index(), address), new Arrival(0, 0, false, List.of()));
  }

  /**
   * Returns whether a director took a client of its own accord from a peer that could have served
   * it, although it could know that it would serve the client worse. No excuse applies then.
   *
   * @param known the time from which the director could know of its fault
   * @param alone whether the director can detect the fault without a peer's report
   * @param among selects the directors with which it has to compare itself
   */
  boolean tookKnowingly(
      SimulatedClientConnection client,
      SimulatedHost host,
      long known,
      boolean alone,
      IntPredicate among) {
    InetAddress address = client.address();
    Arrival arrival = arrival(host, address);
    int director = host.index();
    return arrival.decided > known
        && !arrival.forced
        // A daemon that has resumed since has decided nothing.
        && !scenario.any(
            arrival.at,
            world.now(),
            fault -> fault.is(Kind.KILL, director) && fault.from() > arrival.at)
        && serves(host, address)
        && !scenario.any(
            arrival.at - windows.fall,
            arrival.at,
            fault -> fault.is(Kind.FREEZE, director) || fault.is(Kind.SLOW_DIRECTOR, director))
        && arrival.displaced.stream()
            .mapToInt(SimulatedHost::index)
            .anyMatch(other ->
                among.test(other)
                    && abilities.couldServe(world.hosts().get(other), client, arrival.at)
                    && (alone
                        || (handicaps.couldRequestHealthReport(director, other, arrival.at)
                            && wasKnownToServe(other, address, arrival.at))));
  }

  /**
   * Returns the excuse for a client that still reaches a director which has to step down, or null
   * if there is none.
   *
   * @param since the time at which the director's fault began
   * @param window the time that the director needs to notice the fault and step down
   */
  @Nullable Excuse ofIncapableDirector(
      SimulatedClientConnection client, SimulatedHost at, long since, long window) {
    long now = world.now();
    InetAddress address = client.service().address();
    long arrived = layout.usesVrrp() ? arrival(at, address).at : 0;
    long due = Math.max(since, arrived) + window;
    // Without sync a master resigns at once, and then again with a backoff that doubles up to a
    // minute.
    long offered = now - window - RESIGN_RETRY_NANOS;
    long chance =
        layout.usesVrrp() && !layout.has(Option.CONNECTION_SYNC)
            ? Math.max(since, Math.max((since + offered) / 2, offered - 60 * SimulationTime.SECOND))
            : now - window;
    if (now < due
        || arrived > chance
        || (layout.usesVrrp() && (awaitsSilentBackup(at, due) || awaitsStalledBackup(at, due)))) {
      return Excuse.GIVING_WAY;
    }
    if (isStale(client.gateway(), client.service().address(), at)) {
      return Excuse.STALE_ARP;
    }
    if (missedMaster(at, address, now - window)) {
      return Excuse.TWO_MASTERS;
    }
    boolean successor =
        world.hosts().stream()
            .anyMatch(other -> other != at && couldTakeOver(other, at, client, chance));
    return successor ? null : Excuse.NO_FIT_DIRECTOR;
  }

  /**
   * A master asks the next backup before it gives way, and only a timeout shows that it is gone.
   */
  private boolean awaitsSilentBackup(SimulatedHost master, long due) {
    long since =
        world.now() - SyncTiming.SILENCE_TIMEOUT_NANOS - layout.advertNanos() - windows.margin;
    return scenario.any(
        since,
        world.now(),
        fault ->
            fault.from() > since
                && fault.from() < due
                && world.hosts().stream()
                    .anyMatch(backup ->
                        backup != master && stallsLink(fault, master.index(), backup.index())));
  }

  private static boolean stallsLink(Fault fault, int master, int backup) {
    return fault.dropsSync(master, backup)
        || fault.dropsSync(backup, master)
        || fault.is(Kind.POWER_CUT, backup)
        || fault.is(Kind.FREEZE, backup);
  }

  /** A stalled backup would win the election. Only a master with nothing to lose risks that. */
  private boolean awaitsStalledBackup(SimulatedHost master, long due) {
    long now = world.now();
    boolean mayServe = master.ipForwarding() && !world.has(Kind.HOOKS_REFUSED, master);
    return (mayServe || now < due + Handover.PEER_TIMEOUT_NANOS)
        && scenario.any(
            now - windows.stepDown,
            now,
            fault ->
                fault.kind() == Kind.SLOW_DIRECTOR
                    && fault.director() != master.index()
                    && fault.from() < due);
  }

  /** A master that gives way stays until it hears another one, which a fault may have prevented. */
  private boolean missedMaster(SimulatedHost at, InetAddress address, long since) {
    return world.hosts().stream()
        .filter(
            other -> other != at && masters.servedSince(other, address, since - RESIGN_RETRY_NANOS))
        .anyMatch(other ->
            scenario.any(
                since,
                world.now(),
                fault -> !fault.kind().cutsOff() && fault.dropsAdverts(other.index(), at.index())));
  }

  private boolean couldTakeOver(
      SimulatedHost other, SimulatedHost from, SimulatedClientConnection client, long since) {
    long now = world.now();
    if (!abilities.couldServe(other, client, since)) {
      return false;
    }
    if (layout.usesVrrp()) {
      return layout.has(Option.CONNECTION_SYNC)
          ? connectivity.isUp(from.index(), other.index(), since, now)
          : connectivity.unbroken(from.index(), other.index(), since, now);
    }
    return hasServed(other, client.address(), now - windows.margin)
        && handicaps
            .of(
                from.index(),
                since,
                fault -> handicaps.stalls(fault) && fault.kind() != Kind.TABLES_REFUSED)
            .isEmpty();
  }

  /**
   * Returns the excuse for a client that reaches no director with its VIP, or null if there is
   * none.
   */
  @Nullable Excuse ofUnreached(SimulatedClientConnection client, @Nullable SimulatedHost at) {
    long now = world.now();
    long since = now - (hasBfd() ? windows.fastFailover : windows.failover);
    // The failure of a successor restarts the window.
    if (scenario.any(since, now, fault -> fault.from() > since && silences(fault))
        && (at == null
            || scenario.any(
                since - windows.failover,
                now,
                fault ->
                    silences(fault)
                        && (fault.kind() == Kind.SPLIT || fault.director() == at.index())))) {
      return Excuse.FAILOVER;
    }
    if (at != null && isStale(client.gateway(), client.service().address(), at)) {
      return Excuse.STALE_ARP;
    }
    // Two masters each yield to the other if their adverts cross a change of priority.
    if (scenario.any(
        since,
        now,
        fault ->
            fault.kind() == Kind.FREEZE
                && fault.until() <= now
                && scenario.lastChange(now, reload -> reload.kind() == Kind.PRIORITY_RAISED)
                    > fault.from())) {
      return Excuse.TWO_MASTERS;
    }
    boolean fit =
        world.hosts().stream()
            .anyMatch(one ->
                abilities.forwards(one, layout.serviceAt(client.address()), now)
                    && world.network().reachesGateway(client.gateway(), one));
    boolean starting = now < FaultScenario.STARTUP_WINDOW_NANOS + windows.start + windows.join;
    return fit ? null : starting ? Excuse.STARTING : Excuse.NO_FIT_DIRECTOR;
  }

  /** Whether BFD had the time to come up before the only fault so far. */
  private boolean hasBfd() {
    return layout.has(Option.FAST_FAILOVER)
        && scenario.faults().stream().filter(fault -> fault.from() <= world.now()).count() == 1
        && !scenario.any(
            0,
            FaultScenario.STARTUP_WINDOW_NANOS + windows.start + 2 * windows.failover,
            _ -> true);
  }

  private boolean silences(Fault fault) {
    return switch (fault.kind()) {
      case POWER_CUT, CABLE, ISOLATION, UPLINK, SPLIT, FREEZE, TRACKED_LINK -> true;
      case KILL -> !handicaps.isHarmless(fault);
      // A stop does not wait for a slow world.
      case STOP -> !handicaps.isHarmless(fault) || windows.follow > 0;
      default -> false;
    };
  }

  /**
   * Returns whether a gateway's ARP cache may still point to a director that is not the master.
   * With sync, a master repeats its gratuitous ARP when a peer is back in contact.
   */
  private boolean isStale(int gateway, InetAddress address, SimulatedHost at) {
    long now = world.now();
    return world.hosts().stream()
        .anyMatch(master ->
            master != at
                && master.holds(address)
                && missedGarps.get(gateway).contains(new DirectorVip(master.index(), address))
                && !(layout.has(Option.CONNECTION_SYNC)
                    && connectivity.isUp(master.index(), at.index(), now, now)));
  }

  /**
   * Returns the excuse for a server's reply that does not come back through a director, or null if
   * there is none.
   */
  @Nullable Excuse ofReply(
      SimulatedClientConnection client, SimulatedHost at, SyncRecordTracker records) {
    SimulatedHost reached = client.replyDirector();
    boolean unrecorded = reached != null && reached != at && records.isMissing(client, reached);
    if (mayBeSplit(client, at, world.now(), unrecorded)) {
      return Excuse.TWO_MASTERS;
    }
    // The servers may follow a failover later than the client's gateway.
    if (windows.follow > 0 && reached != null && ofUnreached(client, reached) == Excuse.FAILOVER) {
      return Excuse.FAILOVER;
    }
    return world.hosts().stream()
            .anyMatch(back -> isStale(SimulatedNetwork.SERVERS, client.service().address(), back))
        ? Excuse.STALE_ARP
        : ofUnreached(client, at);
  }

  /**
   * Whether a fault has left a client's address on two masters since then.
   *
   * @param unrecorded whether the connection's record is missing: a plane sends it without its
   *     daemon
   */
  boolean mayBeSplit(
      SimulatedClientConnection client, SimulatedHost at, long since, boolean unrecorded) {
    long begin = since - windows.failover;
    IntPredicate wasDualMaster =
        director -> masters.overlappedOtherMaster(director, client.address(), begin);
    return scenario.any(
        begin,
        world.now(),
        fault ->
            (fault.kind() == Kind.FREEZE || fault.kind() == Kind.KILL)
                ? unrecorded && !handicaps.isHarmless(fault) && wasDualMaster.test(fault.director())
                : IntStream.range(0, layout.directors())
                    .filter(other -> other != at.index() && wasDualMaster.test(other))
                    .anyMatch(other ->
                        fault.dropsAdverts(at.index(), other)
                            || fault.dropsAdverts(other, at.index())));
  }
}
