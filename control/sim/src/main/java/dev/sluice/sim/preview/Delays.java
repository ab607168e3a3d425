package dev.sluice.sim.preview;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.Announce;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.global.ConnectionSync;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.sim.story.Time;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The longest that a director may take by its file, in nanoseconds. They are worked out from the
 * keywords and not from the logic that is played, which is measured against them.
 *
 * @param checks until its checks know that a server has gone, or has come
 * @param lease until the addresses of a dead daemon are gone
 * @param announcing from a living server to the announcement: {@code sync_wait}, {@code hold_up}
 */
public record Delays(long checks, long lease, long announcing) {

  /** From a link that is back to the BGP session. */
  public static final long SESSION = 5 * Time.SECOND;

  /** The answer of a server that lives. */
  private static final long ANSWER = Time.MILLI;

  /** Between two looks of the daemon at its addresses. */
  private static final long LOOK = Time.SECOND;

  static Delays of(Configuration file, Announce announce, List<VirtualServer> pools) {
    long checks =
        pools.stream()
            .flatMap(pool -> pool.realServers().stream())
            .flatMap(server -> server.healthChecks().stream())
            .mapToLong(Delays::verdict)
            .max()
            .orElse(0);
    ConnectionSync sync = file.connectionSync();
    return new Delays(
        checks + LOOK,
        announce.vipLeaseSeconds() * Time.SECOND,
        announce.holdUp().toNanos() + (sync == null ? 0 : sync.syncWait().toNanos() + LOOK));
  }

  private static long verdict(Checker checker) {
    Checker.Pace pace = checker.pace();
    Checker.Rhythm rhythm =
        Objects.requireNonNullElse(pace.rhythm(), new Checker.Rhythm(1, null, null));
    long pause =
        ANSWER
            + Stream.of(
                    pace.delayLoop(),
                    pace.delayBeforeRetry(),
                    rhythm.whileDown(),
                    rhythm.whileRising())
                .filter(Objects::nonNull)
                .mapToLong(Duration::toNanos)
                .max()
                .orElse(0);
    long first = Math.max(pause, pace.warmup().toNanos() + ANSWER);
    long timeout = timeout(checker);
    long gone = timeout + pace.retry() * (pace.delayBeforeRetry().toNanos() + timeout);
    int places =
        switch (checker) {
          case Checker.Http http -> http.urls().size();
          case Checker.Smtp smtp -> smtp.hosts().size();
          default -> 1;
        };
    long passes = (long) Math.max(1, places) * rhythm.rise() - (places > 1 ? 0 : 1);
    return first + Math.max(gone, timeout + passes * pause);
  }

  /** How long a check waits for a server that is silent. */
  private static long timeout(Checker checker) {
    return Math.max(ANSWER, checker.timeout().toNanos());
  }
}
