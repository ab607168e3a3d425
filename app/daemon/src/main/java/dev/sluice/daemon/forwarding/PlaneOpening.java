package dev.sluice.daemon.forwarding;

import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.ErrorText;
import dev.sluice.linux.NativeHeap;
import dev.sluice.linux.SyscallInterrupter;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.PlaneException;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Loads the plane on a thread of its own, because the kernel may verify its programs for seconds;
 * VRRP and checks go on meanwhile. The thread is in the network namespace of the one that starts
 * it.
 *
 * <p>{@link #begin} comes from the core thread, the rest from any.
 */
final class PlaneOpening {
  private static final System.Logger LOG = System.getLogger(PlaneOpening.class.getName());
  private static final long STRIKE_MILLIS = 2;

  private final Executor core;
  private final Consumer<Plane> opened;
  private final Consumer<Diagnosis> failed;
  private volatile CompletableFuture<Void> over = CompletableFuture.completedFuture(null);
  private volatile @Nullable Thread thread;
  private volatile @Nullable SyscallInterrupter breaker;

  /**
   * Creates it; nothing is loaded yet.
   *
   * @param opened gets the plane, on the core thread
   * @param failed gets the reason why there is none, on the core thread
   */
  public PlaneOpening(Executor core, Consumer<Plane> opened, Consumer<Diagnosis> failed) {
    this.core = core;
    this.opened = opened;
    this.failed = failed;
  }

  /**
   * Begins to load the plane. Each attempt has one result, which the caller awaits before the next.
   */
  public void begin(Supplier<Plane> opener) {
    CompletableFuture<Void> end = new CompletableFuture<>();
    over = end;
    thread =
        Thread.ofPlatform()
            .name("sluice-plane")
            .daemon()
            .start(() -> {
              try {
                breaker = SyscallInterrupter.ofThisThread();
                // The result is queued before waiting threads go on.
                core.execute(outcome(opener));
              } finally {
                end.complete(null);
              }
            });
  }

  private Runnable outcome(Supplier<Plane> opener) {
    try {
      Plane plane = opener.get();
      // Loading programs takes some 15 MB for a moment.
      NativeHeap.trim();
      return () -> deliver(plane);
    } catch (CancellationException e) {
      return () -> {};
    } catch (RuntimeException | Error e) {
      Diagnosis why = diagnosis(e);
      return () -> failed.accept(why);
    }
  }

  /** Without a result VRRP and systemd would wait for ever, and no attempt would follow. */
  private void deliver(Plane plane) {
    try {
      opened.accept(plane);
    } catch (RuntimeException e) {
      failed.accept(diagnosis(e));
      throw e;
    }
  }

  private static Diagnosis diagnosis(Throwable failure) {
    return failure instanceof PlaneException known
        ? known.diagnosis()
        : Diagnosis.of(ErrorText.of(failure, LOG));
  }

  /**
   * The plane is not needed any more: what is being loaded goes away, and the rest is not begun.
   * Waits for that, at most this long.
   */
  public void giveUp(long millis) {
    Thread opening = thread;
    if (opening != null && underWay()) {
      // Only once: a second interrupt would disturb its cleanup.
      opening.interrupt();
    }
    long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
    while (underWay() && System.nanoTime() < end) {
      SyscallInterrupter verifying = breaker;
      if (verifying != null) {
        verifying.strike();
      }
      await(STRIKE_MILLIS);
    }
  }

  /** Whether the plane is being opened. */
  public boolean underWay() {
    return !over.isDone();
  }

  /**
   * Waits until the plane is loaded or has failed; later tasks of the core thread then run after
   * the result.
   */
  public void await(long millis) {
    try {
      over.get(millis, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException e) {
      // The plane is still being loaded, as its state shows.
    }
  }
}
