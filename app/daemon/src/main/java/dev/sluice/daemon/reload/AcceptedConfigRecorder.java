package dev.sluice.daemon.reload;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.rollout.FileSet;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.Readers;
import dev.sluice.api.rollout.StoredRevision;
import dev.sluice.config.LoadResult;
import dev.sluice.daemon.history.AcceptedConfigStore;
import dev.sluice.daemon.history.ChangeNote;
import dev.sluice.linux.FileError;
import dev.sluice.linux.LimitedFile;
import dev.sluice.linux.thread.BackgroundPoll;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Adds the files that the daemon accepts or refuses to the {@link AcceptedConfigStore}.
 * Configuration files are usually edited in place, so their old text would otherwise be lost.
 *
 * <p>The files are read on the main thread, because they may be edited again at any time. The store
 * is written on a background executor, so that a slow disk does not delay a reload.
 */
final class AcceptedConfigRecorder {
  private static final System.Logger LOG = System.getLogger(AcceptedConfigRecorder.class.getName());

  private final AcceptedConfigStore store;
  private final Executor disk;
  private final BackgroundPoll retry;

  /** The newest files if writing them failed. Only the disk executor sets this field. */
  private volatile @Nullable Accepted unwritten;

  private CompletableFuture<?> lastWrite = CompletableFuture.completedFuture(null);

  /**
   * Files that wait to be written.
   *
   * @param mainOnly whether the included files could not be read as the daemon has loaded them
   * @param keepsLists whether access lists of an earlier revision stay active
   */
  private record Accepted(
      Path main,
      FileSet files,
      boolean mainOnly,
      boolean keepsLists,
      List<String> errors,
      String source,
      StoredRevision.Note note,
      Instant at) {}

  AcceptedConfigRecorder(RuntimeDir directories, Executor disk) {
    this.store = new AcceptedConfigStore(directories);
    this.disk = disk;
    this.retry = new BackgroundPoll("storing the accepted configuration", disk, 0);
  }

  /** Returns the checksums of the loaded files, by their {@link FileText#name}. */
  static Map<String, String> checksums(LoadResult loaded, Path main) {
    Map<String, String> all = new TreeMap<>();
    loaded.text().checksums().forEach((path, sum) -> all.put(RolloutPreview.name(path, main), sum));
    return all;
  }

  /** Saves the daemon's files, which a start or a reload has just applied. */
  void onAccepted(Path main, LoadResult loaded, String source) {
    Map<String, String> checksums = checksums(loaded, main);
    FileSet files = readInstalled(main, checksums.keySet());
    Map<String, String> installed = files.checksums();
    if (!Objects.equals(installed.get(FileText.MAIN), checksums.get(FileText.MAIN))) {
      return; // The file was edited during the reload, so its text has never been active.
    }
    boolean complete = installed.equals(checksums);
    var accepted =
        new Accepted(
            main,
            complete ? files : new FileSet(files.find(FileText.MAIN).stream().toList()),
            !complete,
            loaded.keptAccessList().isPresent(),
            List.copyOf(BrokenConfigReloadGuard.identities(loaded)),
            source,
            ChangeNote.take(store.runtime()).orElse(ChangeNote.by("")),
            Instant.now());
    lastWrite = CompletableFuture.runAsync(() -> write(accepted, false), disk);
  }

  /** Returns the write of the last accepted files, which may still be running. */
  CompletableFuture<?> lastWrite() {
    return lastWrite;
  }

  /** Returns the newest revision with these files. */
  Optional<StoredRevision> find(Path main, LoadResult loaded) {
    Map<String, String> checksums = checksums(loaded, main);
    return store.all().filter(revision -> revision.matches(checksums)).findFirst();
  }

  /**
   * Returns whether these files had an error with this identity when they were last accepted. If
   * that is unknown, every error counts as an old one.
   */
  Predicate<String> errorsOf(Path main, LoadResult loaded) {
    return find(main, loaded)
        .map(StoredRevision::details)
        .map(StoredRevision.Details::errors)
        .<Predicate<String>>map(errors -> Set.copyOf(errors)::contains)
        .orElse(_ -> true);
  }

  /** Remembers a refusal for the next start, if the refused files are the installed files. */
  void onRefused(Path main, LoadResult refused, LoadResult active) {
    var refusal = new StoredRevision.Refusal(checksums(refused, main), checksums(active, main));
    if (refusal.refused().equals(refusal.active())
        || !readInstalled(main, refusal.refused().keySet()).checksums().equals(refusal.refused())) {
      return;
    }
    disk.execute(() -> {
      try {
        store.storeRefusal(refusal);
      } catch (IOException e) {
        LOG.log(
            System.Logger.Level.WARNING,
            "a restart would load the refused file {0}, because the refusal cannot be stored: {1}",
            main,
            FileError.reason(e));
      }
    });
  }

  private static FileSet readInstalled(Path main, Set<String> names) {
    List<FileText> files = new ArrayList<>();
    for (String name : names) {
      Path file = name.equals(FileText.MAIN) ? main : main.resolveSibling(name);
      try {
        FileError.requireRegularFile(file.toRealPath());
        files.add(
            FileText.of(name, LimitedFile.read(file), Readers.of(file, main.resolveSibling(""))));
      } catch (IOException _) {
        // The caller notices the missing file when it compares the checksums.
      }
    }
    return new FileSet(files);
  }

  /** Retries a failed write, since a full disk may have space again. Called once a second. */
  void tick() {
    if (unwritten != null) {
      retry.startIfDue(
          System.nanoTime(),
          () -> Optional.ofNullable(unwritten).ifPresent(accepted -> write(accepted, true)));
    }
  }

  private void write(Accepted accepted, boolean isRetry) {
    byte[] main = accepted.files.find(FileText.MAIN).orElseThrow().bytes();
    String lossMessage = "the plain copy of an earlier configuration is lost";
    StoredRevision.Note note = accepted.note;
    try {
      var details =
          new StoredRevision.Details(
              note.author(),
              note.rolledOut() == null,
              others(accepted),
              note.copies(),
              accepted.errors,
              accepted.mainOnly,
              accepted.keepsLists);
      // A retry may concern only the plain copy.
      if (!isRetry
          || store
              .newest()
              .filter(newest -> newest.millis() == accepted.at.toEpochMilli())
              .isEmpty()) {
        store.add(accepted.files, accepted.source, details, accepted.at);
      }
      if (isRetry) {
        store.mainFiles().addAgain(main, lossMessage);
      } else {
        store.mainFiles().add(main, lossMessage);
      }
      unwritten = null;
    } catch (IOException e) {
      unwritten = accepted;
      LOG.log(
          isRetry ? System.Logger.Level.DEBUG : System.Logger.Level.WARNING,
          "''sluice rollback'' will not be able to restore this configuration after the next change: cannot write {0}: {1}; it is retried every second",
          store.folder(),
          FileError.reason(e));
    }
  }

  /** Returns the files of the last rollout that only other directors include. */
  private List<FileText> others(Accepted accepted) {
    List<String> rolledOut = accepted.note.rolledOut();
    // Without a rollout, there are none, and the newest revision need not be read.
    if (!Files.exists(store.rolloutFile())) {
      return List.of();
    }
    List<FileText> known =
        rolledOut == null
            ? store.currentOthers()
            : readInstalled(accepted.main, Set.copyOf(rolledOut)).files();
    return known.stream().filter(file -> accepted.files.find(file.name()).isEmpty()).toList();
  }
}
