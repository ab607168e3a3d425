package dev.sluice.api.problem;

import io.avaje.jsonb.Json;

/**
 * One line of a short list of problems.
 *
 * @param problem the first of those that the line stands for
 * @param count how many it stands for; all have the same code and severity
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record ProblemGroup(Problem problem, int count) {
  /** The summary, with the count if the line stands for several. */
  public String line() {
    return problem.summary() + (count == 1 ? "" : " (and " + (count - 1) + " more like it)");
  }
}
