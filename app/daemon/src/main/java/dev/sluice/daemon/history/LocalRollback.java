package dev.sluice.daemon.history;

import dev.sluice.api.ExitCode;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.config.Candidate;
import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.request.Request;
import dev.sluice.api.rollout.ChangePreview;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.RunningFiles;
import dev.sluice.api.rollout.StoredRevision;
import dev.sluice.daemon.process.RuntimeDirCheck;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Performs {@code sluice rollback} on this director alone. Without an ID, it undoes the newest of
 * these: a trial, edits that were never loaded, and the last accepted change. A dry run and a real
 * rollback follow the same plan, so they give the same description.
 */
public final class LocalRollback {
  private final LocalDirectorFiles host;
  private final String author;
  private final boolean force;
  private final RunningFiles running;
  private OptionalLong restored = OptionalLong.empty();

  /** Reads the daemon's state, for one call of {@link #run}. */
  public LocalRollback(LocalDirectorFiles host, String author, boolean force) {
    this.host = host;
    this.author = author;
    this.force = force;
    this.running = host.running();
  }

  /**
   * Previews the rollback, and carries it out if the preview is confirmed. Otherwise returns the
   * preview.
   *
   * @param id the revision to restore, or null
   */
  public ReloadAnswer run(@Nullable Long id, Predicate<ReloadAnswer> confirm) {
    try (var _ = RuntimeDirCheck.actAsDaemon(host.runtime)) {
      if (id != null) {
        return restore(host.store.target(id), "", confirm);
      }
      if (running.trial() != RunningFiles.Trial.NONE) {
        return endTrial(confirm);
      }
      if (!hasEdits(running.checksums())) {
        return restore(host.store.target(previous()), "", confirm);
      }
      StoredRevision active =
          host.store
              .newest()
              .filter(newest -> newest.matches(running.checksums()))
              .orElseThrow(() ->
                  CommandException.failed(
                      "the files have edits that were never loaded, and the active configuration is not stored; 'sluice history' lists the stored ones"));
      return restore(
          host.store.target(active.number()),
          "only the edits that were never loaded are discarded",
          confirm);
    }
  }

  private boolean hasEdits(Map<String, String> accepted) {
    return running.added().stream().anyMatch(this::mayRemove)
        || accepted.entrySet().stream()
            .anyMatch(file ->
                !host.read(file.getKey())
                    .map(FileText::checksum)
                    .equals(Optional.of(file.getValue())));
  }

  /** Returns the newest revision that differs from what runs. */
  private long previous() {
    long parent = 0;
    for (Iterator<StoredRevision> all = host.store.history().iterator(); all.hasNext(); ) {
      StoredRevision revision = all.next();
      if (!revision.matches(running.checksums())) {
        return revision.number();
      }
      parent = revision.parent();
      if (!revision.copies().isEmpty()) {
        break;
      }
    }
    if (parent == 0) {
      throw new CommandException(
          ExitCode.NO,
          "no configuration is on trial, and no previous one is stored in "
              + host.store.folder()
              + ": nothing to roll back to");
    }
    return parent;
  }

  private ReloadAnswer endTrial(Predicate<ReloadAnswer> confirm) {
    Optional<StoredRevision> before = host.store.newest();
    String active =
        "the trial ends, and %s is active again"
                .formatted(
                    before.map(StoredRevision::describe).orElse("the configuration before it"))
            + before
                .filter(revision -> hasEdits(revision.files().checksums()))
                .map(_ -> "; the files still have edits, which another rollback discards")
                .orElse("");
    var request = new Request.Rollback();
    return finish(
        host.daemon.request(Request.Guarded.of(request, true, null), ReloadAnswer.class),
        confirm,
        () -> host.daemon.request(request, ReloadAnswer.class),
        List.of(),
        active);
  }

  private ReloadAnswer restore(
      StoredRevision.Target target, String discarded, Predicate<ReloadAnswer> confirm) {
    StoredRevision revision = target.revision();
    if (target.confined() && !force) {
      throw CommandException.failed(confinedRefusal(revision));
    }
    try (var staged =
        StagedFiles.named(host.runtime, Candidate.nameOfRevision(revision.number()))) {
      Map<String, FileText> files = new TreeMap<>();
      revision.files().files().forEach(file -> files.put(file.name(), file));
      stage(staged, files, revision);
      ChangePreview preview =
          host.daemon.request(new Request.Preview(staged.candidate(), force), ChangePreview.class);
      List<String> remarks =
          new ArrayList<>(Stream.of(discarded).filter(text -> !text.isEmpty()).toList());
      List<String> foreign = foreign(files, preview);
      for (String name : foreign) {
        host.read(name).ifPresent(file -> files.put(name, file));
        remarks.add(running.path(name) + " stays as it is, because sluice has not installed it");
      }
      if (!foreign.isEmpty()) {
        stage(staged, files, revision);
      }
      if (revision.lacksIncludes() && running.files().size() > 1) {
        remarks.add("its included files are not stored, so the present ones stay");
      }
      List<String> removed =
          preview.strays().stream().filter(name -> !files.containsKey(name)).toList();
      var change =
          new LocalChange(host, staged.candidate(), List.copyOf(files.values()), removed, force);
      var copies = new CopiedFiles(host);
      remarks.addAll(change.keptEdits());
      remarks.addAll(copies.restore(target.copies(), preview, running, true));
      List<String> written = new ArrayList<>();
      Stream.concat(change.writtenNames().stream(), copies.names().stream())
          .filter(name ->
              !name.equals(FileText.MAIN)
                  || preview.changes().isEmpty()
                  || Files.isSymbolicLink(host.path(name)))
          .forEach(name -> written.add(describeFile(host.path(name)) + " is restored"));
      removed.forEach(name -> written.add(running.path(name) + " removed"));
      boolean stays =
          revision.matches(running.checksums())
              && target.copies().isEmpty()
              && running.trial() == RunningFiles.Trial.NONE;
      restored = stays ? OptionalLong.empty() : OptionalLong.of(revision.number());
      remarks.addFirst(revision.describe() + (stays ? " stays active" : " is active again"));
      var note = new StoredRevision.Note(author, null, copies.history(preview));
      return finish(
          copies.withAddedFiles(preview, change::dryRun),
          confirm,
          () -> change.install(copies, note),
          written,
          String.join("; ", remarks));
    }
  }

  /** A link may point to another file than it did, and that file gets the text. */
  private static String describeFile(Path path) {
    return path
        + (Files.isSymbolicLink(path)
            ? ", which is a link to " + ConfigFileReplacer.of(path.toString()).file() + ","
            : "");
  }

  /** Returns the revision that {@link #run} has made active instead of another one. */
  public OptionalLong restored() {
    return restored;
  }

  /** Returns why a revision is not restored unless the operator insists. */
  public static String confinedRefusal(StoredRevision revision) {
    return revision.describe()
        + " stems from the confined mode, and root would run its scripts: read the output of --dry-run --force first, and then add --force";
  }

  private void stage(StagedFiles staged, Map<String, FileText> files, StoredRevision revision) {
    if (revision.lacksIncludes()) {
      staged.writeMain(revision.files().find(FileText.MAIN).orElseThrow().bytes());
    } else {
      staged.write(host.main(), List.copyOf(files.values()));
    }
  }

  /** Returns the files that the rollback would remove or overwrite, but that are not sluice's. */
  private List<String> foreign(Map<String, FileText> files, ChangePreview preview) {
    Map<String, String> active = running.checksums();
    Stream<String> overwritten =
        files.values().stream()
            .filter(file -> !active.containsKey(file.name()))
            .filter(file ->
                host.read(file.name())
                    .filter(other -> !other.base64().equals(file.base64()))
                    .isPresent())
            .map(FileText::name);
    return Stream.concat(preview.strays().stream(), overwritten)
        .filter(name -> !mayRemove(name))
        .toList();
  }

  private boolean mayRemove(String name) {
    return host.mayRemove(name) && !running.isKey(name);
  }

  private static ReloadAnswer finish(
      ReloadAnswer dryRun,
      Predicate<ReloadAnswer> confirm,
      Supplier<ReloadAnswer> action,
      List<String> written,
      String active) {
    ReloadAnswer preview = describe(dryRun, written, active);
    return confirm.test(preview) ? describe(action.get(), written, active) : preview;
  }

  private static ReloadAnswer describe(ReloadAnswer answer, List<String> written, String active) {
    return answer.refusal() != null
        ? answer
        : answer.describing(
            Stream.concat(answer.changes().stream(), written.stream()).toList(),
            answer.newErrors(),
            active);
  }
}
