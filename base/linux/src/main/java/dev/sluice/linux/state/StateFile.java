package dev.sluice.linux.state;

import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.FileError;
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
 * A small file that a successor of this daemon reads, replaced as a whole.
 *
 * <p>Another thread writes it: a disk that does not answer, as during a snapshot, must not keep the
 * core thread from the results of checks. {@link #await} waits for the file, and {@link #tick}
 * tries again what the disk refused.
 */
public final class StateFile {
  private static final System.Logger LOG = System.getLogger(StateFile.class.getName());

  /** Time after which the writing thread ends; most daemons never need one. */
  private static final long IDLE_SECONDS = 10;

  private static final int BEGINNING_BYTES = 256;

  private final Path path;
  private final String content;
  private final String loss;
  private final String permissions;
  private final Executor disk;
  private final Checksum checksum;

  /** Whether it has to survive a power cut. */
  private final boolean synced;

  /** Makes a text that is newer than the last write; queued writes share one text and one sync. */
  private final AtomicReference<@Nullable Supplier<@Nullable String>> pending =
      new AtomicReference<>();

  /** How the file begins; null: it lies in a directory of the daemon's own. */
  private final @Nullable Pattern beginning;

  /** The wanted text of the file; null: there should be none. */
  private volatile @Nullable String wanted;

  /** Why the file does not have this text; null: it does. */
  private volatile @Nullable String refusal;

  /** The last writing. */
  private volatile CompletableFuture<Void> writing = CompletableFuture.completedFuture(null);

  /**
   * A file of the runtime directory, which a boot empties; nothing is written yet.
   *
   * @param content in a few words for the log, in the plural: "rules made by hand"
   * @param permissions as {@code rw-r--r--}
   * @param disk runs the write operations, one after the other
   */
  public static StateFile runtime(
      Path path, String content, String permissions, Checksum checksum, Executor disk) {
    return new StateFile(path, content, loss(content), null, permissions, checksum, false, disk);
  }

  /** As {@link #runtime}, for the state directory: each write is synced to the disk. */
  public static StateFile persistent(
      Path path, String content, String permissions, Checksum checksum, Executor disk) {
    return new StateFile(path, content, loss(content), null, permissions, checksum, true, disk);
  }

  private static String loss(String content) {
    return "changes of " + content + " would not survive a kill of this daemon";
  }

  /**
   * One that another program reads, at a path that the operator chose.
   *
   * @param loss what it means that it cannot be written, in a sentence
   * @param beginning of each text; a file that begins otherwise is neither replaced nor removed
   */
  public StateFile(
      Path path,
      String content,
      String loss,
      @Nullable Pattern beginning,
      String permissions,
      Executor disk) {
    this(path, content, loss, beginning, permissions, Checksum.NONE, false, disk);
  }

  private StateFile(
      Path path,
      String content,
      String loss,
      @Nullable Pattern beginning,
      String permissions,
      Checksum checksum,
      boolean synced,
      Executor disk) {
    this.checksum = checksum;
    this.synced = synced;
    this.beginning = beginning;
    this.loss = loss;
    this.path = path;
    this.content = content;
    this.permissions = permissions;
    this.disk = disk;
  }

  /** A thread that writes such files, and ends when it has nothing to do. */
  public static Executor thread() {
    var thread =
        new ThreadPoolExecutor(
            1,
            1,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            task -> Thread.ofPlatform().name("sluice-state").daemon().unstarted(task));
    thread.allowCoreThreadTimeOut(true);
    return thread;
  }

  /**
   * Reads what a predecessor stored, on the calling thread. A file that is cut off or damaged is
   * not used in part: it goes to {@link LostState}.
   *
   * @param parser throws a {@link RuntimeException} for a text that is not whole
   * @return empty: there is no file, or it is lost
   */
  public <T> Optional<T> load(Function<String, T> parser) {
    return load(path, checksum, content + " are lost", parser);
  }

  /**
   * The same for a file that its owner writes with {@link AtomicFile}.
   *
   * @param loss as for {@link LostState#setAside}
   */
  public static <T> Optional<T> load(
      Path path, Checksum checksum, String loss, Function<String, T> parser) {
    if (!Files.exists(path, LinkOption.NOFOLLOW_LINKS)) {
      return Optional.empty();
    }
    String cause = "its content is not valid";
    try {
      FileError.demandRegular(path);
      String stored = Files.readString(path);
      try {
        stored = checksum.verify(stored);
      } catch (IllegalArgumentException e) {
        cause = String.valueOf(e.getMessage());
        throw e;
      }
      return Optional.of(parser.apply(stored));
    } catch (CharacterCodingException | RuntimeException _) {
      // A parser's message may quote the file, and the status is shown to more people than that.
      LostState.setAside(path, loss, cause);
    } catch (IOException e) {
      LostState.setAside(path, loss, FileError.reason(e));
    }
    return Optional.empty();
  }

  /** Where it lies. */
  public Path path() {
    return path;
  }

  /** Whether the disk has answered to the last text. */
  public boolean isWritten() {
    return writing.isDone();
  }

  /** Why a successor would not find the last text; null: it would, or it is being written. */
  public @Nullable String refusal() {
    return refusal;
  }

  /**
   * Has the file written.
   *
   * @param text null: there should be none
   */
  public void keep(@Nullable String text) {
    keepResultOf(() -> text);
  }

  /** As {@link #keep}, for a long text: the writing thread makes it. */
  public void keepResultOf(Supplier<@Nullable String> text) {
    pending.set(text);
    writing = CompletableFuture.runAsync(this::writeIfPending, disk);
  }

  private void writeIfPending() {
    Supplier<@Nullable String> text = pending.getAndSet(null);
    if (text != null) {
      wanted = text.get();
      write();
    }
  }

  /** Tries again after a failure, as a full disk may have room by now. */
  public void tick() {
    if (refusal != null && writing.isDone()) {
      keep(wanted);
    }
  }

  /** As {@link #tick}; also writes the file again if somebody has removed it. */
  public void restore() {
    tick();
    if (wanted != null && writing.isDone()) {
      writing = CompletableFuture.runAsync(this::writeIfGone, disk);
    }
  }

  private void writeIfGone() {
    if (Files.notExists(path)) {
      write();
    }
  }

  /** Waits until the file is written, or the disk has refused it; at most this long. */
  public void await(long millis) {
    try {
      writing.get(millis, TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "changes of {0} would not survive a kill of this daemon yet: the disk of {1} does not"
              + " answer; they are written as soon as it does",
          content,
          path);
    } catch (ExecutionException e) {
      throw new IllegalStateException(e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * As {@link #await}, for a command that has changed something.
   *
   * @return a sentence for its operator; null: a successor would find the change
   */
  public @Nullable String awaitOrExplain(long millis) {
    await(millis);
    String why = isWritten() ? refusal : "the disk does not answer";
    return why == null
        ? null
        : "active, but lost with the next start of the daemon: cannot write "
            + path
            + ": "
            + why
            + "; it is retried every second";
  }

  /** For the status: an entry while the disk refuses the file, else none. */
  public Map<Path, Diagnosis> warnings() {
    String why = refusal;
    return why == null
        ? Map.of()
        : Map.of(path, Diagnosis.of(loss + ": cannot write " + path + ": " + why));
  }

  private boolean isAnothers() throws IOException {
    if (beginning == null || !Files.exists(path)) {
      return false;
    }
    if (!Files.isRegularFile(path)) {
      return true;
    }
    try (var in = Files.newInputStream(path)) {
      String first = new String(in.readNBytes(BEGINNING_BYTES), StandardCharsets.ISO_8859_1);
      return !first.isEmpty() && !beginning.matcher(first).lookingAt();
    }
  }

  private void write() {
    String text = wanted;
    try {
      if (isAnothers()) {
        if (text == null) {
          return;
        }
        throw new IOException(
            "the file has other content, which would be overwritten; choose another path");
      }
      LostState.beforeReplacing(path);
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
      LostState.replaced(path);
      if (refusal != null) {
        refusal = null;
        LOG.log(
            System.Logger.Level.INFO,
            "{0} can be written again, and the {1} are saved",
            path,
            content);
      }
    } catch (IOException e) {
      String reason = FileError.reason(e);
      if (!reason.equals(refusal)) {
        refusal = reason;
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
