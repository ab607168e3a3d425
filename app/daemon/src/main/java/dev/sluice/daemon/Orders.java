package dev.sluice.daemon;

import dev.sluice.daemon.process.DaemonSignal;
import dev.sluice.daemon.reload.ReloadFiles;
import dev.sluice.linux.loop.SignalFd;
import dev.sluice.linux.thread.Supervisor;
import dev.sluice.report.dbus.BusService;
import dev.sluice.report.dump.Dumps;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The queue of orders to the daemon, carried out one after the other. Signals come by {@link
 * SignalFd}; {@link DaemonSignal#heed} has made that possible. Where it could not, the JVM handles
 * them, and only its shutdown by SIGTERM or SIGINT is noticed.
 */
final class Orders implements BusService.Daemon, AutoCloseable {
  private static final System.Logger LOG = System.getLogger(Orders.class.getName());
  private static final long STOP_SECONDS = 8;

  private final BlockingQueue<LifeOrder> queue = new LinkedBlockingQueue<>();
  private final CountDownLatch over = new CountDownLatch(1);
  private final ReloadFiles files;

  /** That is being carried out; null: none. */
  private volatile @Nullable LifeOrder current;

  /** Begins to receive signals; call it before other threads are started. */
  Orders(ReloadFiles files) {
    this.files = files;
    if (Arrays.stream(DaemonSignal.numbers()).allMatch(SignalFd::blocked)) {
      SignalFd signals = SignalFd.open(DaemonSignal.numbers());
      Thread _ = Supervisor.start("sluice-signals", () -> false, () -> read(signals));
    } else {
      LOG.log(
          System.Logger.Level.WARNING,
          "the daemon cannot handle signals here: SIGTERM stops it, but other signals may kill it and leave its addresses behind; use 'sluice reload' and 'sluice stop', and start"
              + " it with the launcher 'sluice'");
      Runtime.getRuntime().addShutdownHook(new Thread(this::lastWish, "sluice-shutdown"));
    }
  }

  private void read(SignalFd signals) {
    while (true) {
      int number = signals.take();
      DaemonSignal.of(number).ifPresent(signal -> add(new LifeOrder.Signalled(signal)));
    }
  }

  /** Stops the daemon before the JVM shuts down. */
  private void lastWish() {
    if (over.getCount() == 0) {
      return;
    }
    add(new LifeOrder.Signalled(DaemonSignal.TERM));
    try {
      boolean _ = over.await(STOP_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Adds an order. A pending one is not added twice, as with signals in the kernel. */
  void add(LifeOrder order) {
    if (!queue.contains(order)) {
      queue.add(order);
    }
  }

  /** Adds an order when this time has passed. */
  void addAfter(Duration time, LifeOrder order) {
    CompletableFuture.delayedExecutor(time.toMillis(), TimeUnit.MILLISECONDS, Runnable::run)
        .execute(() -> add(order));
  }

  @Override
  public void dump(Dumps.Kind kind) {
    var order = new LifeOrder.Dump(kind, new CompletableFuture<>());
    add(order);
    boolean _ = order.written().join();
  }

  @Override
  public void reload() {
    add(new LifeOrder.Signalled(DaemonSignal.HUP));
  }

  /** Whether an order to stop is pending. */
  boolean endWaits() {
    return queue.stream()
        .anyMatch(order ->
            switch (order) {
              case LifeOrder.Stop _ -> true;
              case LifeOrder.Reload _,
                  LifeOrder.Diff _,
                  LifeOrder.Inspect<?> _,
                  LifeOrder.Dump _,
                  LifeOrder.Apply _,
                  LifeOrder.Rollback _,
                  LifeOrder.EndTrial _ ->
                  false;
              case LifeOrder.Signalled(DaemonSignal signal) ->
                  signal == DaemonSignal.TERM || signal == DaemonSignal.INT;
            });
  }

  /** The files by which other programs order and await reloads. */
  ReloadFiles files() {
    return files;
  }

  /** Waits for the next order, which may be a reload whose time has come. */
  LifeOrder take() throws InterruptedException {
    current = null;
    LifeOrder next = null;
    while (next == null) {
      if (files.isDue(Instant.now())) {
        reload();
      }
      next = queue.poll(files.nanosToNextLook(Instant.now()), TimeUnit.NANOSECONDS);
    }
    current = next;
    return next;
  }

  /** Whether another configuration is being put into force, which may take a while. */
  boolean changesConfiguration() {
    return switch (current) {
      case LifeOrder.Reload _, LifeOrder.Apply _, LifeOrder.Rollback _, LifeOrder.EndTrial _ ->
          true;
      case LifeOrder.Signalled(DaemonSignal signal) -> signal == DaemonSignal.HUP;
      case LifeOrder.Diff _, LifeOrder.Inspect<?> _, LifeOrder.Dump _, LifeOrder.Stop _ -> false;
      case null -> false;
    };
  }

  /** Lets a JVM that shuts down go on: the daemon has ended. */
  @Override
  public void close() {
    over.countDown();
  }
}
