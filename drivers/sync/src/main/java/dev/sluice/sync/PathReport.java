package dev.sluice.sync;

import dev.sluice.lvs.symptom.PathProbe.Result;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The part of a {@link DirectorSummary} with which directors compare their probes
 * (docs/development/paths.md).
 *
 * @param request the round that the director asks a peer to run with it
 * @param answers the director's results in the rounds that peers ask for
 * @param neighbors who answers in the networks that the director watches, for a peer that knows
 *     nobody there
 */
public record PathReport(@Nullable Round request, List<Round> answers, List<Result> neighbors) {
  /** The report of a director that takes part, and has nothing to say. */
  public static final PathReport NONE = new PathReport(null, List.of(), List.of());

  public PathReport {
    answers = List.copyOf(answers);
    neighbors = List.copyOf(neighbors);
  }

  /**
   * One run of some probes on two directors.
   *
   * @param director the name of the director that is asked
   */
  public record Round(long id, String director, List<Result> results) {
    public Round {
      results = List.copyOf(results);
    }
  }
}
