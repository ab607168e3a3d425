package dev.sluice.check.conversation;

import dev.sluice.config.TextSanitizer;

/**
 * The result of evaluating a server's response to a health check: pass or fail, with the reason.
 *
 * @param evidence a description of the response and, on failure, of what was expected; the
 *     constructor removes control characters that came from the server
 */
public record ResponseEvaluation(boolean passed, String evidence) {
  public ResponseEvaluation {
    evidence = TextSanitizer.line(evidence);
  }
}
