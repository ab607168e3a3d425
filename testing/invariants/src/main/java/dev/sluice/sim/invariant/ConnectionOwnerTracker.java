package dev.sluice.sim.invariant;

import dev.sluice.director.port.DirectorInput;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.invariant.RunCoverage.CoveragePoint;
import dev.sluice.sim.plane.MemoryPlane;
import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.scenario.FaultScenario;
import dev.sluice.sim.scenario.SimulationTime;
import dev.sluice.sim.world.SimulatedClientConnection;
import dev.sluice.sim.world.SimulatedWorld;
import dev.sluice.sim.world.SimulationWatcher;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which director carries each connection, and finds the {@link Excuse} when a connection
 * breaks on a director that does not know it.
 *
 * <p>There is no excuse if that director carried the connection itself, if the connection's sync
 * record has arrived, if connection sync had enough time to copy it, or if the connection came from
 * a live director. {@link ClientInvariant} creates the tracker, and the simulation's thread calls
 * it.
 */
final class ConnectionOwnerTracker extends AbstractChecker implements SimulationWatcher {
  /** The time from an election to the last gateway that follows it. */
  private static final long GATEWAY_LAG_NANOS = 20 * SimulationTime.MILLI;

  /** A handshake is sent for 4 s after its SYN, and a scan must fall into that time. */
  private static final long HALF_OPEN = 4 * SimulationTime.SECOND - ConnectivityOracle.SCAN;

  private final HandoverCommandLog commands;
  private final MasterHistory masters;
  private final HandicapOracle handicaps;
  private final CapabilityOracle abilities;
  private final PlacementExcuses placement;
  private final SyncRecordTracker records;
  private final RunCoverage coverage;

  private final Map<Integer, Ownership> ownerships = new HashMap<>();

  /** The custody in which each connection began. */
  private final Map<Integer, Ownership> origins = new HashMap<>();

  /** When each director last read an advert of each other one, in each election. */
  private final long[][][] advertReceived;

  /** When each daemon last ended a stop, which may be long after the signal. */
  private final long[] stopped;

  /** A period in which one director received a connection's packets and knew the connection. */
  private static final class Ownership {
    final SimulatedHost owner;
    final @Nullable MemoryPlane plane;
    final long since;

    /** Whether the owner's data plane was forwarding without a daemon when the period began. */
    final boolean unattended;

    long until = SimulationTime.NEVER;

    /** The time since which the owner knew that the handshake was complete. */
    long established;

    /**
     * Whether the connection moved between directors that were aware of each other, or by a
     * command.
     */
    boolean orderly;

    /** Whether a command with {@code --force} moved the connection away. */
    boolean forced;

    /** Whether a command without {@code --force} moved the connection away. */
    boolean planned;

    Ownership(SimulatedClientConnection connection, SimulatedHost owner, long since) {
      this.owner = owner;
      this.plane = owner.plane();
      this.since = since;
      this.unattended = !owner.runs();
      this.established = connection.isHalfOpenAt(owner) ? SimulationTime.NEVER : since;
    }
  }

  ConnectionOwnerTracker(
      SimulatedWorld world,
      HandicapOracle handicaps,
      CapabilityOracle abilities,
      HandoverCommandLog commands,
      PlacementExcuses placement,
      SyncRecordTracker records,
      RunCoverage coverage) {
    super(world);
    this.commands = commands;
    this.masters = placement.masters;
    this.abilities = abilities;
    this.handicaps = handicaps;
    this.placement = placement;
    this.records = records;
    this.coverage = coverage;
    this.stopped = new long[world.hosts().size()];
    this.advertReceived =
        new long[layout.virtualAddresses().size()][world.hosts().size()][world.hosts().size()];
  }

  @Override
  public void advertReceived(SimulatedHost to, String instance, SimulatedHost from, int priority) {
    advertReceived[election(to.addresses(instance).getFirst())][to.index()][from.index()] =
        world.now();
  }

  /** An advert says nothing of the master of another instance, unless they form a sync group. */
  private int election(InetAddress address) {
    return layout.has(ClusterLayout.Option.SYNC_GROUP)
        ? 0
        : layout.virtualAddresses().indexOf(address);
  }

  @Override
  public void input(SimulatedHost host, DirectorInput input) {
    if (input instanceof DirectorInput.Stopped) {
      stopped[host.index()] = world.now();
    }
  }

  @Override
  public void forwarded(SimulatedClientConnection connection, SimulatedHost by) {
    Ownership last = ownerships.get(connection.number());
    if (last != null
        && last.owner == by
        && last.plane == by.plane()
        && last.until == SimulationTime.NEVER) {
      last.established = Math.min(last.established, world.now());
      return;
    }
    if (last != null && last.owner != by && last.orderly) {
      boolean split =
          layout.usesVrrp()
              && scenario.any(
                  last.since,
                  last.since,
                  fault -> fault.dropsAdverts(last.owner.index(), by.index()));
      coverage.recordReached(
          split ? CoveragePoint.SPLIT_HEALED_WITH_CONNECTION : CoveragePoint.CONNECTION_FOLLOWED);
    }
    var next = new Ownership(connection, by, world.now());
    ownerships.put(connection.number(), next);
    origins.putIfAbsent(connection.number(), next);
  }

  @Override
  public void moved(SimulatedClientConnection connection, @Nullable SimulatedHost from) {
    Ownership last = Objects.requireNonNull(ownerships.get(connection.number()));
    SimulatedHost to = connection.via();
    long now = world.now();
    boolean first = last.until == SimulationTime.NEVER;
    last.until = Math.min(last.until, now);
    last.forced |= commands.isForcing();
    last.planned = commands.planned() != null;
    if (to == null) {
      return;
    }
    last.orderly = (first || last.orderly) && isOrderly(connection, last.owner, to);
    if (connection.isKnownAt(to)) {
      if (!last.owner.runs()) {
        coverage.recordReached(CoveragePoint.CONNECTION_SURVIVED_FAILURE);
      }
      var next = new Ownership(connection, to, now);
      next.orderly = last.orderly;
      ownerships.put(connection.number(), next);
    }
  }

  private boolean isOrderly(
      SimulatedClientConnection connection, SimulatedHost from, SimulatedHost to) {
    long now = world.now();
    int sender = from.index();
    int receiver = to.index();
    if (!connection.isKnownAt(from) || !areInContact(from, to, now)) {
      return false;
    }
    if (!layout.usesVrrp()) {
      // Routers also move connections for reasons that no director knows in advance.
      return commands.planned() != null && isUndisturbed(now);
    }
    long apart =
        scenario.lastChange(now, fault -> ConnectivityOracle.separates(fault, sender, receiver));
    InetAddress address = connection.service().address();
    // The loser's last advert or announcement may send clients to it for a round trip.
    return advertReceived[election(address)][receiver][sender] > apart
        && world.isMaster(to, address)
        // A daemon cannot hold resets back before it has its plane.
        && abilities.hasPlane(to)
        && abilities.hasPlane(from)
        && !world.has(Kind.TRACKED_LINK, from)
        && !commands.isForcing()
        && (masters.served(from, address, now, now)
            || masters.served(from, address, now - GATEWAY_LAG_NANOS, now - GATEWAY_LAG_NANOS));
  }

  /**
   * Returns whether the winner of a one-way split has stopped holding back resets. The winner
   * receives the other master's adverts from the start of the split, so its reset hold ends {@code
   * sync_wait} after that start.
   */
  private boolean outlastedHold(SimulatedHost winner, Ownership last) {
    return scenario.any(
        last.until - ConnectivityOracle.RECONNECT,
        last.until,
        fault ->
            fault.is(Kind.ONE_WAY, winner.index())
                && fault.detail() == last.owner.index()
                && world.now() > fault.from() + windows.syncWait);
  }

  /** A daemon that stops hands nothing over, even if its next start has been asked for already. */
  private boolean areInContact(SimulatedHost sender, SimulatedHost receiver, long since) {
    return connectivity.unbroken(sender.index(), receiver.index(), since, world.now())
        && Stream.of(sender, receiver)
            .allMatch(one -> one.runs() && !one.stopping() && stopped[one.index()] < since);
  }

  private boolean isUndisturbed(long now) {
    long begin = now - windows.syncWait - scenario.checksNanos();
    return now > FaultScenario.STARTUP_WINDOW_NANOS + windows.start + windows.join
        && !scenario.any(begin, now, ConnectionOwnerTracker::movesRoutes);
  }

  /**
   * Returns whether a fault can move routes without warning the peers: a director fails, or loses
   * its servers or its contact with the peers.
   */
  private static boolean movesRoutes(Fault fault) {
    return switch (fault.kind()) {
      case POWER_CUT, KILL, STOP, FREEZE, SLOW_DIRECTOR, CABLE, ISOLATION, UPLINK -> true;
      case HOOKS_REFUSED, TABLES_REFUSED, PLANE_REFUSED, PARTITION, SYNC_FILTERED, ONE_WAY -> true;
      case SERVER_DIES, SERVER_SHUTS_DOWN, BLIND, SERVER_REMOVED, SERVICE_ADDED -> true;
      case DRAIN, DRAIN_SITE -> fault.detail() == Fault.FORCED;
      default -> ServerCommandLog.isServerCommand(fault);
    };
  }

  /** Who had a connection last, as the end of a sentence. */
  String history(SimulatedClientConnection connection) {
    Ownership last = ownerships.get(connection.number());
    return last == null
        ? ""
        : "; "
            + last.owner
            + " had it from "
            + SimulationTime.text(last.since)
            + (last.until == SimulationTime.NEVER
                ? " on"
                : " to " + SimulationTime.text(last.until));
  }

  /** Returns the excuse for a director not knowing a connection, or null if there is none. */
  @Nullable Excuse excuse(SimulatedClientConnection connection, SimulatedHost by) {
    Ownership last = Objects.requireNonNull(ownerships.get(connection.number()));
    if (mustKnow(connection, by, last)) {
      return null;
    }
    if (!shares()) {
      return Excuse.NO_SYNC;
    }
    if (last.forced) {
      return Excuse.FORCED;
    }
    long now = world.now();
    long left = Math.min(last.until, now);
    int owner = last.owner.index();
    if (hasRecord(connection, by, left) || handicaps.hasHandedOver(owner, left)) {
      return null;
    }
    boolean unrecorded = records.isMissing(connection, by);
    int origin = Objects.requireNonNull(origins.get(connection.number())).owner.index();
    Predicate<Fault> interrupts =
        fault ->
            !handicaps.isHarmless(fault)
                && (ConnectivityOracle.stopsSync(fault, owner, by.index())
                    || ConnectivityOracle.stopsSync(fault, origin, by.index()));
    Predicate<Fault> fails =
        fault -> unrecorded && interrupts.test(fault) && fault.from() > last.since;
    if (scenario.any(
        last.since,
        now,
        fails.and(f -> f.from() - connectivity.sentAfter(owner) < last.established))) {
      return Excuse.TOO_YOUNG;
    }
    if (scenario.any(last.since - ConnectivityOracle.RECONNECT, now, interrupts)
        || connectivity.awaitsPlane(by.index(), left, now)
        || connectivity.awaitsPlane(owner, left, now)) {
      return Excuse.SYNC_INTERRUPTED;
    }
    if (!layout.usesVrrp()) {
      // A director that fails in the middle of its drain ends its peers' reset hold.
      return isUndisturbed(left) && isUndisturbed(Math.min(now, left + ConnectivityOracle.SCAN))
          ? null
          : Excuse.REROUTED;
    }
    return placement.mayBeSplit(connection, by, last.since, unrecorded) ? Excuse.TWO_MASTERS : null;
  }

  /**
   * Returns whether a director should know a connection from its sync record. A record that is
   * missing without a cause counts as received. A queued record counts too, unless the daemon
   * stalls or the data plane never waits for records ({@code sloppy_tcp}).
   */
  private boolean hasRecord(SimulatedClientConnection connection, SimulatedHost by, long since) {
    return switch (records.of(connection, by)) {
      case MISSING -> false;
      case QUEUED ->
          !layout.has(ClusterLayout.Option.SLOPPY_TCP)
              && handicaps.of(by.index(), since, handicaps::stalls).isEmpty();
      case ENTERED, EXPECTED -> true;
    };
  }

  private boolean shares() {
    return layout.has(ClusterLayout.Option.CONNECTION_SYNC);
  }

  /**
   * A director that was cut off has to try its servers before it takes clients from another one.
   */
  boolean mustRecheck(SimulatedClientConnection connection, SimulatedHost by) {
    Ownership last = Objects.requireNonNull(ownerships.get(connection.number()));
    long now = world.now();
    return shares()
        && last.orderly
        && !scenario.any(
            Math.min(last.until, last.owner == by ? last.since : now),
            now,
            fault -> fault.kind().cutsOff() && fault.director() == by.index());
  }

  private boolean mustKnow(SimulatedClientConnection connection, SimulatedHost by, Ownership last) {
    long now = world.now();
    if (last.owner == by) {
      return last.plane == by.plane();
    }
    if (!shares()
        || isStuckHandshake(connection, by, last)
        || handicaps.mayHashApart(last.owner.index(), by.index(), last.since)) {
      return false;
    }
    // If the connection began on a data plane without a daemon, the next daemon there may reach
    // only one peer before it stops sending, and a master passes on only its own connections.
    Ownership origin = Objects.requireNonNull(origins.get(connection.number()));
    if (origin.unattended && origin.owner != last.owner && origin.owner != by) {
      return false;
    }
    if (last.orderly
        && (layout.usesVrrp() || isUndisturbed(now))
        && connection.isKnownAt(last.owner)
        && areInContact(last.owner, by, last.until)
        && !outlastedHold(by, last)) {
      return true;
    }
    // A director that returns announces only when it has the connections.
    if (!layout.usesVrrp()
        && scenario.any(
            last.until - ConnectivityOracle.RECONNECT,
            now,
            fault ->
                fault.kind().restarts()
                    && fault.director() == by.index()
                    && fault.until() < last.until)
        && !scenario.any(
            last.until,
            now,
            fault -> ConnectivityOracle.stopsSync(fault, last.owner.index(), by.index()))
        && origin.owner == last.owner
        && placement.tookKnowingly(
            connection,
            by,
            last.until - windows.margin,
            false,
            other -> other == last.owner.index())) {
      return true;
    }
    // Without VRRP there is no takeover, so a director passes on the connections of others only to
    // a daemon that starts. The rest has to come from where it began.
    boolean passedOn =
        layout.usesVrrp()
            || hadTime(connection, origin, by)
            || scenario.any(
                last.since, now, f -> f.kind().restarts() && f.director() == by.index());
    // The table may also change between the move and the client's next packet.
    boolean rehashed =
        handicaps.hasJustRehashed(Math.min(last.until, now)) || handicaps.hasJustRehashed(now);
    return passedOn && hadTime(connection, last, by) && (last.planned || !rehashed);
  }

  /**
   * Whether a connection was half-open for too long before it could be sent. Older handshakes are
   * left out on purpose: under a SYN flood they fill the table.
   */
  private boolean isStuckHandshake(
      SimulatedClientConnection connection, SimulatedHost by, Ownership last) {
    long limit = connection.openedAt() + HALF_OPEN;
    if (last.established != SimulationTime.NEVER || world.now() <= limit) {
      return false;
    }
    int sender = last.owner.index();
    return last.until > limit
        || scenario.any(
            limit - ConnectivityOracle.RECONNECT,
            limit,
            fault -> ConnectivityOracle.stopsSync(fault, sender, by.index()));
  }

  private boolean hadTime(
      SimulatedClientConnection connection, Ownership custody, SimulatedHost receiver) {
    InetAddress address = connection.service().address();
    // A stop that ended late has removed the connection, whichever times the scenario gives.
    long stop = stopped[custody.owner.index()];
    long end = Math.min(custody.until, stop > custody.since ? stop : world.now());
    return connectivity.hadTime(
        custody.owner.index(),
        receiver.index(),
        // Outside a handover, sync sends no half-open connection.
        Math.min(custody.established, world.now()),
        end,
        world.now(),
        at -> masters.served(custody.owner, address, at - ConnectivityOracle.SCAN, at));
  }
}
