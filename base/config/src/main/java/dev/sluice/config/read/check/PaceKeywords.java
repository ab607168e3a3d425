package dev.sluice.config.read.check;

import static dev.sluice.config.read.global.ProcessKeywords.CHECKER_LOG_ALL_FAILURES;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.Values;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * When checks run. A check, its real server and its virtual server may each say it: the nearest of
 * the three applies, keyword by keyword.
 */
public final class PaceKeywords {
  private static final String SERVICE = "the virtual server's";

  public static final Block<Values> OF_SERVICE = Block.part();
  public static final Block<Values> OF_SERVER = Block.part();

  /** Rows that are the same in all three blocks. */
  private static final Block<Values> ROWS = Block.part();

  private static final Block<Values> OF_CHECK = Block.part();

  public static final Setting<Duration> DELAY_LOOP =
      OF_SERVICE
          .value("delay_loop", Types.secondsUpToAYear("0.000001"))
          .byDefault(Duration.ofSeconds(60))
          .cascades()
          .fromOutside()
          .meaning("Seconds between two rounds of checks.");

  static final Setting<Integer> RETRY =
      OF_SERVICE
          .value(
              "retry",
              Types.fromOne("no retry; keepalived ignores it here", "write it into each check"))
          .standard("each checker's")
          .cascades()
          .fromOutside()
          .meaning("Retries after the first failure.");

  public static final Setting<Duration> DELAY_BEFORE_RETRY =
      OF_SERVICE
          .value("delay_before_retry", Types.secondsUpToAYear("0"))
          .standard("each checker's")
          .cascades()
          .fromOutside()
          .meaning("Seconds between retries.");

  public static final Setting<Duration> WARMUP =
      OF_SERVICE
          .value("warmup", Types.secondsUpToAYear("0"))
          .inherits(DELAY_LOOP)
          .cascades()
          .fromOutside()
          .meaning("The first check starts at a random time within this many seconds.");

  static final Setting<Integer> RISE =
      ROWS.value("rise", Types.integer(1, 1_000_000))
          .byDefault(1)
          .cascades()
          .since("sluice")
          .fromOutside()
          .meaning("Consecutive successes that bring a server back up.");

  static {
    ROWS.value("fall", Types.map(Types.integer(1, 1_000_000), failures -> failures - 1))
        .sameAs(RETRY)
        .since("sluice")
        .fromOutside()
        .meaning("Consecutive failures that take a server down; equals retry + 1.");
  }

  private static final Setting<Duration> DELAY_RISING =
      ROWS.value("delay_rising", Types.secondsFrom("0.000001"))
          .standard("delay_loop")
          .cascades()
          .since("sluice")
          .fromOutside()
          .meaning(
              "Seconds between checks while a server that is down has started to pass, but has not reached rise yet.");

  private static final Setting<Duration> DELAY_DOWN =
      ROWS.value("delay_down", Types.secondsFrom("0.000001"))
          .standard("delay_loop")
          .cascades()
          .since("sluice")
          .fromOutside()
          .meaning("Seconds between two rounds while the check is down.");

  static {
    OF_SERVICE.add(ROWS);
  }

  public static final Setting<Duration> CONNECT_TIMEOUT =
      OF_SERVICE
          .value("connect_timeout", Types.secondsFrom("0.000001"))
          .byDefault(Duration.ofSeconds(5))
          .cascades()
          .fromOutside()
          .meaning("Connect timeout of checks, in seconds.");

  static final Setting<String> VIRTUALHOST =
      OF_SERVICE
          .value("virtualhost", Types.text("NAME"))
          .standard("address and port")
          .cascades()
          .absentIsError()
          .fromOutside()
          .meaning("Host header of HTTP checks.");

  static {
    for (Setting<?> row : List.of(DELAY_LOOP, RETRY, DELAY_BEFORE_RETRY, WARMUP)) {
      OF_SERVER.again(row).standard(SERVICE);
    }
    OF_SERVER.add(ROWS);
    OF_SERVER.again(CONNECT_TIMEOUT).standard(SERVICE);
    OF_SERVER.again(VIRTUALHOST).standard(SERVICE);
  }

  public static final Setting<Boolean> ALPHA =
      OF_SERVER
          .value("alpha", Types.optionalBool())
          .byDefault(false)
          .standard(SERVICE)
          .cascades()
          .fromOutside()
          .meaning("The server starts as down, until its first successful check.");

  private static final Setting<Boolean> LOG_ALL_FAILURES =
      OF_CHECK
          .value("log_all_failures", Types.optionalBool())
          .inherits(CHECKER_LOG_ALL_FAILURES)
          .fromOutside()
          .meaning("Log every failed attempt.");

  private PaceKeywords() {}

  /** The rows of a check of this kind. */
  static Block<Values> ofCheck(CheckKind kind) {
    Block<Values> rows = Block.part();
    if (!kind.checksHealth()) {
      rows.again(DELAY_LOOP).standard(SERVICE);
      return rows;
    }
    boolean tries = kind.reach != CheckKind.Reach.TRACKER;
    if (tries) {
      Duration retryDelay = usualRetryDelay(kind);
      rows.again(DELAY_LOOP).standard(SERVICE);
      // keepalived takes 0 only here.
      rows.value(RETRY.name(), Types.integer(0, Integer.MAX_VALUE))
          .sameAs(RETRY)
          .byDefault(usualRetry(kind))
          .fromOutside()
          .meaning(RETRY.meaning());
      rows.again(DELAY_BEFORE_RETRY)
          .standard(retryDelay == null ? DELAY_LOOP.name() : DELAY_BEFORE_RETRY.text(retryDelay));
      rows.again(WARMUP);
      rows.add(ROWS);
    }
    rows.again(ALPHA).standard("the real server's");
    return tries ? rows.add(OF_CHECK) : rows;
  }

  static Checker.Pace build(CheckerBuilder c) {
    Duration loop = c.get(DELAY_LOOP);
    Duration retryDelay = usualRetryDelay(c.kind);
    return new Checker.Pace(
        loop,
        c.get(RETRY, usualRetry(c.kind)),
        c.get(DELAY_BEFORE_RETRY, retryDelay != null ? retryDelay : loop),
        c.get(WARMUP),
        c.get(ALPHA),
        c.get(LOG_ALL_FAILURES),
        rhythm(c));
  }

  /** Null: as keepalived, which knows none of these keywords. */
  private static Checker.@Nullable Rhythm rhythm(Values c) {
    int rise = c.get(RISE);
    Duration rising = c.find(DELAY_RISING);
    Duration down = c.find(DELAY_DOWN);
    return rise == 1 && rising == null && down == null
        ? null
        : new Checker.Rhythm(rise, rising, down);
  }

  private static int usualRetry(CheckKind kind) {
    return kind == CheckKind.MISC ? 0 : kind == CheckKind.DNS ? 3 : 1;
  }

  /** Null: as long as {@code delay_loop}. */
  private static @Nullable Duration usualRetryDelay(CheckKind kind) {
    boolean http = kind == CheckKind.HTTP || kind == CheckKind.SSL;
    return kind == CheckKind.DNS ? null : Duration.ofSeconds(http ? 3 : 1);
  }
}
