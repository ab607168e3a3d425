package dev.sluice.config.read.check;

import static dev.sluice.config.read.global.ProcessKeywords.CHECKER_LOG_ALL_FAILURES;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueTypes;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Declares the keywords for the timing of health checks, such as {@code delay_loop}, {@code retry}
 * and {@code rise}, and builds a check's {@link Checker.Pace} (its intervals and retries) from
 * them.
 *
 * <p>The keywords may appear in a check, in its real server and in its virtual server. For each
 * keyword, the innermost of these blocks that sets it wins.
 */
public final class CheckTimingKeywords {
  private static final String INHERITED_FROM_SERVICE = "the virtual server's";
  private static final String INHERITED_FROM_SERVER = "the real server's";

  /** The default text of a service's keyword for which each kind of check has its own default. */
  public static final String DEPENDS_ON_CHECK = "each checker's";

  public static final KeywordTable<ParsedValues> SERVICE_KEYWORDS = KeywordTable.part();
  public static final KeywordTable<ParsedValues> REAL_SERVER_KEYWORDS = KeywordTable.part();

  /** The keywords that are identical in a virtual server, a real server and a check. */
  private static final KeywordTable<ParsedValues> COMMON_KEYWORDS = KeywordTable.part();

  private static final KeywordTable<ParsedValues> CHECK_KEYWORDS = KeywordTable.part();

  public static final Setting<Duration> DELAY_LOOP =
      SERVICE_KEYWORDS
          .value("delay_loop", ValueTypes.secondsUpToAYear("0.000001"))
          .byDefault(Duration.ofSeconds(60))
          .cascades()
          .allowUntrusted()
          .meaning("Seconds between two rounds of checks.");

  static final Setting<Integer> RETRY =
      SERVICE_KEYWORDS
          .value(
              "retry",
              ValueTypes.fromOne(
                  "no retry; keepalived ignores it here", "write it into each check"))
          .defaultText(DEPENDS_ON_CHECK)
          .cascades()
          .allowUntrusted()
          .meaning("How often a failed check is repeated before the server is down.");

  public static final Setting<Duration> DELAY_BEFORE_RETRY =
      SERVICE_KEYWORDS
          .value("delay_before_retry", ValueTypes.secondsUpToAYear("0"))
          .defaultText(DEPENDS_ON_CHECK)
          .cascades()
          .allowUntrusted()
          .meaning("Seconds between retries.");

  public static final Setting<Duration> WARMUP =
      SERVICE_KEYWORDS
          .value("warmup", ValueTypes.secondsUpToAYear("0"))
          .inherits(DELAY_LOOP)
          .cascades()
          .allowUntrusted()
          .meaning("The first check starts at a random time within this many seconds.");

  static final Setting<Integer> RISE =
      COMMON_KEYWORDS
          .value("rise", ValueTypes.integer(1, 1_000_000))
          .byDefault(1)
          .cascades()
          .since("sluice")
          .allowUntrusted()
          .meaning("Consecutive successes that bring a server back up.");

  static {
    COMMON_KEYWORDS
        .value("fall", ValueTypes.map(ValueTypes.integer(1, 1_000_000), failures -> failures - 1))
        .sameAs(RETRY)
        .since("sluice")
        .allowUntrusted()
        .meaning("Consecutive failures that take a server down; equals retry + 1.");
  }

  private static final Setting<Duration> DELAY_RISING =
      COMMON_KEYWORDS
          .value("delay_rising", ValueTypes.secondsFrom("0.000001"))
          .defaultText("delay_loop")
          .cascades()
          .since("sluice")
          .allowUntrusted()
          .meaning(
              "Seconds between checks while a server that is down has started to pass, but has not reached rise yet.");

  private static final Setting<Duration> DELAY_DOWN =
      COMMON_KEYWORDS
          .value("delay_down", ValueTypes.secondsFrom("0.000001"))
          .defaultText("delay_loop")
          .cascades()
          .since("sluice")
          .allowUntrusted()
          .meaning("Seconds between two rounds while the check is down.");

  static {
    SERVICE_KEYWORDS.add(COMMON_KEYWORDS);
  }

  public static final Setting<Duration> CONNECT_TIMEOUT =
      SERVICE_KEYWORDS
          .value("connect_timeout", ValueTypes.secondsFrom("0.000001"))
          .byDefault(Duration.ofSeconds(5))
          .cascades()
          .allowUntrusted()
          .meaning("Seconds that a check waits for the connection, and then for each answer.");

  static final Setting<String> VIRTUALHOST =
      SERVICE_KEYWORDS
          .value("virtualhost", ValueTypes.text("NAME"))
          .defaultText("the server's address and port")
          .cascades()
          .absentIsError()
          .allowUntrusted()
          .meaning("Host header of HTTP checks.");

  static {
    for (Setting<?> row : List.of(DELAY_LOOP, RETRY, DELAY_BEFORE_RETRY, WARMUP)) {
      REAL_SERVER_KEYWORDS.addCopyOf(row).defaultText(INHERITED_FROM_SERVICE);
    }
    REAL_SERVER_KEYWORDS.add(COMMON_KEYWORDS);
    REAL_SERVER_KEYWORDS.addCopyOf(CONNECT_TIMEOUT).defaultText(INHERITED_FROM_SERVICE);
    REAL_SERVER_KEYWORDS.addCopyOf(VIRTUALHOST).defaultText(INHERITED_FROM_SERVICE);
  }

  public static final Setting<Boolean> ALPHA =
      REAL_SERVER_KEYWORDS
          .value("alpha", ValueTypes.optionalBool())
          .byDefault(false)
          .defaultText(INHERITED_FROM_SERVICE)
          .cascades()
          .allowUntrusted()
          .meaning("The server starts as down, until its first successful check.");

  private static final Setting<Boolean> LOG_ALL_FAILURES =
      CHECK_KEYWORDS
          .value("log_all_failures", ValueTypes.optionalBool())
          .inherits(CHECKER_LOG_ALL_FAILURES)
          .allowUntrusted()
          .meaning("Log every failed attempt.");

  private CheckTimingKeywords() {}

  /** Returns the timing keywords that are valid in a check of this kind. */
  static KeywordTable<ParsedValues> keywordsFor(CheckKind kind) {
    KeywordTable<ParsedValues> keywords = KeywordTable.part();
    if (!kind.checksHealth()) {
      keywords.addCopyOf(DELAY_LOOP).defaultText(INHERITED_FROM_SERVER);
      return keywords;
    }
    boolean sendsProbes = kind.mechanism != CheckKind.Mechanism.TRACKER;
    if (sendsProbes) {
      Duration retryDelay = defaultRetryDelay(kind);
      keywords.addCopyOf(DELAY_LOOP).defaultText(INHERITED_FROM_SERVER);
      // keepalived accepts "retry 0" only inside a check, so the keyword is declared again with
      // that range.
      keywords
          .value(RETRY.name(), ValueTypes.integer(0, Integer.MAX_VALUE))
          .sameAs(RETRY)
          .byDefault(defaultRetry(kind))
          .allowUntrusted()
          .meaning(RETRY.meaning());
      keywords
          .addCopyOf(DELAY_BEFORE_RETRY)
          .defaultText(
              retryDelay == null ? DELAY_LOOP.name() : DELAY_BEFORE_RETRY.text(retryDelay));
      keywords.addCopyOf(WARMUP);
      keywords.add(COMMON_KEYWORDS);
    }
    keywords.addCopyOf(ALPHA).defaultText(INHERITED_FROM_SERVER);
    return sendsProbes ? keywords.add(CHECK_KEYWORDS) : keywords;
  }

  static Checker.Pace build(CheckerBuilder c) {
    Duration loop = c.get(DELAY_LOOP);
    Duration retryDelay = defaultRetryDelay(c.kind);
    return new Checker.Pace(
        loop,
        c.get(RETRY, defaultRetry(c.kind)),
        c.get(DELAY_BEFORE_RETRY, retryDelay != null ? retryDelay : loop),
        c.get(WARMUP),
        c.get(ALPHA),
        c.get(LOG_ALL_FAILURES),
        buildRecoveryTiming(c));
  }

  /**
   * Returns null if {@code rise}, {@code delay_rising} and {@code delay_down} have their defaults.
   * The check then behaves as in keepalived, which lacks these keywords.
   */
  private static Checker.@Nullable Rhythm buildRecoveryTiming(ParsedValues c) {
    int rise = c.get(RISE);
    Duration rising = c.find(DELAY_RISING);
    Duration down = c.find(DELAY_DOWN);
    return rise == 1 && rising == null && down == null
        ? null
        : new Checker.Rhythm(rise, rising, down);
  }

  private static int defaultRetry(CheckKind kind) {
    return kind == CheckKind.MISC ? 0 : kind == CheckKind.DNS ? 3 : 1;
  }

  /** Returns the default of {@code delay_before_retry}, or null if it equals {@code delay_loop}. */
  private static @Nullable Duration defaultRetryDelay(CheckKind kind) {
    boolean http = kind == CheckKind.HTTP || kind == CheckKind.SSL;
    return kind == CheckKind.DNS ? null : Duration.ofSeconds(http ? 3 : 1);
  }
}
