package dev.sluice.daemon.process;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.vrrp.VrrpInstance;
import java.time.Duration;
import java.util.Comparator;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides when the whole heap is collected. The serial collector would let garbage grow to the
 * heap's limit, and then pause all threads, adverts included, for much longer.
 */
public final class HeapReclaimer {
  private static final long LARGE_BYTES = 200L << 20;

  /** The heap after reading a large configuration; that of a thousand services is smaller. */
  private static final long LARGE_START_BYTES = 40L << 20;

  /** Growth of the heap that is always tolerated. A start leaves about this much garbage. */
  private static final long MIN_SLACK_BYTES = 16L << 20;

  /** Growth that is tolerated where a pause takes more than a quarter of the peers' timeout. */
  private static final long SLACK_BYTES = 48L << 20;

  // The expected pause, on a slow processor: half a second with 100,000 checked servers.
  private static final Duration BASE_PAUSE = Duration.ofMillis(40);
  private static final Duration PAUSE_PER_SERVER = Duration.ofNanos(5_000);

  /** With fast_failover, two of three BFD packets may be missing. */
  private static final Duration FAST_FAILOVER_SILENCE = Duration.ofMillis(100);

  /** What a peer tolerates with adverts every second. */
  private static final Duration USUAL_SILENCE = Duration.ofSeconds(2);

  /** Delay after a reload, when its consequences are complete. */
  private static final long REST_NANOS = Duration.ofSeconds(5).toNanos();

  private final LongSupplier usedBytes;
  private final Runnable collect;

  /** The growth that is tolerated where a collection may cause a failover. */
  private final long riskySlackBytes;

  private volatile @Nullable Long dueNanos;

  /** Memory in use after the last collection; 0: there was none. */
  private long keptBytes;

  /** The growth at which a collection is considered next. */
  private long nextCheckBytes = MIN_SLACK_BYTES;

  private volatile Duration lastPause = Duration.ZERO;

  public HeapReclaimer() {
    this(
        () -> Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory(),
        System::gc,
        Runtime.getRuntime().maxMemory());
  }

  public HeapReclaimer(LongSupplier usedBytes, Runnable collect, long limitBytes) {
    this.riskySlackBytes = limitBytes / 4;
    this.usedBytes = usedBytes;
    this.collect = collect;
  }

  /**
   * Collects after the first configuration was read, before any adverts are sent. The serial
   * collector sizes the room for new objects only when it collects the whole heap. Without this,
   * ten thousand services with checks cause ten small collections a second at rest instead of two.
   */
  public static void startUp() {
    if (Runtime.getRuntime().totalMemory() > LARGE_START_BYTES) {
      System.gc();
    }
  }

  /** A reload has brought this configuration into force. */
  public void reloaded(Configuration now, long nowNanos) {
    dueNanos = isPatient(now) ? nowNanos + REST_NANOS : null;
  }

  /** Services have changed without a reload; changes that never end must not put it off. */
  public void changed(Configuration running, long nowNanos) {
    if (dueNanos == null) {
      reloaded(running, nowNanos);
    }
  }

  /** Collects when it is due; called once a second. */
  public void tick(long nowNanos) {
    Long due = dueNanos;
    if (due != null && nowNanos - due >= 0) {
      dueNanos = null;
      long used = usedBytes.getAsLong();
      // A reload that changed little leaves little behind.
      if (used > LARGE_BYTES && used > keptBytes + keptBytes / 2) {
        collectNow();
      }
    }
  }

  /**
   * Collects once the heap has doubled, or much later if peers might notice; called once a second.
   *
   * @param servers counts the real servers
   */
  public void limitGrowth(Configuration running, LongSupplier servers) {
    long growth = usedBytes.getAsLong() - keptBytes;
    if (growth < Math.max(nextCheckBytes, keptBytes)) {
      return;
    }
    Duration pause = BASE_PAUSE.plus(PAUSE_PER_SERVER.multipliedBy(servers.getAsLong()));
    long tolerated = toleratedGrowth(pause, toleratedSilence(running));
    if (growth >= tolerated) {
      collectNow();
    } else {
      nextCheckBytes = Math.min(growth + SLACK_BYTES, tolerated);
    }
  }

  /** The closer a pause comes to the silence that peers tolerate, the rarer it has to be. */
  private long toleratedGrowth(Duration pause, Duration silence) {
    if (pause.multipliedBy(4).compareTo(silence) <= 0) {
      return MIN_SLACK_BYTES;
    }
    return pause.multipliedBy(2).compareTo(silence) <= 0
        ? SLACK_BYTES
        : Math.max(SLACK_BYTES, riskySlackBytes);
  }

  /** How long the last collection that this class began took; zero: none. For any thread. */
  public Duration lastPause() {
    return lastPause;
  }

  private void collectNow() {
    long begin = System.nanoTime();
    collect.run();
    lastPause = Duration.ofNanos(System.nanoTime() - begin);
    keptBytes = usedBytes.getAsLong();
    nextCheckBytes = MIN_SLACK_BYTES;
  }

  /** Whether all neighbours tolerate a silence of half a second, with a wide margin. */
  private static boolean isPatient(Configuration configuration) {
    return toleratedSilence(configuration).compareTo(USUAL_SILENCE) >= 0;
  }

  private static Duration toleratedSilence(Configuration configuration) {
    Stream<Duration> bfd =
        configuration.trackers().bfdInstances().stream()
            .map(session ->
                session.timing().minTx().multipliedBy(session.timing().multiplier() - 1));
    Stream<Duration> vrrp =
        configuration.vrrpInstances().stream()
            .map(VrrpInstance::timing)
            .flatMap(timing ->
                Stream.of(
                    timing.advertInterval().multipliedBy(2),
                    timing.fastFailover() ? FAST_FAILOVER_SILENCE : USUAL_SILENCE));
    return Stream.concat(bfd, vrrp).min(Comparator.naturalOrder()).orElse(USUAL_SILENCE);
  }
}
