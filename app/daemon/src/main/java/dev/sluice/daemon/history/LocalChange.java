package dev.sluice.daemon.history;

import dev.sluice.api.command.CommandException;
import dev.sluice.api.config.Candidate;
import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.request.Request;
import dev.sluice.api.rollout.FileSet;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.StoredRevision;
import dev.sluice.daemon.process.RuntimeDirCheck;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Replaces configuration files on this director alone, for {@code apply} and {@code rollback}. The
 * files first run on trial, so a text that the daemon refuses is never installed. A text that the
 * daemon has not accepted is kept before it is replaced.
 */
public final class LocalChange {
  /** If the installation dies, the previous configuration returns after this time. */
  private static final int TRIAL_SECONDS = 60;

  private final LocalDirectorFiles host;
  private final Candidate candidate;
  private final boolean force;
  private final List<FileText> files;
  private final List<String> removed;

  /** The present versions of the files that get another text. */
  private final Map<FileText, Optional<FileText>> replaced = new LinkedHashMap<>();

  private final Map<String, Optional<FileText>> compared = new LinkedHashMap<>();
  private final List<String> edits = new ArrayList<>();

  /**
   * Compares the new files with the disk.
   *
   * @param candidate the same files, which the caller has staged
   * @param removed the included files that the new configuration lacks
   */
  public LocalChange(
      LocalDirectorFiles host,
      Candidate candidate,
      List<FileText> files,
      List<String> removed,
      boolean force) {
    this.host = host;
    this.candidate = candidate;
    this.force = force;
    this.files = files;
    this.removed = removed;
    try (var _ = RuntimeDirCheck.actAsDaemon(host.runtime)) {
      FileSet accepted =
          host.store.newest().map(StoredRevision::files).orElse(new FileSet(List.of()));
      // The main file comes last, because it may include the others.
      for (FileText file :
          files.stream().sorted(Comparator.comparing(FileText::name).reversed()).toList()) {
        Optional<FileText> old = host.read(file.name());
        compared.put(file.name(), old);
        if (!old.map(FileText::base64).equals(Optional.of(file.base64()))) {
          replaced.put(file, old);
          old.filter(text -> !holds(accepted, text)).ifPresent(text -> edits.add(text.name()));
        }
      }
      // A file that was never accepted is not read, because it may be of any size.
      removed.stream()
          .filter(name ->
              accepted.find(name).isEmpty()
                  || host.read(name).filter(text -> holds(accepted, text)).isEmpty())
          .forEach(edits::add);
    }
  }

  private static boolean holds(FileSet files, FileText text) {
    return files.find(text.name()).filter(own -> own.base64().equals(text.base64())).isPresent();
  }

  /** Returns the names of the files that get another text. */
  List<String> writtenNames() {
    return replaced.keySet().stream().map(FileText::name).toList();
  }

  /**
   * Returns a sentence for each edit that the change replaces. Call this before {@link #install}.
   */
  public List<String> keptEdits() {
    return edits.stream()
        .map(name ->
            "the edits of %s that were never accepted are kept as %s"
                .formatted(host.path(name), host.editCopy(name)))
        .toList();
  }

  /** Returns what the daemon would answer, and changes nothing. */
  ReloadAnswer dryRun() {
    Stream.concat(writtenNames().stream(), removed.stream()).forEach(host::requireWritable);
    return send(Request.Guarded.of(trial(), true, null));
  }

  /** Activates and installs the files. After a failure, the previous configuration stays active. */
  public ReloadAnswer install(CopiedFiles copies, StoredRevision.Note note) {
    try (var _ = RuntimeDirCheck.actAsDaemon(host.runtime)) {
      ReloadAnswer trial;
      try {
        copies.write();
        trial = send(trial());
        if (trial.isApplied()) {
          writeFiles(copies);
          copies.confirm();
        }
      } finally {
        copies.takeBack(() -> {});
      }
      if (!trial.isApplied()) {
        return trial;
      }
      ReloadAnswer reload =
          ChangeNote.during(host.runtime, note, () -> send(new Request.Reload(true)));
      if (!reload.isApplied()) {
        return reload;
      }
      copies.removeObsolete();
      return reload.describing(trial.changes(), trial.newErrors(), null);
    }
  }

  private void writeFiles(CopiedFiles copies) {
    List<Runnable> undo = new ArrayList<>();
    try {
      compared.forEach((name, old) -> {
        if (!host.read(name).equals(old)) {
          throw CommandException.failed(host.path(name) + " was edited meanwhile");
        }
      });
      edits.stream().filter(name -> !removed.contains(name)).forEach(host::keepEdit);
      files.stream().filter(file -> Files.exists(host.path(file.name()))).forEach(host::restrict);
      replaced.forEach((file, old) -> {
        host.write(file);
        undo.add(() -> old.ifPresentOrElse(host::restore, () -> host.discard(file.name())));
      });
      for (String name : removed) {
        if (edits.contains(name)) {
          host.moveEdit(name);
        } else {
          host.setAside(name);
        }
      }
    } catch (CommandException e) {
      copies.takeBack(() -> send(new Request.Rollback()));
      undo.forEach(Runnable::run);
      throw CommandException.failed(
          "cannot install %s as %s: %s; the previous configuration stays active"
              .formatted(candidate.name(), host.main(), e.getMessage()));
    }
  }

  private Request.Apply trial() {
    return new Request.Apply(candidate, TRIAL_SECONDS, force);
  }

  private ReloadAnswer send(Request request) {
    return host.daemon.request(request, ReloadAnswer.class);
  }
}
