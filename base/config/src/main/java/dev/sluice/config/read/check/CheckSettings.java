package dev.sluice.config.read.check;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.read.check.CheckerBuilder.Kind;
import dev.sluice.config.read.service.RealServerBuilder;
import dev.sluice.config.read.service.VirtualServerBuilder;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Context;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.ValueType;
import java.time.Duration;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * How to check, as a check, its real server and its virtual server may each say it: the nearest of
 * the three counts, option by option. Null where nothing was written.
 *
 * <p>A new option is a field, its row in {@link #rows}, and its line in {@link #inherit}.
 */
public final class CheckSettings {
  private static final Duration DELAY_LOOP = Duration.ofMinutes(1);
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
  private static final int CLUSTER_SECONDS = 2;

  @Nullable Duration delayLoop;
  @Nullable Integer retry;
  @Nullable Duration delayBeforeRetry;
  @Nullable Duration warmup;
  @Nullable Duration connectTimeout;
  @Nullable String virtualHost;
  public @Nullable Boolean alpha;
  @Nullable Integer rise;
  @Nullable Duration delayRising;
  @Nullable Duration delayDown;

  /** Settings that count together: each option is the first one written. */
  public static CheckSettings resolve(@Nullable CheckSettings... nearestFirst) {
    CheckSettings all = new CheckSettings();
    for (CheckSettings settings : nearestFirst) {
      if (settings != null) {
        all.inherit(settings);
      }
    }
    return all;
  }

  /** Fills in what a virtual server of a cluster leaves open. */
  public void applyClusterDefaults(VirtualServerBuilder service, Context context) {
    if (delayLoop == null && context.useDefault(service, "delay_loop", CLUSTER_SECONDS)) {
      delayLoop = Duration.ofSeconds(CLUSTER_SECONDS);
    }
    if (connectTimeout == null && context.useDefault(service, "connect_timeout", CLUSTER_SECONDS)) {
      connectTimeout = Duration.ofSeconds(CLUSTER_SECONDS);
    }
  }

  /** What the checks of a {@code vrrp_track_program} inherit. */
  static CheckSettings ofProgram() {
    var settings = new CheckSettings();
    settings.delayLoop = Duration.ofSeconds(1);
    settings.connectTimeout = Duration.ofSeconds(1);
    settings.delayBeforeRetry = Duration.ofSeconds(1);
    settings.warmup = Duration.ZERO;
    return settings;
  }

  private void inherit(CheckSettings outer) {
    delayLoop = delayLoop != null ? delayLoop : outer.delayLoop;
    retry = retry != null ? retry : outer.retry;
    delayBeforeRetry = delayBeforeRetry != null ? delayBeforeRetry : outer.delayBeforeRetry;
    warmup = warmup != null ? warmup : outer.warmup;
    connectTimeout = connectTimeout != null ? connectTimeout : outer.connectTimeout;
    virtualHost = virtualHost != null ? virtualHost : outer.virtualHost;
    alpha = alpha != null ? alpha : outer.alpha;
    rise = rise != null ? rise : outer.rise;
    delayRising = delayRising != null ? delayRising : outer.delayRising;
    delayDown = delayDown != null ? delayDown : outer.delayDown;
  }

  /** When a check of this kind runs, with these settings and keepalived's defaults. */
  Checker.Pace pace(Kind kind, boolean logAllFailures) {
    Duration loop = delayLoop != null ? delayLoop : DELAY_LOOP;
    Duration retryDelay = usualRetryDelay(kind);
    return new Checker.Pace(
        loop,
        retry != null ? retry : usualRetry(kind),
        delayBeforeRetry != null ? delayBeforeRetry : retryDelay != null ? retryDelay : loop,
        warmup != null ? warmup : loop,
        startsDown(),
        logAllFailures,
        rhythm());
  }

  /** {@code alpha}: down until the first success. */
  public boolean startsDown() {
    return Boolean.TRUE.equals(alpha);
  }

  Duration connectTimeoutOrUsual() {
    return connectTimeout != null ? connectTimeout : CONNECT_TIMEOUT;
  }

  /** Null: as keepalived, which knows none of these options. */
  private Checker.@Nullable Rhythm rhythm() {
    boolean plain = (rise == null || rise == 1) && delayRising == null && delayDown == null;
    return plain ? null : new Checker.Rhythm(rise == null ? 1 : rise, delayRising, delayDown);
  }

  private static int usualRetry(Kind kind) {
    return kind == Kind.MISC ? 0 : kind == Kind.DNS ? 3 : 1;
  }

  /** Null: as long as {@code delay_loop}. */
  private static @Nullable Duration usualRetryDelay(Kind kind) {
    return switch (kind) {
      case DNS -> null;
      case HTTP, SSL -> Duration.ofSeconds(3);
      case TCP, MISC, SMTP, UDP, PING, FILE, BFD -> Duration.ofSeconds(1);
      case MYSQL, POSTGRESQL, REDIS, LDAP, MEMCACHED, SSH, GRPC -> Duration.ofSeconds(1);
    };
  }

  /** Rows of a virtual server: they hold for all checks of its real servers. */
  public static void ofVirtualServer(Block<VirtualServerBuilder> table) {
    Usual usual = new Usual("60", "each checker's", "each checker's", "delay_loop");
    rows(table, VirtualServerBuilder::checkSettings, outerRetry(), usual);
    connectTimeout(table, VirtualServerBuilder::checkSettings, "5");
    virtualHost(table, VirtualServerBuilder::checkSettings, "address and port");
  }

  /** Rows of a real server: they hold for all its checks. */
  public static void ofRealServer(Block<RealServerBuilder> table) {
    String outer = "the virtual server's";
    rows(
        table,
        RealServerBuilder::checkSettings,
        outerRetry(),
        new Usual(outer, outer, outer, outer));
    connectTimeout(table, RealServerBuilder::checkSettings, outer);
    virtualHost(table, RealServerBuilder::checkSettings, outer);
    alpha(table, RealServerBuilder::checkSettings, outer);
  }

  /** Rows of a check of this kind. */
  static void ofCheck(Block<CheckerBuilder> table, Kind kind) {
    Duration retryDelay = usualRetryDelay(kind);
    Usual usual =
        new Usual(
            "the virtual server's",
            String.valueOf(usualRetry(kind)),
            retryDelay == null ? "delay_loop" : String.valueOf(retryDelay.toSeconds()),
            "delay_loop");
    ValueType<Integer> retry = Types.map(Types.longInteger(0, Integer.MAX_VALUE), Long::intValue);
    rows(table, CheckerBuilder::checkSettings, retry, usual);
    alpha(table, CheckerBuilder::checkSettings, "the real server's");
  }

  /** What holds where a row is missing, as the manual says it. */
  private record Usual(String delayLoop, String retry, String delayBeforeRetry, String warmup) {}

  private static <B> void rows(
      Block<B> table, Function<B, CheckSettings> of, ValueType<Integer> retry, Usual usual) {
    table
        .row("delay_loop", Types.secondsUpToAYear("0.000001"), (b, v) -> of.apply(b).delayLoop = v)
        .standard(usual.delayLoop())
        .fromOutside()
        .meaning("Seconds between two rounds of checks.");
    table
        .row("retry", retry, (b, v) -> of.apply(b).retry = v)
        .standard(usual.retry())
        .fromOutside()
        .meaning("Retries after the first failure.");
    table
        .row(
            "delay_before_retry",
            Types.secondsUpToAYear("0"),
            (b, v) -> of.apply(b).delayBeforeRetry = v)
        .standard(usual.delayBeforeRetry())
        .fromOutside()
        .meaning("Seconds between retries.");
    table
        .row("warmup", Types.secondsUpToAYear("0"), (b, v) -> of.apply(b).warmup = v)
        .standard(usual.warmup())
        .fromOutside()
        .meaning("The first check starts at a random time within this many seconds.");
    table
        .row("rise", Types.longInteger(1, 1_000_000), (b, v) -> of.apply(b).rise = v.intValue())
        .since("sluice")
        .standard("1")
        .fromOutside()
        .meaning("Consecutive successes that bring a server back up.");
    table
        .row(
            "fall", Types.longInteger(1, 1_000_000), (b, v) -> of.apply(b).retry = v.intValue() - 1)
        .since("sluice")
        .fromOutside()
        .meaning("Consecutive failures that take a server down; equals retry + 1.");
    table
        .row("delay_rising", Types.secondsFrom("0.000001"), (b, v) -> of.apply(b).delayRising = v)
        .since("sluice")
        .standard("delay_loop")
        .fromOutside()
        .meaning("Seconds between checks while a server is rising.");
    table
        .row("delay_down", Types.secondsFrom("0.000001"), (b, v) -> of.apply(b).delayDown = v)
        .since("sluice")
        .standard("delay_loop")
        .fromOutside()
        .meaning("Seconds between two rounds while the check is down.");
  }

  /**
   * {@code retry} for all checks of a server. keepalived takes 0 in a check alone; it means the
   * same here.
   */
  private static ValueType<Integer> outerRetry() {
    return Types.fromOne("no retry; keepalived ignores it here", "write it into each check");
  }

  /** For checks that connect, and for each {@code host} of an SMTP_CHECK. */
  static <B> void connectTimeout(Block<B> table, Function<B, CheckSettings> of, String standard) {
    table
        .row(
            "connect_timeout",
            Types.secondsFrom("0.000001"),
            (b, v) -> of.apply(b).connectTimeout = v)
        .standard(standard)
        .fromOutside()
        .meaning("Connect timeout of checks, in seconds.");
  }

  /** For checks over HTTP. */
  static <B> void virtualHost(Block<B> table, Function<B, CheckSettings> of, String standard) {
    table
        .row("virtualhost", Types.text("NAME"), (b, v) -> of.apply(b).virtualHost = v)
        .standard(standard)
        .absentIsError()
        .fromOutside()
        .meaning("Host header of HTTP checks.");
  }

  /** For each check, those that run no rounds too; a virtual server's takes no value. */
  static <B> void alpha(Block<B> table, Function<B, CheckSettings> of, String standard) {
    table
        .row("alpha", Types.optionalBool(), (b, v) -> of.apply(b).alpha = v)
        .standard(standard)
        .fromOutside()
        .meaning("Down until the first success.");
  }
}
