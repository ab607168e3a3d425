package dev.sluice.rollout;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.command.CommandWording;
import dev.sluice.api.rollout.CopyBase;
import dev.sluice.api.rollout.FileSet;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.LastRollout;
import dev.sluice.api.rollout.Step;
import dev.sluice.api.rollout.StoredRevision;
import dev.sluice.daemon.history.AcceptedConfigStore;
import dev.sluice.daemon.history.ConfigEdit;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds the earlier changes that a file would undo.
 *
 * <p>The base of a {@link WorkingCopy} is known, so such a file is refused if it lacks any part of
 * a change that came from another file. The author of any other file may well mean to undo a
 * change, and only gets a warning if the file undoes all that is left of that change.
 *
 * @param name the name of the file, for messages
 * @param base the file's base, or null if it is no working copy
 * @param history the director's revisions, newest first
 */
public record UndoneChangeCheck(
    String name,
    FileSet offered,
    @Nullable CopyBase base,
    FileSet active,
    List<StoredRevision> history) {

  /**
   * Checks the main file of an {@code apply} on this director alone.
   *
   * @param allowed whether the operator has accepted that changes are undone
   * @throws CommandException if the file is refused
   */
  public static void checkLocally(
      Path file,
      byte[] text,
      Path daemonsFile,
      RuntimeDir runtime,
      boolean allowed,
      CommandWording wording,
      Consumer<String> warn) {
    List<StoredRevision> history =
        new AcceptedConfigStore(runtime)
            .recent().stream()
                .map(r ->
                    new StoredRevision(
                        r.number(), r.parent(), r.millis(), r.source(), mainOnly(r.files()), null))
                .toList();
    if (history.isEmpty()) {
      return;
    }
    CopyBase base =
        WorkingCopy.at(file)
            .filter(copy -> !copy.base().path().equals(daemonsFile.toString()))
            .map(copy -> withFiles(copy.base(), mainOnly(copy.base().files())))
            .orElse(null);
    var offered = new FileSet(List.of(FileText.of(FileText.MAIN, text, true)));
    var check =
        new UndoneChangeCheck(file.toString(), offered, base, history.getFirst().files(), history);
    var blockers = new RolloutBlockers(false, wording);
    check.report(allowed, blockers, warn);
    if (!blockers.refusals().isEmpty()) {
      throw CommandException.failed(String.join("; ", blockers.refusals()));
    }
  }

  /** Checks the files of a rollout against a director that is up to date. */
  static void check(
      RolloutGoal.Apply goal,
      RolloutParticipant director,
      RolloutSessionPool directors,
      boolean allowed,
      RolloutBlockers blockers,
      Consumer<String> warn) {
    Path main = Path.of(director.state().running().configFile());
    List<StoredRevision> history = directors.readHistory(director.member());
    CopyBase base = goal.origin().base();
    // The installed file follows every change, even if 'sluice init' has written it.
    base =
        base == null || Path.of(base.path()).equals(main)
            ? null
            : withFiles(base, base.files().namedFor(main));
    Optional<FileSet> active =
        base == null && history.size() > 1
            ? Optional.of(history.getFirst().files())
            : readActive(director, directors);
    if (active.isPresent()) {
      new UndoneChangeCheck(goal.name(), goal.files().namedFor(main), base, active.get(), history)
          .report(allowed, blockers, warn);
    }
  }

  /** Returns the active files, with those that only other directors include. */
  private static Optional<FileSet> readActive(
      RolloutParticipant director, RolloutSessionPool directors) {
    try {
      return Optional.of(
          directors.request(director.member(), Step.Plain.READ_FILES, FileSet.class));
    } catch (CommandException _) {
      // The director may have no copy of a file that was edited in place.
      return Optional.ofNullable(director.state().last()).map(LastRollout::after);
    }
  }

  private static FileSet mainOnly(FileSet files) {
    return new FileSet(files.find(FileText.MAIN).stream().toList());
  }

  private static CopyBase withFiles(CopyBase base, FileSet files) {
    return new CopyBase(base.path(), files, base.millis(), base.applied(), base.checkout());
  }

  private void report(boolean allowed, RolloutBlockers blockers, Consumer<String> warn) {
    CopyBase known = base == null || wasRolledBack(base) ? null : base;
    List<String> undone = known == null ? whollyUndone() : undoneSince(known);
    if (known == null || allowed) {
      undone.forEach(line -> warn.accept("warning: " + line));
    } else {
      blockers.refuseUnlessForced(
          undone,
          "make your change with a new "
              + blockers.quote("sluice edit")
              + ", or add that change to your file; to undo it on purpose, add --allow-undo");
    }
  }

  private List<String> undoneSince(CopyBase known) {
    if (predatesInit(known)) {
      return List.of();
    }
    Set<ConfigEdit> missing =
        new LinkedHashSet<>(ConfigEdit.missingFrom(offered, known.files(), active));
    List<String> lines = new ArrayList<>();
    for (int i = 0; i + 1 < history.size() && !missing.isEmpty(); i++) {
      List<ConfigEdit> edits = new ArrayList<>(editsOf(i));
      edits.retainAll(missing);
      edits.forEach(missing::remove);
      if (!edits.isEmpty()) {
        lines.add(describe(history.get(i), edits));
      }
    }
    if (!missing.isEmpty()) {
      lines.add(
          name + " would undo a later change, which " + ConfigEdit.describe(List.copyOf(missing)));
    }
    return lines;
  }

  /** A new file from {@code init} is meant to replace whatever ran before it was written. */
  private boolean predatesInit(CopyBase known) {
    return known.checkout() == null
        && !known.applied()
        && history.stream()
            .noneMatch(revision -> revision.parent() > 0 && revision.millis() > known.millis());
  }

  /** A rollback of the file's own change has not come from another file. */
  private boolean wasRolledBack(CopyBase known) {
    return known.applied()
        && history.size() > 2
        && (history.getFirst().isRollback() || history.getFirst().source().isEmpty())
        && history.get(0).files().checksums().equals(history.get(2).files().checksums())
        && known
            .files()
            .checksums()
            .entrySet()
            .containsAll(history.get(1).files().checksums().entrySet());
  }

  private List<String> whollyUndone() {
    List<String> lines = new ArrayList<>();
    Set<ConfigEdit> named = new HashSet<>();
    for (int i = 0; i + 1 < history.size(); i++) {
      FileSet after = history.get(i).files();
      FileSet before = history.get(i + 1).files();
      Set<ConfigEdit> missing = Set.copyOf(ConfigEdit.missingFrom(offered, before, after));
      if (missing.isEmpty()) {
        continue;
      }
      List<ConfigEdit> remaining = new ArrayList<>(editsOf(i));
      remaining.removeAll(Set.copyOf(ConfigEdit.missingFrom(active, before, after)));
      if (missing.containsAll(remaining) && named.addAll(remaining)) {
        lines.add(describe(history.get(i), remaining));
      }
    }
    return lines;
  }

  private List<ConfigEdit> editsOf(int index) {
    return ConfigEdit.between(history.get(index + 1).files(), history.get(index).files());
  }

  private String describe(StoredRevision change, List<ConfigEdit> edits) {
    return name
        + " would undo "
        + (change.millis() == 0 ? "an earlier change" : "the change of " + change.time())
        + (change.source().isEmpty() ? "" : " (from " + change.source() + ")")
        + ", which "
        + ConfigEdit.describe(edits);
  }
}
