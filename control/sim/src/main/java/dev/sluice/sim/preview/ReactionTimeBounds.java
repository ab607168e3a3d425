package dev.sluice.sim.preview;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.Announce;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.global.ConnectionSync;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.sim.scenario.SimulationTime;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Upper bounds, in nanoseconds, on how long a director may take to react to a change, according to
 * its configuration. {@code sluice simulate} reports an outage that lasts longer as a finding. The
 * bounds are computed from the configuration's keywords, independently of the logic that is
 * measured against them.
 *
 * @param checks the time until the health checks have detected that a server has failed or
 *     recovered
 * @param lease the time until the addresses of a dead daemon have expired
 * @param announcing the time from a healthy server to the announcement of the route, which consists
 *     of {@code sync_wait} and {@code hold_up}
 */
public record ReactionTimeBounds(long checks, long lease, long announcing) {

  /** The time from the return of a link until the BGP session is established. */
  public static final long BGP_SESSION_SETUP_NANOS = 5 * SimulationTime.SECOND;

  /** The response time of a healthy server. */
  private static final long RESPONSE_NANOS = SimulationTime.MILLI;

  /** The interval at which the daemon polls the state of its addresses. */
  private static final long POLL_INTERVAL_NANOS = SimulationTime.SECOND;

  static ReactionTimeBounds of(Configuration file, Announce announce, List<VirtualServer> pools) {
    long checks =
        pools.stream()
            .flatMap(pool -> pool.realServers().stream())
            .flatMap(server -> server.healthChecks().stream())
            .mapToLong(ReactionTimeBounds::maxDetectionNanos)
            .max()
            .orElse(0);
    ConnectionSync sync = file.connectionSync();
    return new ReactionTimeBounds(
        checks + POLL_INTERVAL_NANOS,
        announce.vipLeaseSeconds() * SimulationTime.SECOND,
        announce.holdUp().toNanos()
            + (sync == null ? 0 : sync.syncWait().toNanos() + POLL_INTERVAL_NANOS));
  }

  /**
   * Returns the worst-case time until a check has noticed a change: the wait for the first attempt,
   * plus either all retries of a failure or all passes that a recovery needs.
   */
  private static long maxDetectionNanos(Checker checker) {
    Checker.Pace pace = checker.pace();
    Checker.Rhythm rhythm =
        Objects.requireNonNullElse(pace.rhythm(), new Checker.Rhythm(1, null, null));
    long pause =
        RESPONSE_NANOS
            + Stream.of(
                    pace.delayLoop(),
                    pace.delayBeforeRetry(),
                    rhythm.whileDown(),
                    rhythm.whileRising())
                .filter(Objects::nonNull)
                .mapToLong(Duration::toNanos)
                .max()
                .orElse(0);
    long first = Math.max(pause, pace.warmup().toNanos() + RESPONSE_NANOS);
    long timeout = timeout(checker);
    long failureNanos = timeout + pace.retry() * (pace.delayBeforeRetry().toNanos() + timeout);
    int targets =
        switch (checker) {
          case Checker.Http http -> http.urls().size();
          case Checker.Smtp smtp -> smtp.hosts().size();
          default -> 1;
        };
    long passes = (long) Math.max(1, targets) * rhythm.rise() - (targets > 1 ? 0 : 1);
    return first + Math.max(failureNanos, timeout + passes * pause);
  }

  /** Returns how long a check waits for a server that does not respond. */
  private static long timeout(Checker checker) {
    return Math.max(RESPONSE_NANOS, checker.timeout().toNanos());
  }
}
