package dev.sluice.daemon.sync;

import dev.sluice.api.Remedy;
import dev.sluice.daemon.loop.BusyException;
import dev.sluice.director.port.Input;
import dev.sluice.report.source.SyncSource;
import dev.sluice.report.source.Version;
import dev.sluice.sync.PeerReport;
import dev.sluice.sync.SyncSnapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Collects this daemon's warnings now and then, for the director to tell its peers. */
public final class TroubleSharing {
  private static final long LEAST_PAUSE_NANOS = 1_500_000_000L;
  private static final long MOST_PAUSE_NANOS = 20_000_000_000L;

  /** Within these limits, collecting takes this part of the time. */
  private static final int SHARE = 200;

  private final SyncSource sync;
  private final Supplier<List<String>> warnings;
  private final Consumer<Input> director;
  private final Executor thread;
  private final AtomicBoolean collecting = new AtomicBoolean();
  private volatile long lastNanos;
  private volatile long dueAt = System.nanoTime();

  /**
   * Connects the parts.
   *
   * @param warnings those of {@code status}; they ask the core thread
   * @param thread any but the core thread
   */
  public TroubleSharing(
      SyncSource sync, Supplier<List<String>> warnings, Consumer<Input> director, Executor thread) {
    this.sync = sync;
    this.warnings = warnings;
    this.director = director;
    this.thread = thread;
  }

  /** Once a second. */
  public void tick() {
    if (System.nanoTime() - dueAt >= 0 && hasListener() && collecting.compareAndSet(false, true)) {
      thread.execute(this::collect);
    }
  }

  private boolean hasListener() {
    SyncSnapshot now = sync.snapshot();
    return now != null
        && now.peers().stream().anyMatch(p -> p.summary() != null && p.summary().report() != null);
  }

  private void collect() {
    long began = System.nanoTime();
    long pause = LEAST_PAUSE_NANOS;
    try {
      List<String> first = new ArrayList<>();
      int count = 0;
      for (String warning : warnings.get()) {
        if (count++ < PeerReport.MOST_WARNINGS) {
          first.add(Remedy.cut(warning));
        }
      }
      director.accept(new Input.Warnings(Version.CURRENT, first, count));
      long took = System.nanoTime() - began;
      // A single slow collection only means that the machine was busy.
      pause = Math.clamp(Math.min(took, lastNanos) * SHARE, pause, MOST_PAUSE_NANOS);
      lastNanos = took;
    } catch (BusyException | RejectedExecutionException _) {
      // The daemon reloads or stops; the peers keep what they have.
    } finally {
      dueAt = System.nanoTime() + pause;
      collecting.set(false);
    }
  }
}
