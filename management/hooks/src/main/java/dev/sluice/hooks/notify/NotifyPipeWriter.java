package dev.sluice.hooks.notify;

import dev.sluice.config.model.global.GlobalDefs.Fifo;
import dev.sluice.config.model.script.ScriptUser;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.hooks.script.ScriptRunner;
import dev.sluice.linux.LosslessUtf8;
import dev.sluice.linux.UnixAccounts;
import dev.sluice.linux.loop.NamedPipe;
import dev.sluice.linux.process.Subprocess;
import dev.sluice.linux.process.Umask;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes state changes to one notify pipe without blocking, and supervises the script that reads
 * the pipe, if one is configured. A script that exits is restarted with an exponential backoff.
 *
 * <p>When the pipe is full because nobody reads it, lines are queued in memory. When that queue is
 * full too, the oldest lines are dropped, and a journal event reports their number. A reader that
 * replaces an earlier one gets the current state of all objects, because the lines that the earlier
 * reader consumed are gone.
 *
 * <p>{@link NotifyFifos} creates the writers. The journal's thread, timers and {@link
 * PipeReaderWatch} all call a writer, so its state is guarded by its lock.
 */
final class NotifyPipeWriter implements AutoCloseable {
  /**
   * The maximum number of lines that are queued in memory while the pipe is full. The pipe itself
   * holds 64 KiB, or about 2000 lines.
   */
  static final int QUEUE_CAPACITY = 4096;

  private static final long RETRY_MILLIS = 100;
  private static final long MAX_BACKOFF_MILLIS = 60_000;
  private static final long EXIT_TIMEOUT_MILLIS = 500;

  private final Fifo config;
  private final ScriptRunner runner;
  private final ScheduledExecutorService timers;
  private final Consumer<JournalEvent> journal;
  private final NamedPipe pipe;
  private final Deque<byte[]> pendingLines = new ArrayDeque<>();
  private ScriptRunner.@Nullable Run readerScript;
  private long backoffMillis = 1_000;
  private long dropped;
  private boolean retrying;
  private boolean closed;

  private final NewReaderListener newReaderListener;
  private final KnownPipeReaders knownReaders = new KnownPipeReaders();

  /**
   * The objects (instances, groups, services and servers) about which a line has been written since
   * the pipe was opened.
   */
  private final Set<String> reportedObjects = new HashSet<>();

  private boolean hadReader;

  /** Is notified when a new process starts to read the pipe. */
  interface NewReaderListener {
    /**
     * Requests the current states, which arrive later through {@link NotifyPipeWriter#writeState}.
     *
     * @param first whether this is the first reader, so that every line is still in the pipe
     */
    void onNewReader(NotifyPipeWriter at, boolean first);
  }

  private NotifyPipeWriter(
      Fifo config,
      NamedPipe pipe,
      ScriptRunner runner,
      ScheduledExecutorService timers,
      Consumer<JournalEvent> journal,
      NewReaderListener newReaderListener) {
    this.newReaderListener = newReaderListener;
    this.config = config;
    this.pipe = pipe;
    this.runner = runner;
    this.timers = timers;
    this.journal = journal;
  }

  /**
   * Opens the pipe and starts its script.
   *
   * @param defaultUser the pipe's owner if the configuration names none, or null for the daemon's
   *     user
   */
  static NotifyPipeWriter open(
      Fifo config,
      @Nullable ScriptUser defaultUser,
      ScriptRunner runner,
      ScheduledExecutorService timers,
      Consumer<JournalEvent> journal,
      NewReaderListener newReaderListener)
      throws IOException {
    ScriptUser owner = config.user() != null ? config.user() : defaultUser;
    int uid = -1;
    int gid = -1;
    if (owner != null) {
      UnixAccounts.User user =
          UnixAccounts.user(owner.user())
              .orElseThrow(() -> new IOException("there is no user " + owner.user()));
      uid = user.uid();
      OptionalInt group =
          owner.group() == null ? OptionalInt.of(user.gid()) : UnixAccounts.group(owner.group());
      gid = group.orElseThrow(() -> new IOException("there is no group " + owner.group()));
    }
    NamedPipe pipe =
        NamedPipe.open(
            Path.of(Objects.requireNonNull(config.path())),
            Umask.permissions("rw-r--r--", "rw-r--r--"),
            uid,
            gid);
    var writer = new NotifyPipeWriter(config, pipe, runner, timers, journal, newReaderListener);
    writer.startReader();
    return writer;
  }

  Fifo config() {
    return config;
  }

  Path path() {
    return pipe.path();
  }

  /** Handles a scan of the pipe's readers, and notifies the listener if they are new. */
  void onReadersScanned(Set<Integer> reading, Set<Integer> living) {
    boolean first;
    synchronized (this) {
      ScriptRunner.Run script = readerScript;
      if (script != null) {
        knownReaders.markKnown(
            // The states for our own script were requested when it started.
            (int) script.process().pid());
      }
      if (closed || !knownReaders.isNew(reading, living)) {
        return;
      }
      first = !hadReader && dropped == 0;
      hadReader = true;
    }
    newReaderListener.onNewReader(this, first);
  }

  /** Writes a line, and records that the object has been reported. */
  void write(String object, String line) {
    synchronized (this) {
      reportedObjects.add(object);
    }
    write(line);
  }

  /**
   * Writes an object's current state.
   *
   * @param onlyMissing whether to skip the object if the pipe has already had a line about it
   */
  void writeState(String object, String line, boolean onlyMissing) {
    synchronized (this) {
      if (!reportedObjects.add(object) && onlyMissing) {
        return;
      }
    }
    write(line);
  }

  /**
   * Writes a line, or queues it while the pipe is full. A line that is too long for a single write
   * is dropped.
   */
  synchronized void write(String line) {
    if (closed) {
      return;
    }
    byte[] bytes = LosslessUtf8.bytes(line + "\n");
    if (bytes.length > NamedPipe.MAX_WRITE_BYTES) {
      return;
    }
    pendingLines.add(bytes);
    flush();
    if (pendingLines.size() > QUEUE_CAPACITY) {
      pendingLines.removeFirst();
      // Report only the 1st, 2nd, 4th, 8th and so on, to avoid flooding the journal.
      if (Long.bitCount(++dropped) == 1) {
        journal.accept(
            new JournalEvent.NotifyFailed(
                "nobody reads " + config.path() + ": " + dropped + " lines were dropped so far"));
      }
    }
  }

  private void flush() {
    try {
      for (byte[] next = pendingLines.peek(); next != null; next = pendingLines.peek()) {
        if (!pipe.write(next)) {
          retryLater();
          return;
        }
        pendingLines.remove();
      }
    } catch (IOException e) {
      pendingLines.clear();
      journal.accept(new JournalEvent.NotifyFailed(String.valueOf(e.getMessage())));
    }
  }

  private void retryLater() {
    if (!retrying) {
      retrying = true;
      schedule(
          () -> {
            retrying = false;
            flush();
          },
          RETRY_MILLIS);
    }
  }

  private void schedule(Runnable task, long millis) {
    var _ =
        timers.schedule(
            () -> {
              synchronized (this) {
                if (!closed) {
                  task.run();
                }
              }
            },
            millis,
            TimeUnit.MILLISECONDS);
  }

  private void startReader() {
    boolean replacesReader;
    synchronized (this) {
      if (config.script() == null || closed) {
        return;
      }
      replacesReader = hadReader;
      hadReader = true;
      runReader();
    }
    if (replacesReader) {
      newReaderListener.onNewReader(this, false);
    }
  }

  private void runReader() {
    long begun = System.nanoTime();
    ScriptRunner.Run run =
        runner.start(
            Objects.requireNonNull(config.script()),
            List.of(pipe.path().toString()),
            Duration.ZERO);
    readerScript = run;
    var _ =
        run.outcome()
            .thenAccept(
                outcome -> onReaderExit(outcome, Duration.ofNanos(System.nanoTime() - begun)));
  }

  private synchronized void onReaderExit(ScriptRunner.Outcome outcome, Duration lived) {
    if (closed) {
      return;
    }
    // The script ran for a long time, so reset the backoff.
    if (lived.toMillis() > MAX_BACKOFF_MILLIS) {
      backoffMillis = 1_000;
    }
    journal.accept(
        new JournalEvent.NotifyFailed(
            "the script that reads "
                + config.path()
                + " ended ("
                + outcome.evidence()
                + "): it is started again in "
                + backoffMillis / 1000
                + " s"));
    schedule(this::startReader, backoffMillis);
    backoffMillis = Math.min(2 * backoffMillis, MAX_BACKOFF_MILLIS);
  }

  /**
   * Closes the pipe, and removes it if sluice created it. The script sees the end of the file, gets
   * a moment to process the last lines, and is then terminated.
   */
  @Override
  public void close() {
    ScriptRunner.Run run;
    synchronized (this) {
      if (closed) {
        return;
      }
      flush();
      closed = true;
      run = readerScript;
      pipe.close();
      if (pipe.created()) {
        try {
          boolean _ = Files.deleteIfExists(pipe.path());
        } catch (IOException e) {
          journal.accept(
              new JournalEvent.NotifyFailed("cannot remove the pipe " + config.path() + ": " + e));
        }
      }
    }
    if (run != null) {
      stopReader(run);
    }
  }

  private static void stopReader(ScriptRunner.Run run) {
    Subprocess process = run.process();
    if (!awaitExit(run)) {
      process.terminate();
      if (!awaitExit(run)) {
        process.kill();
      }
    }
  }

  private static boolean awaitExit(ScriptRunner.Run run) {
    try {
      Object _ = run.gone().get(EXIT_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    } catch (java.util.concurrent.ExecutionException e) {
      return true;
    } catch (java.util.concurrent.TimeoutException e) {
      return false;
    }
  }
}
