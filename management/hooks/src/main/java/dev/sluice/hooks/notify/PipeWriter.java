package dev.sluice.hooks.notify;

import dev.sluice.config.model.global.GlobalDefs.Fifo;
import dev.sluice.config.model.script.ScriptUser;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.hooks.script.ScriptRunner;
import dev.sluice.linux.Accounts;
import dev.sluice.linux.ByteText;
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
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One pipe that gets a line for every change, with the script that may read it. Lines that the pipe
 * cannot take, because nobody reads it, wait here; of those the oldest are dropped first, with an
 * event that has their number. A script that ends is started again, after a pause that grows.
 *
 * <p>A reader that follows another one gets all present states, because the lines that the first
 * has read are gone.
 */
final class PipeWriter implements AutoCloseable {
  /** Limit of lines that wait when the pipe (64 KiB, some 2000 lines) is full. */
  static final int WAITING = 4096;

  private static final long RETRY_MILLIS = 100;
  private static final long LONGEST_PAUSE_MILLIS = 60_000;
  private static final long GOODBYE_MILLIS = 500;

  private final Fifo config;
  private final ScriptRunner runner;
  private final ScheduledExecutorService timers;
  private final Consumer<JournalEvent> journal;
  private final NamedPipe pipe;
  private final Deque<byte[]> waiting = new ArrayDeque<>();
  private ScriptRunner.@Nullable Run reader;
  private long pauseMillis = 1_000;
  private long dropped;
  private boolean retrying;
  private boolean closed;

  private final Newcomer newcomer;
  private final KnownReaders audience = new KnownReaders();

  /** Objects that had a line since the pipe was opened. */
  private final Set<String> reported = new HashSet<>();

  private boolean hadReader;

  /** Called when there is a new reader. */
  interface Newcomer {
    /**
     * Requests the present states, which come by {@link PipeWriter#tell}.
     *
     * @param first whether nobody has read the pipe before: every line is still in it
     */
    void came(PipeWriter at, boolean first);
  }

  private PipeWriter(
      Fifo config,
      NamedPipe pipe,
      ScriptRunner runner,
      ScheduledExecutorService timers,
      Consumer<JournalEvent> journal,
      Newcomer newcomer) {
    this.newcomer = newcomer;
    this.config = config;
    this.pipe = pipe;
    this.runner = runner;
    this.timers = timers;
    this.journal = journal;
  }

  /**
   * Opens the pipe and starts its script.
   *
   * @param standard the owner of a pipe that names none; null: our user
   */
  static PipeWriter open(
      Fifo config,
      @Nullable ScriptUser standard,
      ScriptRunner runner,
      ScheduledExecutorService timers,
      Consumer<JournalEvent> journal,
      Newcomer newcomer)
      throws IOException {
    ScriptUser owner = config.user() != null ? config.user() : standard;
    int uid = -1;
    int gid = -1;
    if (owner != null) {
      Accounts.User user =
          Accounts.user(owner.user())
              .orElseThrow(() -> new IOException("there is no user " + owner.user()));
      uid = user.uid();
      OptionalInt group =
          owner.group() == null ? OptionalInt.of(user.gid()) : Accounts.group(owner.group());
      gid = group.orElseThrow(() -> new IOException("there is no group " + owner.group()));
    }
    NamedPipe pipe =
        NamedPipe.open(
            Path.of(Objects.requireNonNull(config.path())),
            Umask.permissions("rw-r--r--", "rw-r--r--"),
            uid,
            gid);
    var writer = new PipeWriter(config, pipe, runner, timers, journal, newcomer);
    writer.startReader();
    return writer;
  }

  Fifo config() {
    return config;
  }

  /** The pipe's path. */
  Path path() {
    return pipe.path();
  }

  /** Takes the present readers, after one has opened or closed the pipe. */
  void looked(Set<Integer> reading, Set<Integer> living) {
    boolean first;
    synchronized (this) {
      ScriptRunner.Run own = reader;
      if (own != null) {
        audience.knows((int) own.process().pid()); // asked for when it was started
      }
      if (closed || !audience.isNew(reading, living)) {
        return;
      }
      first = !hadReader && dropped == 0;
      hadReader = true;
    }
    newcomer.came(this, first);
  }

  /** Writes a line about an object. */
  void write(String object, String line) {
    synchronized (this) {
      reported.add(object);
    }
    write(line);
  }

  /**
   * Writes an object's state.
   *
   * @param missing only if it had no line yet
   */
  void tell(String object, String line, boolean missing) {
    synchronized (this) {
      if (!reported.add(object) && missing) {
        return;
      }
    }
    write(line);
  }

  /** Writes a line, now or when there is room. */
  synchronized void write(String line) {
    if (closed) {
      return;
    }
    byte[] bytes = ByteText.bytes(line + "\n");
    if (bytes.length > NamedPipe.MOST) {
      return;
    }
    waiting.add(bytes);
    flush();
    if (waiting.size() > WAITING) {
      waiting.removeFirst();
      // Reported now and then, not for each line.
      if (Long.bitCount(++dropped) == 1) {
        journal.accept(
            new JournalEvent.NotifyFailed(
                "nobody reads " + config.path() + ": " + dropped + " lines were dropped so far"));
      }
    }
  }

  private void flush() {
    try {
      for (byte[] next = waiting.peek(); next != null; next = waiting.peek()) {
        if (!pipe.write(next)) {
          retryLater();
          return;
        }
        waiting.remove();
      }
    } catch (IOException e) {
      waiting.clear();
      journal.accept(new JournalEvent.NotifyFailed(String.valueOf(e.getMessage())));
    }
  }

  private void retryLater() {
    if (!retrying) {
      retrying = true;
      later(
          () -> {
            retrying = false;
            flush();
          },
          RETRY_MILLIS);
    }
  }

  private void later(Runnable task, long millis) {
    try {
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
    } catch (RejectedExecutionException e) {
      closed = true; // the daemon ends
    }
  }

  private void startReader() {
    boolean another;
    synchronized (this) {
      if (config.script() == null || closed) {
        return;
      }
      another = hadReader;
      hadReader = true;
      runReader();
    }
    if (another) {
      newcomer.came(this, false);
    }
  }

  private void runReader() {
    long begun = System.nanoTime();
    ScriptRunner.Run run =
        runner.start(
            Objects.requireNonNull(config.script()),
            List.of(pipe.path().toString()),
            Duration.ZERO);
    reader = run;
    var _ =
        run.outcome()
            .thenAccept(
                outcome -> readerEnded(outcome, Duration.ofNanos(System.nanoTime() - begun)));
  }

  private synchronized void readerEnded(ScriptRunner.Outcome outcome, Duration lived) {
    if (closed) {
      return;
    }
    if (lived.toMillis() > LONGEST_PAUSE_MILLIS) {
      pauseMillis = 1_000;
    }
    journal.accept(
        new JournalEvent.NotifyFailed(
            "the script that reads "
                + config.path()
                + " ended ("
                + outcome.evidence()
                + "): it is started again in "
                + pauseMillis / 1000
                + " s"));
    later(this::startReader, pauseMillis);
    pauseMillis = Math.min(2 * pauseMillis, LONGEST_PAUSE_MILLIS);
  }

  /**
   * Closes the pipe, and removes it if we have made it. Its script sees the end, has a moment to
   * process the last lines, and is ended then.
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
      run = reader;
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
      end(run);
    }
  }

  private static void end(ScriptRunner.Run run) {
    Subprocess process = run.process();
    if (!gone(run)) {
      process.terminate();
      if (!gone(run)) {
        process.kill();
      }
    }
  }

  private static boolean gone(ScriptRunner.Run run) {
    try {
      Object _ = run.gone().get(GOODBYE_MILLIS, TimeUnit.MILLISECONDS);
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
