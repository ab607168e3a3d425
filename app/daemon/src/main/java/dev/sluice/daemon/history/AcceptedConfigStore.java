package dev.sluice.daemon.history;

import dev.sluice.api.ApiJson;
import dev.sluice.api.RuntimeDir;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.rollout.FileSet;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.LastRollout;
import dev.sluice.api.rollout.StoredRevision;
import dev.sluice.api.rollout.StoredRevision.Copy;
import dev.sluice.api.rollout.StoredRevision.Details;
import dev.sluice.linux.FileError;
import dev.sluice.linux.process.DaemonUser;
import dev.sluice.linux.state.AtomicFile;
import dev.sluice.linux.state.StateFileChecksum;
import dev.sluice.linux.state.TwoVersionTextStore;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The configurations that this director has accepted, in its state directory. Every start, reload,
 * {@code apply} and rollback ends with the daemon adding a {@link StoredRevision} here, and every
 * command takes earlier files from here. Only the daemon writes revisions.
 *
 * <p>The store also holds the record of the last rollout, and {@link #mainFiles plain copies} for
 * operators and for 0.4.0. {@link EarlierReleases} turns these into revisions where a release has
 * stored nothing else. All methods block on the disk.
 */
public record AcceptedConfigStore(RuntimeDir runtime) {
  private static final String PRIVATE = "rw-------";
  private static final Pattern REVISION_FILE = Pattern.compile("[1-9]\\d{0,17}\\.json");
  private static final int MAX_REVISIONS = 16;
  private static final long MAX_BYTES = 32_000_000;

  /** The active revision and its parent are kept and compared whatever their size. */
  private static final int MIN_REVISIONS = 2;

  /** How much of the history each change is compared with, and sends through ssh. */
  private static final long RECENT_BYTES = 4_000_000;

  /**
   * Returns the newest revision and its ancestors, up to the first that is missing or damaged. Each
   * is read when the stream reaches it.
   */
  public Stream<StoredRevision> history() {
    return Stream.iterate(
            newest(), Optional::isPresent, last -> revision(last.orElseThrow().parent()))
        .map(Optional::orElseThrow);
  }

  /** Returns the beginning of the {@link #history} that is cheap to compare with. */
  public List<StoredRevision> recent() {
    return history().limit(countWithin(RECENT_BYTES)).toList();
  }

  /** Returns every intact revision, newest first. */
  public Stream<StoredRevision> all() {
    return numbers().stream().flatMap(number -> revision(number).stream());
  }

  /** Returns a revision, with what a rollback to it has to undo. */
  public StoredRevision.Target target(long number) {
    StoredRevision revision =
        revision(number)
            .orElseThrow(() ->
                CommandException.failed(
                    "configuration %d %s; 'sluice history' lists this director's configurations"
                        .formatted(
                            number, numbers().contains(number) ? "is damaged" : "is not stored")));
    // 0.4.0 has only the record of the last rollout for what revisions now hold themselves.
    Optional<LastRollout> last = revision.details() == null ? lastRollout() : Optional.empty();
    List<Copy> later = new ArrayList<>();
    all()
        .takeWhile(other -> other.number() > number)
        .forEach(other -> {
          later.addAll(0, other.copies());
          last.filter(record ->
                  other.details() == null && record.installs(other) && !record.installs(revision))
              .ifPresent(
                  record -> later.addAll(0, record.copies().stream().map(Copy::of).toList()));
        });
    Map<String, Copy> net = new TreeMap<>();
    for (Copy copy : later) {
      net.merge(
          copy.name(),
          copy,
          (first, next) -> new Copy(first.name(), first.before(), next.after(), first.replaced()));
    }
    net.values().removeIf(copy -> Objects.equals(copy.before(), copy.after()));
    return new StoredRevision.Target(
        revision, others(revision), List.copyOf(net.values()), isConfined(revisionFile(number)));
  }

  /** Returns the files that only other directors included at the time of this revision. */
  public List<FileText> others(StoredRevision revision) {
    if (revision.details() != null) {
      return revision.details().others();
    }
    return lastRollout().stream()
        .flatMap(last -> last.after().files().stream())
        .filter(file -> all().noneMatch(any -> any.files().find(file.name()).isPresent()))
        .toList();
  }

  /** Returns the {@link #others} that the next local change keeps: none that nobody has read. */
  public List<FileText> currentOthers() {
    return newest()
        .filter(revision -> !isConfined(revisionFile(revision.number())))
        .filter(revision -> revision.details() != null || !isConfined(rolloutFile()))
        .map(this::others)
        .orElse(List.of());
  }

  /** When the confined mode ends, the files that nobody has read keep the daemon's user. */
  private boolean isConfined(Path file) {
    return DaemonUser.controls(file) && !DaemonUser.controls(runtime.state());
  }

  /** Returns the record that {@code rollback --all} needs, or empty if there is no valid record. */
  public Optional<LastRollout> lastRollout() {
    return read(rolloutFile(), LastRollout.class).filter(last -> last.number() > 0);
  }

  /** Replaces the record of the last rollout, or deletes it if {@code last} is null. */
  public void storeRollout(@Nullable LastRollout last) throws IOException {
    if (last == null) {
      boolean _ = AtomicFile.deleteSynced(rolloutFile());
    } else {
      write(rolloutFile(), last);
    }
  }

  /** Returns the file that holds the {@link #lastRollout}. */
  public Path rolloutFile() {
    return runtime.state().resolve("rollout.json");
  }

  /** Returns the plain copies of the active and the previous main file. */
  public TwoVersionTextStore mainFiles() {
    return new TwoVersionTextStore(runtime.runningFile(), runtime.previousFile());
  }

  /**
   * Adds a revision unless it would repeat the newest one, and forgets a refusal. Call this before
   * the {@link #mainFiles} get the new text.
   */
  public void add(FileSet files, String source, Details details, Instant now) throws IOException {
    boolean _ = AtomicFile.deleteSynced(refusalFile());
    StoredRevision parent = newest().orElse(null);
    boolean upgraded = parent == null || parent.details() == null;
    long written = parent == null ? 0 : revisionFile(parent.number()).toFile().lastModified();
    List<StoredRevision> imported = EarlierReleases.revisions(this, parent, written, files);
    for (StoredRevision older : imported) {
      parent = append(parent, older.millis(), older.source(), older.files(), older.details());
    }
    // At the end of the confined mode, 0.4.0 has marked only these files.
    Optional<Path> marked =
        Stream.of(runtime.previousFile(), rolloutFile()).filter(this::isConfined).findFirst();
    if (marked.isPresent() && (upgraded || !imported.isEmpty())) {
      for (long number : numbers()) {
        Path _ = Files.setOwner(revisionFile(number), Files.getOwner(marked.get()));
      }
    }
    if (parent != null
        && parent.files().checksums().equals(files.checksums())
        && parent.lacksIncludes() == details.mainOnly()
        && details.copies().isEmpty()
        && (details.local()
            || new FileSet(others(parent))
                .checksums()
                .equals(new FileSet(details.others()).checksums()))
        && !isConfined(revisionFile(parent.number()))) {
      return;
    }
    var _ = append(parent, now.toEpochMilli(), source, files, details);
    // An old revision may have an access list that is still active.
    if (!details.keepsLists()) {
      for (long old : numbers().stream().skip(countWithin(MAX_BYTES)).toList()) {
        Files.delete(revisionFile(old));
      }
    }
  }

  private StoredRevision append(
      @Nullable StoredRevision parent,
      long millis,
      String source,
      FileSet files,
      @Nullable Details details)
      throws IOException {
    long number = numbers().stream().findFirst().orElse(0L) + 1;
    var revision =
        new StoredRevision(
            number, parent == null ? 0 : parent.number(), millis, source, files, details);
    write(revisionFile(number), revision);
    return revision;
  }

  /** Returns how many of the newest revisions fit into the limits. */
  private int countWithin(long maxBytes) {
    int count = 0;
    long bytes = 0;
    for (long number : numbers()) {
      bytes += revisionFile(number).toFile().length();
      if (count == MAX_REVISIONS || (count >= MIN_REVISIONS && bytes > maxBytes)) {
        break;
      }
      count++;
    }
    return count;
  }

  /** Remembers for the next start that the installed files were refused. */
  public void storeRefusal(StoredRevision.Refusal refusal) throws IOException {
    write(refusalFile(), refusal);
  }

  /** Returns the files that stayed active when the files with these checksums were refused. */
  public Optional<FileSet> activeInsteadOf(Map<String, String> refused) {
    return read(refusalFile(), StoredRevision.Refusal.class)
        .filter(refusal -> refused.equals(refusal.refused()))
        .flatMap(refusal ->
            newest()
                .map(StoredRevision::files)
                .filter(files -> files.checksums().equals(refusal.active())));
  }

  /** Returns the configuration that was accepted last, unless it is damaged. */
  public Optional<StoredRevision> newest() {
    return numbers().stream().findFirst().flatMap(this::revision);
  }

  private Optional<StoredRevision> revision(long number) {
    return read(revisionFile(number), StoredRevision.class)
        .filter(stored -> stored.number() == number && stored.parent() < number);
  }

  /** Returns the numbers of the stored revisions, highest first. */
  private List<Long> numbers() {
    String[] names = folder().toFile().list();
    return Stream.ofNullable(names)
        .flatMap(Stream::of)
        .filter(name -> REVISION_FILE.matcher(name).matches())
        .map(name -> Long.valueOf(name.substring(0, name.indexOf('.'))))
        .sorted(Comparator.reverseOrder())
        .toList();
  }

  /** Returns the folder of the revisions. */
  public Path folder() {
    return runtime.state().resolve("revisions");
  }

  private Path revisionFile(long number) {
    return folder().resolve(number + ".json");
  }

  private Path refusalFile() {
    return folder().resolve("refused.json");
  }

  private static <T> Optional<T> read(Path file, Class<T> type) {
    try {
      FileError.requireRegularFile(file);
      return Optional.of(ApiJson.from(type, StateFileChecksum.JSON.verify(Files.readString(file))));
    } catch (IOException | RuntimeException _) {
      // A damaged record counts as missing, so that it is never installed or started.
      return Optional.empty();
    }
  }

  /** Writes a file that belongs to the daemon's user, even if a command runs as root. */
  private void write(Path file, Object value) throws IOException {
    AtomicFile.createFolderOf(file);
    AtomicFile.writeSynced(
        file,
        StateFileChecksum.JSON.add(ApiJson.toJson(value)).getBytes(StandardCharsets.UTF_8),
        PRIVATE,
        tempFile -> {
          var daemon = Files.getOwner(runtime.directory());
          if (!daemon.equals(Files.getOwner(tempFile))) {
            Path _ = Files.setOwner(tempFile, daemon);
          }
        });
  }
}
