package dev.sluice.sim.invariant;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.scenario.FaultScenario;
import dev.sluice.sim.scenario.SimulationTime;
import dev.sluice.sim.world.SimulatedWorld;
import java.util.List;

/**
 * The time limits within which a cluster has to react to a fault, in nanoseconds. They are computed
 * once from the directors' configured timers and the scenario's delays. A client that fails inside
 * such a window may have an {@link Excuse}. Each window includes {@link #margin}, unless its
 * comment says otherwise.
 */
final class FaultWindows {

  /** A director reads its plane, and retries a refused table, this often. */
  private static final long TICK = SimulationTime.SECOND;

  /**
   * How long a master that cannot forward waits before it steps down, as docs/concepts/failover.md
   * promises.
   */
  private static final long STEP_DOWN_DELAY_NANOS = 2 * SimulationTime.SECOND;

  /** A quarter of a second, and four passes through the queues between threads. */
  final long margin;

  /** Until a director knows whether it can forward. */
  final long notice;

  /**
   * The extra time that slow gateways and routers need to follow a move, without the margin. It is
   * 0 in most scenarios.
   */
  final long follow;

  /** Until the clients of a director that is gone go elsewhere. */
  final long failover;

  /** The failover time with {@code fast_failover}, whose BFD sessions time out after 150 ms. */
  final long fastFailover;

  /** The time until the clients of a director that cannot forward go elsewhere. */
  final long stepDown;

  /** Until a dead server is out of the table. */
  final long fall;

  /** The time until a server that responds again is back in the service table. */
  final long rise;

  /** Until a new daemon has its plane. */
  final long start;

  /** Until a director that is able to serve does so, if nobody else does. */
  final long join;

  /** The configured {@code sync_wait}, without the margin. */
  final long syncWait;

  /** The timeout of one health check attempt, without the margin. */
  final long checkTimeout;

  FaultWindows(SimulatedWorld world) {
    FaultScenario scenario = world.scenario();
    long advert = 0;
    long masterDown =
        Math.max(scenario.layout().bgp().detectNanos(), scenario.layout().bgp().sessionNanos());
    long holdUp = 0;

    long wait = 0;
    long round = 0;
    long retries = 0;
    long timeout = 0;
    for (SimulatedHost host : world.hosts()) {
      Configuration file = host.setup().configuration();
      for (VrrpInstance instance : file.vrrpInstances()) {
        advert = Math.max(advert, instance.timing().advertInterval().toNanos());
        masterDown = Math.max(masterDown, (instance.timing().downTimerAdverts() + 1) * advert);
      }
      if (file.announce() != null) {
        holdUp = Math.max(holdUp, file.announce().holdUp().toNanos());
      }
      if (file.connectionSync() != null) {
        wait = Math.max(wait, file.connectionSync().syncWait().toNanos());
      }
      for (Checker check : checks(file)) {
        Checker.Pace pace = check.pace();
        timeout = Math.max(timeout, timeout(check));
        round = Math.max(round, pace.delayLoop().toNanos() + timeout(check));
        retries =
            Math.max(retries, pace.retry() * (pace.delayBeforeRetry().toNanos() + timeout(check)));
      }
    }
    boolean vrrp = scenario.layout().usesVrrp();
    margin = SimulationTime.SECOND / 4 + 4 * scenario.physics().queueNanos();
    syncWait = wait;
    checkTimeout = timeout;
    notice = TICK + margin;
    follow = scenario.physics().followNanos();
    failover = masterDown + follow + margin;
    fastFailover = 150 * SimulationTime.MILLI + follow + margin;
    stepDown = notice + follow + (vrrp ? STEP_DOWN_DELAY_NANOS + TICK + advert : 0);
    // A director that takes over, or meets its peers again, repeats the try that is under way.
    rise = round + 2 * scenario.responseNanos() + margin;
    fall = round + scenario.responseNanos() + margin + retries + timeout;
    start = scenario.physics().planeOpensNanos() + margin;
    join = vrrp ? failover : rise + holdUp + failover;
  }

  private static List<Checker> checks(Configuration file) {
    return file.virtualServers().stream()
        .flatMap(service -> service.realServers().stream())
        .flatMap(server -> server.checkers().stream())
        .toList();
  }

  private static long timeout(Checker check) {
    return switch (check) {
      case Checker.Tcp tcp -> tcp.connection().timeout().toNanos();
      case Checker.Http http -> http.connection().timeout().toNanos();
      default -> check.pace().delayLoop().toNanos();
    };
  }
}
