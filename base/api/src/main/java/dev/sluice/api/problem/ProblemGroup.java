package dev.sluice.api.problem;

import io.avaje.jsonb.Json;

/**
 * One line in a summary of problems. Many problems with the same code and severity are folded into
 * a single line.
 *
 * @param problem the first of the problems that the line represents
 * @param count how many problems the line represents
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record ProblemGroup(Problem problem, int count) {
  /**
   * Returns the first problem's summary, followed by the number of similar problems if there are
   * any.
   */
  public String line() {
    return problem.summary() + (count == 1 ? "" : " (and " + (count - 1) + " more like it)");
  }
}
