package dev.sluice.sim.invariant;

import dev.sluice.director.handover.ShutdownHandoverRules;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.ClusterLayout.Option;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.FaultScenario;
import dev.sluice.sim.world.SimulatedWorld;
import java.util.List;
import java.util.function.Predicate;

/**
 * Derives from a scenario's faults what a director cannot do, or cannot know yet. A
 * <em>handicap</em> is a fault of one director, such as a kill, a freeze or a refused service
 * table, together with the time that the director needs to recover from it.
 *
 * <p>The invariants consult this class before they blame a director, for example for a dead server
 * that is still in its table. {@link InvariantChecker} creates one instance per run, which is used
 * only on the simulation's thread.
 */
final class HandicapOracle extends AbstractChecker {
  private static final long STOP = ShutdownHandoverRules.HANDOVER_TIMEOUT.toNanos();

  private final DeliveryInvariant delivery;

  HandicapOracle(SimulatedWorld world, DeliveryInvariant delivery) {
    super(world);
    this.delivery = delivery;
  }

  /**
   * Returns the matching faults of a director from which it may not have recovered at {@code
   * since}, or that began later.
   */
  List<Fault> of(int director, long since, Predicate<Fault> which) {
    return scenario.faults().stream()
        .filter(fault ->
            fault.director() == director && which.test(fault) && lasts(fault, since, world.now()))
        .toList();
  }

  private boolean lasts(Fault fault, long begin, long end) {
    long recovery =
        switch (fault.kind()) {
          case POWER_CUT, KILL -> windows.start;
          case STOP -> windows.start + lateness(fault);
          case FREEZE, SLOW_DIRECTOR, TRACKED_LINK -> windows.margin;
          case HOOKS_REFUSED, TABLES_REFUSED, FORWARDING_OFF -> windows.notice;
          case PLANE_REFUSED -> ConnectivityOracle.PLANE_RETRY;
          case CABLE, ISOLATION, UPLINK -> windows.rise;
          default -> -1;
        };
    return recovery >= 0 && fault.overlaps(begin - recovery, end);
  }

  /** A thread that stalls at the signal delays the stop, and with it the next start. */
  private long lateness(Fault stop) {
    long late = 0;
    for (Fault stall : scenario.faults()) {
      if (stall.is(Fault.Kind.SLOW_DIRECTOR, stop.director())
          && stall.overlaps(stop.from(), stop.from() + windows.margin)) {
        late = Math.max(late, stall.until() - stop.until());
      }
    }
    return late;
  }

  /** Whether a fault keeps a director from changing its plane's table. */
  boolean stalls(Fault fault) {
    return switch (fault.kind()) {
      case KILL, FREEZE, SLOW_DIRECTOR, TABLES_REFUSED, PLANE_REFUSED -> true;
      // The plane of a killed daemon stays during a stop that follows.
      case STOP ->
          scenario.any(
              fault.from() - windows.start,
              fault.from() + windows.margin,
              kill -> kill.is(Fault.Kind.KILL, fault.director()));
      default -> false;
    };
  }

  /**
   * Returns the time that a director may need to remove a dead server from its table. After a split
   * brain, VRRP and sync each make a check attempt start over.
   */
  long removalWindowNanos(int director) {
    long now = world.now();
    boolean split =
        scenario.any(
            now - windows.fall - ConnectivityOracle.RECONNECT,
            now,
            fault ->
                world.hosts().stream()
                    .mapToInt(SimulatedHost::index)
                    .anyMatch(peer ->
                        peer != director
                            && (fault.dropsAdverts(director, peer)
                                || fault.dropsAdverts(peer, director))));
    return windows.fall + (split ? windows.checkTimeout : 0);
  }

  /**
   * Returns the earliest time whose events may still be missing from a director's service table, if
   * an event normally takes {@code nanos} to get there. A stall of the director moves that time
   * further back.
   */
  long tableSince(int director, long nanos) {
    return tableSince(director, nanos, world.now());
  }

  private long tableSince(int director, long nanos, long now) {
    long since = now - nanos;
    for (Fault fault : scenario.faults()) {
      if (fault.director() == director
          && stalls(fault)
          && fault.from() < now
          && lasts(fault, now - nanos, now)) {
        since = Math.min(since, tableSince(director, nanos, fault.from()));
      }
    }
    return since;
  }

  /**
   * Returns whether, at the given time, a director was in the middle of a stop that had to hand its
   * clients over without loss.
   */
  boolean hasHandedOver(int director, long at) {
    return scenario.any(
        at - STOP,
        at,
        fault ->
            fault.is(Fault.Kind.STOP, director) && fault.from() > at - STOP && isHarmless(fault));
  }

  private boolean isUndisturbedStop(Fault stop) {
    return layout.has(Option.CONNECTION_SYNC)
        && stop.from()
            > FaultScenario.STARTUP_WINDOW_NANOS
                + Math.max(
                    ConnectivityOracle.RECONNECT + scenario.responseNanos(),
                    windows.start + windows.join)
        && !scenario.any(
            0,
            stop.from() + STOP + windows.margin,
            other -> !other.equals(stop) && disturbs(other, stop.from()));
  }

  /** Whether a fault may have the drain of a stop at this time refused, or make it fail. */
  private boolean disturbs(Fault fault, long stop) {
    long since = stop - windows.notice;
    return switch (fault.kind()) {
      case CLOCK_STEP, DISK_FULL, CLIENTS_LEAVE -> false;
      // Its two reloads are over in a moment.
      case RELOAD ->
          fault.from() > since
              || (fault.until() > since && fault.until() <= stop + STOP + windows.margin);
      // The way back from an order may have been refused.
      default -> fault.kind().isHandover() || fault.until() > stop - ConnectivityOracle.PLANE_RETRY;
    };
  }

  /** Whether a fault is a stop or an upgrade whose handover nothing stood in the way of. */
  boolean isHarmless(Fault fault) {
    if (fault.kind() == Fault.Kind.STOP) {
      return isUndisturbedStop(fault);
    }
    if (!fault.isUpgrade() || delivery.hasSpoiledUpgrade() || !layout.has(Option.CONNECTION_SYNC)) {
      return false;
    }
    long ordered = fault.from() - Fault.HANDOVER_NANOS;
    return ordered
            > FaultScenario.STARTUP_WINDOW_NANOS
                + ConnectivityOracle.RECONNECT
                + scenario.responseNanos()
        && !scenario.any(
            0,
            world.now() + Fault.HANDOVER_NANOS,
            other ->
                !other.equals(fault)
                    && (other.kind().isHandover()
                        || other.until() > ordered - ConnectivityOracle.PLANE_RETRY));
  }

  /**
   * Returns whether a director may have adopted the check result of a peer that sees a server
   * differently.
   */
  boolean mayBeMisled(int server) {
    long now = world.now();
    return layout.has(Option.CONNECTION_SYNC)
        && scenario.any(
            now - 2 * windows.fall,
            now,
            fault -> fault.failsChecks(server, fault.director()) && !fault.failsChecks(server, -1));
  }

  /**
   * Returns whether a director may be using the check result of a peer that alone does not reach a
   * server.
   */
  boolean followsBlindPeer(int director, int server) {
    long now = world.now();
    return scenario.any(
        now - 2 * windows.rise,
        now,
        fault ->
            fault.failsChecks(server, fault.director())
                && !fault.failsChecks(server, -1)
                && mayUsePeerCheckResults(director, fault.director()));
  }

  /**
   * Returns whether a director may be using a peer's check results, because the two have just
   * connected and the director's own checks take time.
   */
  boolean mayUsePeerCheckResults(int director, int peer) {
    long now = world.now();
    long since = tableSince(director, windows.fall);
    return peer != director
        && layout.has(Option.CONNECTION_SYNC)
        && (since < FaultScenario.STARTUP_WINDOW_NANOS + windows.start
            || scenario.any(
                since - ConnectivityOracle.RECONNECT,
                now,
                fault ->
                    fault.until() <= now && ConnectivityOracle.separates(fault, director, peer)));
  }

  /**
   * Whether a {@code maglev} table changed when sync could not send the connections that it had
   * skipped.
   */
  boolean mayHashApart(int sender, int receiver, long since) {
    long now = world.now();
    long changed = scenario.lastChange(now, fault -> changesServers(fault) || changesHealth(fault));
    return skipsConnections()
        && changed > FaultScenario.STARTUP_WINDOW_NANOS
        && scenario.any(
            since,
            now,
            fault ->
                ConnectivityOracle.stopsSync(fault, sender, receiver)
                    && !isHarmless(fault)
                    && changed > fault.from() - windows.fall);
  }

  /**
   * Returns whether a {@code maglev} table has changed so recently that the connections which sync
   * had skipped are still unsent.
   */
  boolean hasJustRehashed(long at) {
    // One director reports its table at its next tick, and the other compares the tables at its own
    // tick.
    long since = at - 2 * windows.notice - ConnectivityOracle.SCAN;
    return skipsConnections()
        && (scenario.lastChange(at, HandicapOracle::changesServers)
                > Math.max(FaultScenario.STARTUP_WINDOW_NANOS, since - scenario.responseNanos())
            || scenario.lastChange(at, HandicapOracle::changesHealth)
                > Math.max(FaultScenario.STARTUP_WINDOW_NANOS, since - windows.fall));
  }

  private boolean skipsConnections() {
    return layout.has(Option.SCHEDULE_ICMP) && layout.kind() == ClusterLayout.Kind.ANNOUNCE;
  }

  private static boolean changesServers(Fault fault) {
    return ServerCommandLog.isServerCommand(fault) || fault.kind() == Fault.Kind.SERVER_REMOVED;
  }

  private static boolean changesHealth(Fault fault) {
    return switch (fault.kind()) {
      case SERVER_DIES, SERVER_SHUTS_DOWN, BLIND -> true;
      default -> false;
    };
  }

  /** Whether one director could have asked another for its services since its last start. */
  boolean couldRequestHealthReport(int director, int other, long at) {
    return layout.has(Option.CONNECTION_SYNC)
        && !connectivity.awaitsPlane(other, at, at)
        && !scenario.any(
            at - ConnectivityOracle.RECONNECT,
            at,
            fault ->
                ConnectivityOracle.separates(fault, other, director)
                    && !(fault.director() == director && fault.kind().restarts()));
  }
}
