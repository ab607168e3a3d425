package dev.sluice.api.problem;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Orders and shortens lists of problems, in the same way for every reader. */
public final class Problems {
  /** More problems of one code and severity than this share a line. */
  private static final int MOST_UNFOLDED = 3;

  /** By severity, then in the order of {@link ProblemCode}. */
  public static final Comparator<Problem> WORST_FIRST =
      Comparator.comparing(Problem::severity)
          .thenComparing(p -> ProblemCode.named(p.code()).orElse(ProblemCode.UNCLASSIFIED));

  private record Kind(String code, Severity severity) {}

  private Problems() {}

  /** Worst first, and only the worst of each code and subject. */
  public static List<Problem> distinct(Collection<Problem> found) {
    Map<Problem.Key, Problem> worst = new LinkedHashMap<>();
    found.stream().sorted(WORST_FIRST).forEachOrdered(p -> worst.putIfAbsent(p.key(), p));
    return List.copyOf(worst.values());
  }

  /** The lines of a short list, worst first. Cut off after this, not before. */
  public static List<ProblemGroup> fold(Collection<Problem> problems) {
    Map<Kind, List<Problem>> kinds = new LinkedHashMap<>();
    for (Problem p : problems.stream().sorted(WORST_FIRST).toList()) {
      kinds.computeIfAbsent(new Kind(p.code(), p.severity()), _ -> new ArrayList<>()).add(p);
    }
    List<ProblemGroup> lines = new ArrayList<>();
    for (List<Problem> alike : kinds.values()) {
      // The sentences of an older version have nothing in common but their code.
      if (alike.size() > MOST_UNFOLDED && !alike.getFirst().is(ProblemCode.UNCLASSIFIED)) {
        lines.add(new ProblemGroup(alike.getFirst(), alike.size()));
      } else {
        alike.forEach(p -> lines.add(new ProblemGroup(p, 1)));
      }
    }
    return lines;
  }
}
