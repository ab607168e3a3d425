package dev.sluice.linux.state;

import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.FileError;
import dev.sluice.linux.thread.StallMonitor;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A small file in which the daemon saves state for its next start, such as runtime overrides. Each
 * save replaces the whole file atomically.
 *
 * <p>Writes run on a background thread, because a stalled disk, as during a snapshot, must not keep
 * the daemon's core thread from processing health check results. The owner calls {@link #save} with
 * the new text, and several queued saves are merged into one write. {@link #await} waits for the
 * write, and the owner calls {@link #tick} periodically to retry a failed one.
 */
public final class StateFile {
  private static final System.Logger LOG = System.getLogger(StateFile.class.getName());

  /** The idle time after which the writing thread ends. Most daemons never need that thread. */
  private static final long IDLE_SECONDS = 10;

  private static final int PREFIX_BYTES = 256;

  private final Path path;
  private final String description;
  private final String loss;
  private final String permissions;
  private final Executor disk;
  private final StateFileChecksum checksum;

  /** Whether writes are synced, so that the file survives a power failure. */
  private final boolean synced;

  /**
   * Supplies the newest text that has not been written yet, or is null. Queued writes thus share
   * one text and one sync.
   */
  private final AtomicReference<@Nullable Supplier<@Nullable String>> pending =
      new AtomicReference<>();

  /**
   * The pattern that the beginning of an existing file must match before the file is overwritten.
   * Null for a file in one of the daemon's own directories.
   */
  private final @Nullable Pattern expectedPrefix;

  /** The text that the file should contain, or null if the file should not exist. */
  private volatile @Nullable String desiredText;

  /** Why the last write failed, or null if it succeeded. */
  private volatile @Nullable String writeError;

  /** Completes when the most recently scheduled write has finished. */
  private volatile CompletableFuture<Void> lastWrite = CompletableFuture.completedFuture(null);

  /**
   * Creates a handle for a file in the runtime directory, which a reboot empties. Nothing is
   * written yet.
   *
   * @param description a plural noun phrase that names the content in the log, such as "rules made
   *     by hand"
   * @param permissions such as {@code rw-r--r--}
   * @param disk runs the write operations, one at a time
   */
  public static StateFile runtime(
      Path path,
      String description,
      String permissions,
      StateFileChecksum checksum,
      Executor disk) {
    return new StateFile(
        path, description, loss(description), null, permissions, checksum, false, disk);
  }

  /**
   * Creates a handle like {@link #runtime}, but for the state directory, so each write is synced to
   * the disk.
   */
  public static StateFile persistent(
      Path path,
      String description,
      String permissions,
      StateFileChecksum checksum,
      Executor disk) {
    return new StateFile(
        path, description, loss(description), null, permissions, checksum, true, disk);
  }

  private static String loss(String description) {
    return "changes of " + description + " would not survive a kill of this daemon";
  }

  /**
   * Creates a file that another program reads, at a path that the operator has chosen.
   *
   * @param loss a sentence that describes the consequence if the file cannot be written
   * @param expectedPrefix matches the beginning of every text; an existing file that begins
   *     differently is neither replaced nor removed
   */
  public StateFile(
      Path path,
      String description,
      String loss,
      @Nullable Pattern expectedPrefix,
      String permissions,
      Executor disk) {
    this(path, description, loss, expectedPrefix, permissions, StateFileChecksum.NONE, false, disk);
  }

  private StateFile(
      Path path,
      String description,
      String loss,
      @Nullable Pattern expectedPrefix,
      String permissions,
      StateFileChecksum checksum,
      boolean synced,
      Executor disk) {
    this.checksum = checksum;
    this.synced = synced;
    this.expectedPrefix = expectedPrefix;
    this.loss = loss;
    this.path = path;
    this.description = description;
    this.permissions = permissions;
    this.disk = disk;
  }

  /**
   * Returns a single-threaded executor for file access, whose thread ends when it is idle.
   *
   * @param work names the tasks if one hangs, such as "storing the runtime overrides"
   */
  public static Executor thread(String work) {
    var thread =
        new ThreadPoolExecutor(
            1,
            1,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            task -> Thread.ofPlatform().name("sluice-state").daemon().unstarted(task));
    thread.allowCoreThreadTimeOut(true);
    return task ->
        thread.execute(() -> {
          try (var _ = StallMonitor.during(work, StallMonitor.Kind.IO)) {
            task.run();
          }
        });
  }

  /**
   * Reads the state that the previous daemon stored, on the calling thread. A truncated or damaged
   * file is not used at all, and is reported to {@link DamagedStateFiles}.
   *
   * @param parser must throw a {@link RuntimeException} for an incomplete text
   * @return the parsed state, or empty if the file is missing or damaged
   */
  public <T> Optional<T> load(Function<String, T> parser) {
    return load(path, checksum, description + " are lost", parser);
  }

  /**
   * Reads and verifies a state file that its owner writes directly with {@link AtomicFile}.
   *
   * @param loss the consequence of a damaged file, as for {@link DamagedStateFiles#setAside}
   */
  public static <T> Optional<T> load(
      Path path, StateFileChecksum checksum, String loss, Function<String, T> parser) {
    if (!Files.exists(path, LinkOption.NOFOLLOW_LINKS)) {
      return Optional.empty();
    }
    String cause = "its content is not valid";
    try {
      FileError.requireRegularFile(path);
      String stored = Files.readString(path);
      try {
        stored = checksum.verify(stored);
      } catch (IllegalArgumentException e) {
        cause = String.valueOf(e.getMessage());
        throw e;
      }
      return Optional.of(parser.apply(stored));
    } catch (CharacterCodingException | RuntimeException _) {
      // Do not report the parser's message. It may quote the file, and more users may see the
      // status than may read the file.
      DamagedStateFiles.setAside(path, loss, cause);
    } catch (IOException e) {
      DamagedStateFiles.setAside(path, loss, FileError.reason(e));
    }
    return Optional.empty();
  }

  public Path path() {
    return path;
  }

  /** Returns whether the last write has finished, successfully or not. */
  public boolean isWritten() {
    return lastWrite.isDone();
  }

  /** Returns why the last write failed, or null if it succeeded or is still in progress. */
  public @Nullable String writeError() {
    return writeError;
  }

  /**
   * Schedules a write of the file.
   *
   * @param text the new content, or null to delete the file
   */
  public void save(@Nullable String text) {
    saveResultOf(() -> text);
  }

  /**
   * Schedules a write like {@link #save}, but builds the text on the writing thread. Use it for
   * long texts.
   */
  public void saveResultOf(Supplier<@Nullable String> text) {
    pending.set(text);
    lastWrite = CompletableFuture.runAsync(this::writeIfPending, disk);
  }

  private void writeIfPending() {
    Supplier<@Nullable String> text = pending.getAndSet(null);
    if (text != null) {
      desiredText = text.get();
      write();
    }
  }

  /** Retries a failed write, because a full disk may have space again. */
  public void tick() {
    if (pending.get() != null && lastWrite.isDone()) {
      // The writing thread could not be started for the last save.
      lastWrite = CompletableFuture.runAsync(this::writeIfPending, disk);
    } else if (writeError != null && lastWrite.isDone()) {
      save(desiredText);
    }
  }

  /**
   * Retries a failed write like {@link #tick}, and also rewrites the file if it has been deleted.
   */
  public void restore() {
    tick();
    if (desiredText != null && lastWrite.isDone()) {
      lastWrite = CompletableFuture.runAsync(this::writeIfGone, disk);
    }
  }

  private void writeIfGone() {
    if (Files.notExists(path)) {
      write();
    }
  }

  /**
   * Waits up to this many milliseconds for the last write to succeed or fail, and logs a warning on
   * a timeout.
   */
  public void await(long millis) {
    try {
      lastWrite.get(millis, TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "changes of {0} would not survive a kill of this daemon yet: the disk of {1} does not"
              + " answer; they are written as soon as it does",
          description,
          path);
    } catch (ExecutionException e) {
      throw new IllegalStateException(e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Waits like {@link #await}, on behalf of a command that has changed the state.
   *
   * @return a warning for the operator, or null if the change has been saved for the next start
   */
  public @Nullable String awaitOrExplain(long millis) {
    await(millis);
    String why = isWritten() ? writeError : "the disk does not answer";
    return why == null
        ? null
        : "active, but lost with the next start of the daemon: cannot write "
            + path
            + ": "
            + why
            + "; it is retried every second";
  }

  /**
   * Returns a warning for the daemon's status while the file cannot be written, and otherwise an
   * empty map.
   */
  public Map<Path, Diagnosis> warnings() {
    String why = writeError;
    return why == null
        ? Map.of()
        : Map.of(path, Diagnosis.of(loss + ": cannot write " + path + ": " + why));
  }

  private boolean isForeignFile() throws IOException {
    if (expectedPrefix == null || !Files.exists(path)) {
      return false;
    }
    if (!Files.isRegularFile(path)) {
      return true;
    }
    try (var in = Files.newInputStream(path)) {
      String first = new String(in.readNBytes(PREFIX_BYTES), StandardCharsets.ISO_8859_1);
      return !first.isEmpty() && !expectedPrefix.matcher(first).lookingAt();
    }
  }

  private void write() {
    String text = desiredText;
    try {
      if (isForeignFile()) {
        if (text == null) {
          return;
        }
        throw new IOException(
            "the file has other content, which would be overwritten; choose another path");
      }
      DamagedStateFiles.beforeReplacing(path);
      if (text == null) {
        boolean _ = synced ? AtomicFile.deleteSynced(path) : Files.deleteIfExists(path);
      } else if (synced) {
        AtomicFile.createFolderOf(path);
        AtomicFile.writeSynced(
            path, checksum.add(text).getBytes(StandardCharsets.UTF_8), permissions);
      } else {
        Files.createDirectories(path.getParent());
        AtomicFile.write(path, checksum.add(text), permissions);
      }
      DamagedStateFiles.replaced(path);
      if (writeError != null) {
        writeError = null;
        LOG.log(
            System.Logger.Level.INFO,
            "{0} can be written again, and the {1} are saved",
            path,
            description);
      }
    } catch (IOException e) {
      String reason = FileError.reason(e);
      if (!reason.equals(writeError)) {
        writeError = reason;
        LOG.log(
            System.Logger.Level.WARNING,
            "{0}: cannot write {1}: {2}; it is retried every second",
            loss,
            path,
            reason);
      }
    }
  }
}
