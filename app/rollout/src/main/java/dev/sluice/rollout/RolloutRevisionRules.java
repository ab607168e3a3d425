package dev.sluice.rollout;

import dev.sluice.api.rollout.FileSet;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.KnownRevisions;
import dev.sluice.api.rollout.KnownRevisions.OfDirector;
import dev.sluice.api.rollout.LastRollout;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.Revision;
import dev.sluice.api.rollout.Step;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Keeps a rollout from undoing an earlier rollout by accident, and assigns the new revision. A
 * revision identifies a configuration that a rollout has installed.
 *
 * <p>For example, lb2 was down while revision 5 was applied. An operator who later edits lb2's file
 * and applies it would silently revert revision 5. {@link #check} refuses that, and also a stale
 * copy of the file from before the last change. {@link RolloutCoordinator} calls this class, which
 * does no I/O.
 */
final class RolloutRevisionRules {
  private final RolloutGoal goal;
  private final RolloutFileOrigin origin;
  private final List<RolloutParticipant> all;

  /** The participants that have a revision, which excludes new directors. */
  private final List<RolloutParticipant> withRevision;

  /**
   * The participants' revisions, and the revisions that they know of directors that are left out.
   */
  private final List<OfDirector> known = new ArrayList<>();

  RolloutRevisionRules(RolloutGoal goal, List<RolloutParticipant> all) {
    this.goal = goal;
    this.origin =
        goal instanceof RolloutGoal.Apply apply ? apply.origin() : RolloutFileOrigin.UNKNOWN;
    this.all = all;
    this.withRevision = all.stream().filter(p -> !p.state().running().members().isEmpty()).toList();
    withRevision.forEach(p -> known.add(new OfDirector(p.member(), revision(p))));
    reports()
        .flatMap(report -> report.missed().stream())
        .filter(missed -> !takesPart(missed))
        .forEach(known::add);
  }

  private Stream<KnownRevisions> reports() {
    return all.stream().map(p -> p.state().revisions());
  }

  private static Revision revision(RolloutParticipant director) {
    return director.state().revisions().own();
  }

  private boolean takesPart(OfDirector missed) {
    return all.stream().anyMatch(p -> p.name().equals(missed.director().name()));
  }

  /** Returns the director whose files count as the active configuration, if any has some. */
  Optional<RolloutParticipant> upToDateDirector() {
    return all.stream()
        .filter(p ->
            !p.state().running().members().isEmpty() || RolloutSourceFile.isStandalone(p.member()))
        .filter(p -> !isBehind(p))
        .min(Comparator.comparing(p -> !p.name().equals(origin.local())));
  }

  /** Adds a blocker if the files would undo an earlier change. */
  void check(RolloutBlockers blockers, boolean allowUndo) {
    List<RolloutParticipant> bases = bases();
    Optional<OfDirector> undone =
        known.stream()
            .filter(other -> bases.stream().allMatch(p -> lacks(p, other)))
            .max(
                Comparator.comparing(this::takesPart)
                    .thenComparingLong(other -> other.revision().millis()));
    if (!bases.isEmpty() && undone.isPresent()) {
      refuse(bases.getFirst(), undone.get(), blockers);
    } else if (goal instanceof RolloutGoal.Apply apply
        && withRevision.stream().noneMatch(this::runsOfferedFiles)) {
      checkStaleCopy(apply, blockers, allowUndo);
    }
  }

  /**
   * Returns the directors on whose files the change is based. Without any evidence, assumes a
   * director that is up to date.
   */
  private List<RolloutParticipant> bases() {
    List<RolloutParticipant> bases = new ArrayList<>();
    // With --from, a peer's file may replace this director's change only if this director also
    // lacks a change.
    local().filter(p -> origin.peer() == null || isBehind(p)).ifPresent(bases::add);
    withRevision.stream().filter(this::runsOfferedFiles).forEach(bases::add);
    return bases.isEmpty()
        ? withRevision.stream().min(Comparator.comparing(this::isBehind)).stream().toList()
        : bases;
  }

  private Optional<RolloutParticipant> local() {
    return withRevision.stream().filter(p -> p.name().equals(origin.local())).findFirst();
  }

  private boolean isBehind(RolloutParticipant director) {
    return known.stream().anyMatch(other -> lacks(director, other));
  }

  /**
   * Returns whether the director lacks the other's revision. Separate clusters that the change
   * joins are not compared, because each has counted its own revisions.
   */
  private boolean lacks(RolloutParticipant director, OfDirector other) {
    return revision(director).lacks(other.revision())
        && withRevision.stream()
            .filter(p -> p.member().equals(other.director()))
            .allMatch(director::sharesClusterWith);
  }

  private boolean runsOfferedFiles(RolloutParticipant director) {
    return goal instanceof RolloutGoal.Apply apply
        && (director.offered().replaced().isEmpty()
            || apply.files().checksums().equals(director.state().running().checksums()));
  }

  private void refuse(RolloutParticipant base, OfDirector missed, RolloutBlockers blockers) {
    String ahead = missed.director().name();
    boolean diverged = missed.revision().lacks(revision(base));
    String remedy = "run " + blockers.quoteRollout(missed.command()) + " on " + base.name();
    if (diverged) {
      remedy += ", which drops the change that only " + base.name() + " has";
    }
    if (origin.peer() == null) {
      remedy += "; then make your change with " + blockers.quote("sluice edit");
    }
    if (!takesPart(missed)) {
      remedy +=
          ".\nThat command works only while "
              + ahead
              + " is reachable; to give up the change of "
              + ahead
              + " instead, use "
              + RolloutPreflight.FORCE_HINT;
    }
    blockers.refuseUnlessForced(
        List.of(
            "%s has missed revision %d, which %s has, so a file from %s would undo that change"
                .formatted(base.name(), missed.revision().number(), ahead, base.name())),
        remedy);
  }

  /**
   * Refuses a file that seems to be a copy from before the last change, because its lines are
   * closer to the previous files than to the current ones. A file that was modified after that
   * change, or that equals the previous file, is taken as an intended revert, unless it may well
   * come from a director that is behind.
   */
  private void checkStaleCopy(
      RolloutGoal.Apply apply, RolloutBlockers blockers, boolean allowUndo) {
    boolean mayBeFromOutdatedDirector =
        local().isEmpty()
            && (withRevision.stream().anyMatch(this::isBehind)
                || (origin.local() != null
                    && all.stream().noneMatch(p -> p.name().equals(origin.local()))));
    for (RolloutParticipant director : withRevision) {
      LastRollout last = director.state().last();
      FileSet before = last == null ? null : last.before();
      // The time is a guess, which a working copy does not need.
      boolean older =
          !allowUndo
              && origin.base() == null
              && origin.writtenMillis() < revision(director).text().writtenMillis();
      if (last == null
          || before == null
          || !(older || mayBeFromOutdatedDirector)
          || last.membersBefore().isEmpty()
          || isBehind(director)
          || !runs(director, last.after())) {
        continue;
      }
      long toBefore = distance(apply.files(), before);
      if (toBefore < distance(apply.files(), last.after())
          && (mayBeFromOutdatedDirector || toBefore > 0)) {
        blockers.refuseUnlessForced(
            List.of(
                "%s lacks the last change (revision %d), and would undo it"
                    .formatted(apply.name(), revision(director).number())),
            "make your change with "
                + blockers.quote("sluice edit")
                + " on "
                + director.name()
                + "; if you mean to undo it, "
                + (mayBeFromOutdatedDirector
                    ? "run the command on " + director.name()
                    : "add --allow-undo"));
        return;
      }
    }
  }

  private static boolean runs(RolloutParticipant director, FileSet files) {
    return files
        .checksums()
        .entrySet()
        .containsAll(director.state().running().checksums().entrySet());
  }

  /** Returns the number of lines that only one of the two sets has. */
  private static long distance(FileSet one, FileSet other) {
    Map<String, Integer> surplus = new HashMap<>();
    lines(one).forEach(line -> surplus.merge(line, 1, Integer::sum));
    lines(other).forEach(line -> surplus.merge(line, -1, Integer::sum));
    return surplus.values().stream().mapToLong(Math::abs).sum();
  }

  private static Stream<String> lines(FileSet files) {
    return files.files().stream()
        .flatMap(file -> new String(file.bytes(), StandardCharsets.ISO_8859_1).lines())
        .map(String::strip);
  }

  /**
   * Returns the step that records this change for a rollback. Files that only go to directors which
   * have missed the last rollout complete that rollout.
   */
  Step.Begin begin(long number, List<Member> members) {
    List<RolloutParticipant> current =
        all.stream().filter(p -> p.lastNumber() == number - 1).toList();
    boolean onlyCopies =
        goal instanceof RolloutGoal.Apply apply
            && current.stream()
                .allMatch(p -> runs(p, apply.files().namedFor(Path.of(p.path(FileText.MAIN)))))
            && current.stream().anyMatch(p -> !p.copiedPaths().isEmpty());
    return new Step.Begin(number, members, onlyCopies);
  }

  /**
   * Returns the revision for this change. A change that only brings outdated directors up to date
   * reuses the revision of the directors that already run the files.
   */
  Revision next(long nowMillis) {
    List<Revision> every =
        Stream.concat(reports().map(KnownRevisions::own), known.stream().map(OfDirector::revision))
            .toList();
    return withRevision.stream()
        .filter(p -> !p.hasChanges())
        .map(RolloutRevisionRules::revision)
        .filter(newest -> !newest.edited() && every.stream().allMatch(newest::includes))
        .filter(newest ->
            withRevision.stream().allMatch(p -> !p.hasChanges() || revision(p).lacks(newest)))
        .findFirst()
        .orElseGet(() -> Revision.after(every, nowMillis));
  }
}
