package dev.sluice.cli.rollout;

import dev.sluice.api.rollout.FileSet;
import dev.sluice.api.rollout.KnownRevisions;
import dev.sluice.api.rollout.KnownRevisions.OfDirector;
import dev.sluice.api.rollout.LastRollout;
import dev.sluice.api.rollout.Revision;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** Keeps a change from undoing an earlier one unawares, and gives it its revision. */
final class RevisionRules {
  private final Goal goal;
  private final Origin origin;
  private final List<Participant> all;

  /** Those with a revision: not a new director, nor one of an older version. */
  private final List<Participant> judged;

  /** Their revisions, and those that they have heard of directors that are left out. */
  private final List<OfDirector> known = new ArrayList<>();

  RevisionRules(Goal goal, List<Participant> all) {
    this.goal = goal;
    this.origin = goal instanceof Goal.Apply apply ? apply.origin() : Origin.UNKNOWN;
    this.all = all;
    this.judged =
        all.stream()
            .filter(p -> p.state().revisions() != null && !p.state().running().members().isEmpty())
            .toList();
    judged.forEach(p -> known.add(new OfDirector(p.member(), revision(p))));
    reports()
        .flatMap(report -> report.missed().stream())
        .filter(missed -> !takesPart(missed))
        .forEach(known::add);
  }

  private Stream<KnownRevisions> reports() {
    return all.stream().flatMap(p -> Stream.ofNullable(p.state().revisions()));
  }

  private static Revision revision(Participant director) {
    return Objects.requireNonNull(director.state().revisions()).own();
  }

  private boolean takesPart(OfDirector missed) {
    return all.stream().anyMatch(p -> p.name().equals(missed.director().name()));
  }

  /** Adds what speaks against the files. */
  void check(Objections objections) {
    List<Participant> bases = bases();
    Optional<OfDirector> undone =
        known.stream()
            .filter(other -> bases.stream().allMatch(p -> lacks(p, other)))
            .max(
                Comparator.comparing(this::takesPart)
                    .thenComparingLong(other -> other.revision().millis()));
    if (!bases.isEmpty() && undone.isPresent()) {
      refuse(bases.getFirst(), undone.get(), objections);
    } else if (goal instanceof Goal.Apply apply && judged.stream().noneMatch(this::runsTheFiles)) {
      checkCopy(apply, objections);
    }
  }

  /** The directors whose files the change begins from. Without a sign, the newest one's. */
  private List<Participant> bases() {
    List<Participant> bases = new ArrayList<>();
    // A peer's file replaces a change of this director only if each has one of its own.
    local().filter(p -> origin.peer() == null || isBehind(p)).ifPresent(bases::add);
    judged.stream().filter(this::runsTheFiles).forEach(bases::add);
    return bases.isEmpty()
        ? judged.stream().min(Comparator.comparing(this::isBehind)).stream().toList()
        : bases;
  }

  private Optional<Participant> local() {
    return judged.stream().filter(p -> p.name().equals(origin.local())).findFirst();
  }

  private boolean isBehind(Participant director) {
    return known.stream().anyMatch(other -> lacks(director, other));
  }

  /** Clusters that the change joins have counted their revisions apart. */
  private boolean lacks(Participant director, OfDirector other) {
    return revision(director).lacks(other.revision())
        && judged.stream()
            .filter(p -> p.member().equals(other.director()))
            .allMatch(director::sharesClusterWith);
  }

  private boolean runsTheFiles(Participant director) {
    return goal instanceof Goal.Apply apply
        && (director.offered().replaced().isEmpty()
            || apply.files().checksums().equals(director.state().running().checksums()));
  }

  private void refuse(Participant base, OfDirector missed, Objections objections) {
    String ahead = missed.director().name();
    boolean split = missed.revision().lacks(revision(base));
    String remedy = "run '" + missed.command() + "' on " + base.name();
    if (split) {
      remedy += ", which drops the change that only " + base.name() + " has";
    }
    if (origin.peer() == null) {
      remedy += "; then make your change in a new copy of the file";
    }
    if (!takesPart(missed)) {
      remedy +=
          ".\nThat command works only while "
              + ahead
              + " is reachable; to give up the change of "
              + ahead
              + " instead, use "
              + Preflight.FORCE;
    }
    objections.refuseUnlessForced(
        List.of(
            "%s has missed revision %d, which %s has, so a file from %s would undo that change"
                .formatted(base.name(), missed.revision().number(), ahead, base.name())),
        remedy);
  }

  /**
   * Only its lines show that a copy was made before the last change. A file that was written since,
   * or is the previous one itself, takes that change back on purpose, unless it may well come from
   * a director that is behind.
   */
  private void checkCopy(Goal.Apply apply, Objections objections) {
    boolean doubtful =
        local().isEmpty()
            && (judged.stream().anyMatch(this::isBehind)
                || (origin.local() != null
                    && all.stream().noneMatch(p -> p.name().equals(origin.local()))));
    for (Participant director : judged) {
      LastRollout last = director.state().last();
      FileSet before = last == null ? null : last.before();
      boolean older = origin.writtenMillis() < revision(director).text().writtenMillis();
      if (last == null
          || before == null
          || !(older || doubtful)
          || last.membersBefore().isEmpty()
          || isBehind(director)
          || !runs(director, last.after())) {
        continue;
      }
      long toBefore = distance(apply.files(), before);
      if (toBefore < distance(apply.files(), last.after()) && (doubtful || toBefore > 0)) {
        objections.refuseUnlessForced(
            List.of(
                "%s lacks the last change (revision %d), and would undo it"
                    .formatted(apply.name(), revision(director).number())),
            "make your change in a new copy of the file of "
                + director.name()
                + "; if you mean to undo it, "
                + (doubtful
                    ? "run the command on " + director.name()
                    : "first mark the file as new with 'touch " + apply.name() + "'"));
        return;
      }
    }
  }

  private static boolean runs(Participant director, FileSet files) {
    return files
        .checksums()
        .entrySet()
        .containsAll(director.state().running().checksums().entrySet());
  }

  /** The number of lines that only one of them has. */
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

  /** The revision of this change. One that only brings directors up to date needs no new one. */
  Revision next(long nowMillis) {
    List<Revision> every =
        Stream.concat(reports().map(KnownRevisions::own), known.stream().map(OfDirector::revision))
            .toList();
    return judged.stream()
        .filter(p -> !p.changes())
        .map(RevisionRules::revision)
        .filter(newest -> !newest.edited() && every.stream().allMatch(newest::includes))
        .filter(newest -> judged.stream().allMatch(p -> !p.changes() || revision(p).lacks(newest)))
        .findFirst()
        .orElseGet(() -> Revision.after(every, nowMillis));
  }
}
