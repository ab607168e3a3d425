package dev.sluice.cli.rollout;

import dev.sluice.api.rollout.FileSet;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.LastRollout;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.Step;
import java.util.Comparator;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The files that the directors are to get. */
sealed interface Goal {
  /** What messages call the main file. */
  String name();

  /** The command, as the operator would repeat it. */
  String command();

  /** The files for one of these directors; empty: there are none. */
  Optional<FileSet> filesOf(Member member, Map<Member, Step.State> states);

  /**
   * The same new files for all.
   *
   * @param fileCounts how many of them each director should read, by its name
   * @param key the operator's sync key, for a cluster in which no director has one
   */
  record Apply(
      String name,
      FileSet files,
      Map<String, Integer> fileCounts,
      @Nullable FileText key,
      Origin origin)
      implements Goal {
    Apply(String name, FileSet files, Map<String, Integer> fileCounts, @Nullable FileText key) {
      this(name, files, fileCounts, key, Origin.UNKNOWN);
    }

    Apply from(Origin known) {
      return new Apply(name, files, fileCounts, key, known);
    }

    @Override
    public String command() {
      return origin.peer() == null
          ? "sluice apply " + name + " --all"
          : "sluice apply --from " + origin.peer();
    }

    @Override
    public Optional<FileSet> filesOf(Member member, Map<Member, Step.State> states) {
      return Optional.of(files);
    }
  }

  /** The files before the last {@link Apply}. Repeating it changes nothing more. */
  record Rollback() implements Goal {
    @Override
    public String name() {
      return "the previous configuration";
    }

    @Override
    public String command() {
      return "sluice rollback --all";
    }

    @Override
    public Optional<FileSet> filesOf(Member member, Map<Member, Step.State> states) {
      long newest = lastNumber(states);
      LastRollout last = Objects.requireNonNull(states.get(member)).last();
      FileSet own = last != null && last.number() == newest ? last.before() : null;
      // A replaced director has no past of its own, and one that was left out has an older one.
      FileSet shared =
          states.values().stream()
              .sorted(Comparator.comparing(state -> !state.serves()))
              .flatMap(state -> Stream.ofNullable(state.last()))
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

    /** Conditional includes give each director some files of its own. */
    private static boolean agree(FileSet one, FileSet other) {
      Map<String, String> theirs = other.checksums();
      return one.checksums().entrySet().stream()
          .allMatch(
              file -> theirs.getOrDefault(file.getKey(), file.getValue()).equals(file.getValue()));
    }
  }

  /** The number of the last {@link Apply} that any of them remembers; 0: none. */
  static long lastNumber(Map<Member, Step.State> states) {
    return states.values().stream()
        .flatMap(state -> Stream.ofNullable(state.last()))
        .mapToLong(LastRollout::number)
        .max()
        .orElse(0);
  }
}
