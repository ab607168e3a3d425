package dev.sluice.daemon.process;

import dev.sluice.bfd.BfdSettings;
import dev.sluice.config.model.Configuration;
import java.time.Duration;
import java.util.Comparator;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.BinaryOperator;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Triggers full garbage collections early, while they are still short. Left alone, the serial
 * collector would let garbage grow to the heap's limit, and then pause all threads for much longer.
 * A pause also stops VRRP adverts and BFD packets, so a long one causes a failover. BFD's timeouts
 * are usually shorter than a pause, so each collection is announced to the BFD neighbors first.
 *
 * <p>There are four triggers: the start with a large configuration ({@link #collectAtStart}), a
 * reload that leaves much garbage ({@link #tick}), the end of a burst of work such as a series of
 * commands ({@link #collectAfterBurst}), and steady growth of the heap ({@link #limitGrowth}). If
 * the expected pause comes close to the time after which the peers declare this director dead, each
 * collection risks a failover. The heap may then grow further, so that collections are rarer.
 *
 * <p>The core thread calls {@link #tick} and {@link #limitGrowth} once a second. The main thread
 * reports reloads. The collections run on an executor, which chooses their moment.
 */
public final class HeapReclaimer {
  /** The heap usage above which a reload is followed by a collection. */
  private static final long LARGE_HEAP_BYTES = 200L << 20;

  /**
   * The heap size above which the start is followed by a collection. A configuration with a
   * thousand services stays below it.
   */
  private static final long LARGE_START_BYTES = 40L << 20;

  /** The heap growth that is always tolerated. A start leaves about this much garbage. */
  private static final long MIN_SLACK_BYTES = 16L << 20;

  /**
   * The heap growth that is tolerated if a pause would take more than a quarter of the peers'
   * timeout.
   */
  private static final long SLACK_BYTES = 48L << 20;

  // The fixed part of the estimated pause. On a slow CPU, the whole pause is about half a second
  // with 100,000 checked servers.
  private static final Duration BASE_PAUSE = Duration.ofMillis(40);
  private static final Duration PAUSE_PER_SERVER = Duration.ofNanos(5_000);

  /**
   * Peers that tolerate less than this may notice any collection. On a busy host, the pause of a
   * small daemon has reached 140 ms.
   */
  private static final Duration MIN_SAFE_TOLERANCE = Duration.ofMillis(200);

  /** The pause that peers tolerate with one advert per second. BFD neighbors are asked for it. */
  private static final Duration DEFAULT_MAX_PAUSE = Duration.ofSeconds(2);

  /** The delay between a reload and its collection, by which time the reload's work is complete. */
  private static final long RELOAD_DELAY_NANOS = Duration.ofSeconds(5).toNanos();

  /** The period in which the heap's growth is compared with {@link #BURST_BYTES}. */
  private static final long BURST_PERIOD_NANOS = Duration.ofSeconds(15).toNanos();

  /** The growth that marks a burst. It is more than the young generation can hold. */
  private static final long BURST_BYTES = 24L << 20;

  private final Executor executor;
  private volatile boolean collecting;
  private @Nullable Long periodEndNanos;
  private long periodStartBytes;
  private boolean hadBurst;

  private final LongSupplier usedBytes;
  private final Runnable collect;

  /** The heap growth that is tolerated if a collection may cause a failover. */
  private final long riskySlackBytes;

  /** The time of the collection that follows a reload, or null if none is scheduled. */
  private volatile @Nullable Long collectAtNanos;

  /** The memory in use after the last collection, or 0 if there has been none. */
  private volatile long liveBytes;

  /** The heap growth at which a collection is considered next. */
  private volatile long nextCheckBytes = MIN_SLACK_BYTES;

  private volatile Duration lastPause = Duration.ZERO;

  /**
   * Creates a reclaimer for this JVM's heap.
   *
   * @param runPausing runs a task after it has asked the BFD neighbors to tolerate a pause
   */
  public HeapReclaimer(Executor executor, BiConsumer<Duration, Runnable> runPausing) {
    this(
        task -> executor.execute(() -> runPausing.accept(DEFAULT_MAX_PAUSE, task)),
        () -> Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory(),
        System::gc,
        Runtime.getRuntime().maxMemory());
  }

  public HeapReclaimer(
      Executor executor, LongSupplier usedBytes, Runnable collect, long limitBytes) {
    this.executor = executor;
    this.riskySlackBytes = limitBytes / 4;
    this.usedBytes = usedBytes;
    this.collect = collect;
  }

  /**
   * Collects after a large first configuration has been read, before any advert is sent. The serial
   * collector resizes the young generation only during a full collection. Without this one, an idle
   * daemon with ten thousand checked services has ten minor collections per second instead of two.
   */
  public static void collectAtStart() {
    if (Runtime.getRuntime().totalMemory() > LARGE_START_BYTES) {
      System.gc();
    }
  }

  /**
   * Schedules a collection after a reload, unless the peers of the new configuration might notice
   * the pause.
   */
  public void onReload(Configuration configuration, long nowNanos) {
    collectAtNanos = peersToleratePause(configuration) ? nowNanos + RELOAD_DELAY_NANOS : null;
  }

  /**
   * Schedules a collection after services have changed without a reload. A collection that is
   * already scheduled keeps its time, so that continual changes cannot postpone it forever.
   */
  public void onServicesChanged(Configuration running, long nowNanos) {
    if (collectAtNanos == null) {
      onReload(running, nowNanos);
    }
  }

  /** Runs the scheduled collection when its time has come. Called once a second. */
  public void tick(long nowNanos) {
    Long collectAt = collectAtNanos;
    if (collectAt != null && nowNanos - collectAt >= 0) {
      collectAtNanos = null;
      long used = usedBytes.getAsLong();
      // Skip the collection after a small reload, which leaves little garbage.
      if (used > LARGE_HEAP_BYTES && used > liveBytes + liveBytes / 2) {
        collectNow();
      }
    }
  }

  /**
   * Collects when the heap has grown fast, by more than a fifth, and has come to rest, unless the
   * peers might notice the pause, or it might outlast the second between two adverts. Called once a
   * second.
   */
  public void collectAfterBurst(Configuration running, LongSupplier serverCount, long nowNanos) {
    Long end = periodEndNanos;
    if (end != null && nowNanos - end < 0) {
      return;
    }
    long used = usedBytes.getAsLong();
    // A heap that has shrunk was collected in the middle of the work.
    boolean busy = end != null && Math.abs(used - periodStartBytes) > BURST_BYTES;
    if (hadBurst
        && !busy
        && used - liveBytes > Math.max(BURST_BYTES, liveBytes / 5)
        && peersToleratePause(running)
        && expectedPause(serverCount).multipliedBy(2).compareTo(DEFAULT_MAX_PAUSE) <= 0) {
      collectNow();
    }
    hadBurst = busy;
    periodStartBytes = used;
    periodEndNanos = nowNanos + BURST_PERIOD_NANOS;
  }

  /**
   * Collects once the heap has doubled, or much later if the peers might notice the pause. Called
   * once a second.
   *
   * @param serverCount counts the real servers, from which the pause is estimated
   */
  public void limitGrowth(Configuration running, LongSupplier serverCount) {
    long growth = usedBytes.getAsLong() - liveBytes;
    if (growth < Math.max(nextCheckBytes, liveBytes)) {
      return;
    }
    long tolerated = toleratedGrowth(expectedPause(serverCount), maxToleratedPause(running));
    if (growth >= tolerated) {
      collectNow();
    } else {
      nextCheckBytes = Math.min(growth + SLACK_BYTES, tolerated);
    }
  }

  private static Duration expectedPause(LongSupplier serverCount) {
    return BASE_PAUSE.plus(PAUSE_PER_SERVER.multipliedBy(serverCount.getAsLong()));
  }

  /**
   * Returns how far the heap may grow before a collection. The closer the pause comes to what the
   * peers tolerate, the rarer collections must be.
   */
  private long toleratedGrowth(Duration pause, Duration maxPause) {
    if (maxPause.compareTo(MIN_SAFE_TOLERANCE) < 0
        || maxPause.compareTo(pause.multipliedBy(2)) < 0) {
      return Math.max(SLACK_BYTES, riskySlackBytes);
    }
    return pause.multipliedBy(4).compareTo(maxPause) <= 0 ? MIN_SLACK_BYTES : SLACK_BYTES;
  }

  /**
   * Returns the duration of the last collection that this object triggered, or zero if there has
   * been none. Any thread may call this method.
   */
  public Duration lastPause() {
    return lastPause;
  }

  private void collectNow() {
    if (collecting) {
      return;
    }
    collecting = true;
    executor.execute(() -> {
      long begin = System.nanoTime();
      collect.run();
      lastPause = Duration.ofNanos(System.nanoTime() - begin);
      liveBytes = usedBytes.getAsLong();
      nextCheckBytes = MIN_SLACK_BYTES;
      collecting = false;
    });
  }

  /**
   * Returns whether all VRRP and BFD neighbors tolerate a pause of half a second with a wide
   * margin.
   */
  private static boolean peersToleratePause(Configuration configuration) {
    return maxToleratedPause(configuration).compareTo(DEFAULT_MAX_PAUSE) >= 0;
  }

  /**
   * Returns how long this director can pause without any VRRP or BFD neighbor timing out, once the
   * pause has been announced.
   */
  private static Duration maxToleratedPause(Configuration configuration) {
    Stream<Duration> bfd =
        configuration.trackers().bfdInstances().stream()
            .map(session -> session.timing().minTx().multipliedBy(BfdSettings.MAX_MULTIPLIER - 1));
    Stream<Duration> vrrp =
        configuration.vrrpInstances().stream()
            .map(instance -> instance.timing().advertInterval().multipliedBy(2));
    return Stream.concat(bfd, vrrp)
        .reduce(DEFAULT_MAX_PAUSE, BinaryOperator.minBy(Comparator.naturalOrder()));
  }
}
