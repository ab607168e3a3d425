package dev.sluice.rollout;

import dev.sluice.api.config.Candidate;
import dev.sluice.api.rollout.FileSet;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.LastRollout;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.Step;
import dev.sluice.api.rollout.StoredRevision;
import java.util.Comparator;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The target of a rollout, which determines the files that each director gets. {@link Apply} gives
 * all directors the same new files, and {@link Rollback} gives each the files that it had before
 * the last rollout.
 */
public sealed interface RolloutGoal {
  /** Returns the name by which messages refer to the main file. */
  String name();

  /** Returns the command line with which the operator would repeat this rollout. */
  String command();

  /** Returns the files for one director, or empty if there are none for it. */
  Optional<FileSet> filesOf(Member member, Map<Member, Step.State> states);

  /** Returns the configuration that {@code rollback ID --all} restores, and otherwise null. */
  default StoredRevision.@Nullable Target stored() {
    return this instanceof Apply apply ? apply.origin().stored() : null;
  }

  /** Returns whether this is a way back, which neither old errors nor lost clients may block. */
  default boolean rollsBack() {
    return this instanceof Rollback || stored() != null;
  }

  /**
   * Gives all directors the same files.
   *
   * @param fileCounts how many of the files each director should read, by the director's name
   * @param key the operator's sync key, for a cluster in which no director has one
   */
  record Apply(
      String name,
      FileSet files,
      Map<String, Integer> fileCounts,
      @Nullable FileText key,
      RolloutFileOrigin origin)
      implements RolloutGoal {
    Apply(String name, FileSet files, Map<String, Integer> fileCounts, @Nullable FileText key) {
      this(name, files, fileCounts, key, RolloutFileOrigin.UNKNOWN);
    }

    /** Returns a copy with this origin. */
    public Apply from(RolloutFileOrigin known) {
      return new Apply(name, files, fileCounts, key, known);
    }

    @Override
    public String command() {
      if (origin.stored() != null) {
        return "sluice rollback " + origin.stored().revision().number() + " --all";
      }
      return origin.peer() == null
          ? "sluice apply " + name + " --all"
          : "sluice apply --from " + origin.peer();
    }

    @Override
    public Optional<FileSet> filesOf(Member member, Map<Member, Step.State> states) {
      return Optional.of(files);
    }
  }

  /**
   * Restores the files from before the last {@link Apply}. A second rollback has no further effect.
   */
  record Rollback() implements RolloutGoal {
    @Override
    public String name() {
      return Candidate.PREVIOUS;
    }

    @Override
    public String command() {
      return "sluice rollback --all";
    }

    @Override
    public Optional<FileSet> filesOf(Member member, Map<Member, Step.State> states) {
      long newest = lastRolloutNumber(states);
      LastRollout last = Objects.requireNonNull(states.get(member)).last();
      FileSet own = last != null && last.number() == newest ? last.before() : null;
      // A replaced director has no record, and a skipped director has an outdated one. Both use a
      // peer's record.
      FileSet shared =
          states.values().stream()
              .sorted(Comparator.comparing(state -> !state.serves()))
              .flatMap(state -> Stream.ofNullable(state.last()))
              // A release before 0.4.0 has recorded a change of copied files as a repetition of the
              // one before.
              .sorted(Comparator.comparing(other -> !other.keepsConfiguration()))
              .filter(other ->
                  other.number() == newest
                      && other.membersBefore().stream()
                          .anyMatch(m -> m.address().equals(member.address())))
              .flatMap(other -> Stream.ofNullable(other.before()))
              .findFirst()
              .orElse(null);
      return Optional.ofNullable(
          shared == null || (own != null && agree(own, shared)) ? own : shared);
    }

    /**
     * Returns whether the files that both sets have are equal. Conditional includes give each
     * director some files that the others lack.
     */
    private static boolean agree(FileSet one, FileSet other) {
      Map<String, String> otherChecksums = other.checksums();
      return one.checksums().entrySet().stream()
          .allMatch(file ->
              otherChecksums.getOrDefault(file.getKey(), file.getValue()).equals(file.getValue()));
    }
  }

  /**
   * Returns the sequence number of the last {@link Apply} that any of the directors has recorded,
   * or 0 if there is none.
   */
  static long lastRolloutNumber(Map<Member, Step.State> states) {
    return states.values().stream()
        .flatMap(state -> Stream.ofNullable(state.last()))
        .mapToLong(LastRollout::number)
        .max()
        .orElse(0);
  }
}
