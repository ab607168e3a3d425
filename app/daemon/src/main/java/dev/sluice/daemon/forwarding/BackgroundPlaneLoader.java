package dev.sluice.daemon.forwarding;

import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.ExceptionMessages;
import dev.sluice.linux.NativeHeap;
import dev.sluice.linux.SyscallInterrupter;
import dev.sluice.lvs.DataPlane;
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
 * Loads the data plane on a thread of its own, because the kernel may need seconds to verify the
 * eBPF programs. VRRP and the health checks keep running meanwhile. The loaded plane, or the reason
 * for the failure, is delivered on the core thread.
 *
 * <p>The loading thread inherits the network namespace of the thread that starts it. {@link
 * DataPlaneController} calls {@link #start} on the core thread. Any thread may call the other
 * methods.
 */
final class BackgroundPlaneLoader {
  private static final System.Logger LOG = System.getLogger(BackgroundPlaneLoader.class.getName());
  private static final long INTERRUPT_INTERVAL_MILLIS = 2;

  private final Executor core;
  private final Consumer<DataPlane> onLoaded;
  private final Consumer<Diagnosis> onFailed;
  private volatile CompletableFuture<Void> finished = CompletableFuture.completedFuture(null);
  private volatile @Nullable Thread thread;
  private volatile @Nullable SyscallInterrupter interrupter;

  /**
   * Creates the loader without loading anything.
   *
   * @param onLoaded receives the plane, on the core thread
   * @param onFailed receives the reason why loading failed, on the core thread
   */
  public BackgroundPlaneLoader(
      Executor core, Consumer<DataPlane> onLoaded, Consumer<Diagnosis> onFailed) {
    this.core = core;
    this.onLoaded = onLoaded;
    this.onFailed = onFailed;
  }

  /**
   * Starts loading the plane. Each attempt delivers one result, and the caller must wait for it
   * before starting another attempt.
   */
  public void start(Supplier<DataPlane> opener) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    finished = done;
    Thread loading =
        Thread.ofPlatform()
            .name("sluice-plane")
            .daemon()
            .unstarted(() -> {
              try {
                interrupter = SyscallInterrupter.ofThisThread();
                // Queue the result before the waiting threads are released.
                core.execute(load(opener));
              } finally {
                done.complete(null);
              }
            });
    thread = loading;
    try {
      loading.start();
    } catch (OutOfMemoryError e) {
      // The host cannot start another thread. The director tries again only after a result.
      Diagnosis cause = Diagnosis.of("no thread could be started: " + e.getMessage());
      core.execute(() -> onFailed.accept(cause));
      done.complete(null);
    }
  }

  /** Loads the plane, and returns the task that delivers the result on the core thread. */
  private Runnable load(Supplier<DataPlane> opener) {
    try {
      DataPlane plane = opener.get();
      // Loading the programs temporarily takes about 15 MB of native memory.
      NativeHeap.trim();
      return () -> deliver(plane);
    } catch (CancellationException e) {
      return () -> {};
    } catch (RuntimeException | Error e) {
      Diagnosis cause = diagnosis(e);
      return () -> onFailed.accept(cause);
    }
  }

  /**
   * Delivers the plane, and reports a failure if the callback throws. Without a result, VRRP and
   * systemd would wait forever, and no further attempt would start.
   */
  private void deliver(DataPlane plane) {
    try {
      onLoaded.accept(plane);
    } catch (RuntimeException e) {
      onFailed.accept(diagnosis(e));
      throw e;
    }
  }

  private static Diagnosis diagnosis(Throwable failure) {
    return failure instanceof PlaneException known
        ? known.diagnosis()
        : Diagnosis.of(ExceptionMessages.of(failure, LOG));
  }

  /**
   * Cancels loading because the plane is no longer needed. The programs that are being loaded are
   * discarded, and the remaining ones are skipped. Waits until the loading thread has finished or
   * the timeout expires.
   */
  public void cancel(long timeoutMillis) {
    Thread loadingThread = thread;
    if (loadingThread != null && isLoading()) {
      // Interrupt only once, because a second interrupt would disturb the thread's cleanup.
      loadingThread.interrupt();
    }
    long deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
    while (isLoading() && System.nanoTime() < deadlineNanos) {
      // Only a signal aborts the kernel's verifier. libbpf retries some calls, so signal
      // repeatedly.
      SyscallInterrupter currentInterrupter = interrupter;
      if (currentInterrupter != null) {
        currentInterrupter.interrupt();
      }
      await(INTERRUPT_INTERVAL_MILLIS);
    }
  }

  /** Returns whether the plane is being loaded. */
  public boolean isLoading() {
    return !finished.isDone();
  }

  /**
   * Waits until loading has succeeded or failed, or the timeout expires. Once loading has ended,
   * any task submitted to the core thread runs after the result has been delivered.
   */
  public void await(long timeoutMillis) {
    try {
      finished.get(timeoutMillis, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException e) {
      // The plane is still being loaded, which the caller can see from its state.
    }
  }
}
