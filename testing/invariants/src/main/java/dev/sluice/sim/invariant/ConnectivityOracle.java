package dev.sluice.sim.invariant;

import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.scenario.FaultScenario;
import dev.sluice.sim.scenario.SimulationTime;
import java.util.function.LongPredicate;

/**
 * Derives from a scenario's faults when connection sync and VRRP adverts could pass between two
 * directors. The invariants use it to decide whether a director should have known a peer's
 * connection or command. It has no mutable state, and identifies directors by their index.
 */
final class ConnectivityOracle {
  /**
   * The time that connection sync needs to reconnect: the timeout of a silent link or of a connect,
   * plus the maximum backoff.
   */
  static final long RECONNECT = 6_500 * SimulationTime.MILLI;

  /** A connection of this age has been sent; docs/how-to/connection-sync.md#limits promises it. */
  static final long SCAN = 500 * SimulationTime.MILLI;

  /** A plane that could not be loaded is tried again after this time, and then takes seconds. */
  static final long PLANE_RETRY = 19 * SimulationTime.SECOND;

  private final FaultScenario scenario;

  ConnectivityOracle(FaultScenario scenario) {
    this.scenario = scenario;
  }

  /** Returns the age at which a connection has been sent. IPVS reports it up to 3 s late. */
  long sentAfter(int sender) {
    return SCAN + (scenario.layout().usesIpvs(sender) ? 3 * SimulationTime.SECOND : 0);
  }

  /** Returns whether a fault keeps the sender's connections from reaching the receiver. */
  static boolean stopsSync(Fault fault, int sender, int receiver) {
    if (fault.dropsSync(sender, receiver) || fault.dropsSync(receiver, sender)) {
      return true;
    }
    return switch (fault.kind()) {
      case POWER_CUT, KILL, STOP, FREEZE, SLOW_DIRECTOR, PLANE_REFUSED, TABLES_REFUSED ->
          fault.director() == sender || fault.director() == receiver;
      default -> false;
    };
  }

  /** Returns whether a fault interrupts connection sync or VRRP adverts between two directors. */
  static boolean separates(Fault fault, int sender, int receiver) {
    return stopsSync(fault, sender, receiver)
        || fault.dropsAdverts(sender, receiver)
        || fault.dropsAdverts(receiver, sender);
  }

  /** Whether nothing stood between two directors in this time. */
  boolean unbroken(int sender, int receiver, long begin, long end) {
    return !scenario.any(begin, end, fault -> separates(fault, sender, receiver))
        && !awaitsPlane(sender, begin, end)
        && !awaitsPlane(receiver, begin, end);
  }

  /**
   * Returns whether nothing separated two directors in this period, and connection sync had enough
   * time to connect before the period began.
   */
  boolean isUp(int sender, int receiver, long begin, long end) {
    return begin - RECONNECT >= FaultScenario.STARTUP_WINDOW_NANOS
        && unbroken(sender, receiver, begin - RECONNECT, end);
  }

  boolean awaitsPlane(int director, long begin, long end) {
    return scenario.any(begin - PLANE_RETRY, end, fault -> fault.is(Kind.PLANE_REFUSED, director));
  }

  /**
   * Returns whether connection sync had enough time to copy a connection, which the sender carried
   * from {@code begin} to {@code end}, into a data plane that the receiver still has at {@code
   * now}.
   *
   * @param served tests whether the sender was responsible for the connection during one table scan
   *     before the given time
   */
  boolean hadTime(int sender, int receiver, long begin, long end, long now, LongPredicate served) {
    LongPredicate sent = by -> wasSentBy(sender, receiver, begin, by, now) && served.test(by);
    return sent.test(end)
        || sent.test(Math.max(begin, end - SCAN))
        || scenario.any(begin, end, fault -> sent.test(fault.from() - 1));
  }

  private boolean wasSentBy(int sender, int receiver, long begin, long by, long now) {
    return by - begin >= sentAfter(sender)
        && by - RECONNECT >= FaultScenario.STARTUP_WINDOW_NANOS
        && !scenario.any(by - RECONNECT, by, fault -> stopsSync(fault, sender, receiver))
        && !scenario.any(begin, by, fault -> losesPlane(fault, sender))
        && !awaitsPlane(sender, by - RECONNECT, by)
        && !awaitsPlane(receiver, by - RECONNECT, by)
        && !scenario.any(by, now, fault -> losesPlane(fault, receiver));
  }

  private static boolean losesPlane(Fault fault, int director) {
    return fault.is(Kind.POWER_CUT, director) || fault.is(Kind.STOP, director);
  }
}
