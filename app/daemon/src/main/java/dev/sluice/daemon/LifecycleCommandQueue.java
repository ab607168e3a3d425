package dev.sluice.daemon;

import dev.sluice.daemon.process.DaemonSignal;
import dev.sluice.daemon.reload.ReloadControlFiles;
import dev.sluice.linux.loop.SignalFd;
import dev.sluice.linux.thread.ThreadSupervisor;
import dev.sluice.report.dbus.DbusAdapter;
import dev.sluice.report.dump.KeepalivedDumpWriter;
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
 * The queue of commands, such as reload, dump and stop, that {@link Daemon} executes one at a time
 * on the main thread. Any thread may add a command; only the main thread calls {@link #take}.
 *
 * <p>The queue also turns signals into commands. A dedicated thread reads them from a {@link
 * SignalFd}, which requires that {@link DaemonSignal#ensureBlocked} has blocked them. If they could
 * not be blocked, the JVM handles the signals, and a shutdown hook notices only SIGTERM and SIGINT.
 */
final class LifecycleCommandQueue implements DbusAdapter.Daemon, AutoCloseable {
  private static final System.Logger LOG = System.getLogger(LifecycleCommandQueue.class.getName());
  private static final long STOP_TIMEOUT_SECONDS = 8;

  private final BlockingQueue<LifecycleCommand> queue = new LinkedBlockingQueue<>();
  private final CountDownLatch terminated = new CountDownLatch(1);
  private final ReloadControlFiles reloadFiles;

  /** The command that is being executed, or null if there is none. */
  private volatile @Nullable LifecycleCommand current;

  /** Starts to receive signals. Create the queue before any other thread is started. */
  LifecycleCommandQueue(ReloadControlFiles reloadFiles) {
    this.reloadFiles = reloadFiles;
    if (Arrays.stream(DaemonSignal.numbers()).allMatch(SignalFd::blocked)) {
      SignalFd signals = SignalFd.open(DaemonSignal.numbers());
      Thread _ = ThreadSupervisor.start("sluice-signals", () -> false, () -> readSignals(signals));
    } else {
      LOG.log(
          System.Logger.Level.WARNING,
          "the daemon cannot handle signals here: SIGTERM stops it, but other signals may kill it and leave its addresses behind; use 'sluice reload' and 'sluice stop', and start"
              + " it with the launcher 'sluice'");
      Runtime.getRuntime().addShutdownHook(new Thread(this::onJvmShutdown, "sluice-shutdown"));
    }
  }

  private void readSignals(SignalFd signals) {
    while (true) {
      int number = signals.take();
      DaemonSignal.of(number).ifPresent(signal -> add(new LifecycleCommand.Signal(signal)));
    }
  }

  /**
   * The shutdown hook: requests a stop, and delays the JVM's shutdown until the daemon has stopped
   * or the timeout expires.
   */
  private void onJvmShutdown() {
    if (terminated.getCount() == 0) {
      return;
    }
    add(new LifecycleCommand.Signal(DaemonSignal.TERM));
    try {
      boolean _ = terminated.await(STOP_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Adds a command, unless an equal command is already pending. The kernel merges pending signals
   * in the same way.
   */
  void add(LifecycleCommand command) {
    if (!queue.contains(command)) {
      queue.add(command);
    }
  }

  /** Adds a command after a delay. */
  void addAfter(Duration delay, LifecycleCommand command) {
    CompletableFuture.delayedExecutor(delay.toMillis(), TimeUnit.MILLISECONDS, Runnable::run)
        .execute(() -> add(command));
  }

  @Override
  public void dump(KeepalivedDumpWriter.Kind kind) {
    var command = new LifecycleCommand.Dump(kind, new CompletableFuture<>());
    add(command);
    boolean _ = command.written().join();
  }

  @Override
  public void reload() {
    add(new LifecycleCommand.Signal(DaemonSignal.HUP));
  }

  /** Returns whether a command that stops the daemon is waiting in the queue. */
  boolean isStopPending() {
    return queue.stream()
        .anyMatch(command ->
            switch (command) {
              case LifecycleCommand.Stop _ -> true;
              case LifecycleCommand.Reload _,
                  LifecycleCommand.Diff _,
                  LifecycleCommand.Query<?> _,
                  LifecycleCommand.Dump _,
                  LifecycleCommand.Apply _,
                  LifecycleCommand.Rollback _,
                  LifecycleCommand.EnableScripts _,
                  LifecycleCommand.EndTrial _ ->
                  false;
              case LifecycleCommand.Signal(DaemonSignal signal) ->
                  signal == DaemonSignal.TERM || signal == DaemonSignal.INT;
            });
  }

  /** Returns the files through which other programs schedule reloads and wait for them. */
  ReloadControlFiles reloadFiles() {
    return reloadFiles;
  }

  /**
   * Blocks until the next command is available. While it waits, it also queues the reload that the
   * {@code reload_time_file} schedules.
   */
  LifecycleCommand take() throws InterruptedException {
    current = null;
    LifecycleCommand next = null;
    while (next == null) {
      if (reloadFiles.pollSchedule(Instant.now())) {
        reload();
      }
      next = queue.poll(reloadFiles.nanosUntilNextPoll(Instant.now()), TimeUnit.NANOSECONDS);
    }
    current = next;
    return next;
  }

  /**
   * Returns whether the current command activates another configuration, which may take a while.
   */
  boolean isChangingConfiguration() {
    return switch (current) {
      case LifecycleCommand.Reload _,
          LifecycleCommand.Apply _,
          LifecycleCommand.Rollback _,
          LifecycleCommand.EnableScripts _,
          LifecycleCommand.EndTrial _ ->
          true;
      case LifecycleCommand.Signal(DaemonSignal signal) -> signal == DaemonSignal.HUP;
      case LifecycleCommand.Diff _,
          LifecycleCommand.Query<?> _,
          LifecycleCommand.Dump _,
          LifecycleCommand.Stop _ ->
          false;
      case null -> false;
    };
  }

  /** Signals that the daemon has stopped, so that a waiting shutdown hook lets the JVM exit. */
  @Override
  public void close() {
    terminated.countDown();
  }
}
