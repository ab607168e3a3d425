package dev.sluice.check.conversation;

import dev.sluice.config.PlainText;

/**
 * The verdict over a server's answer.
 *
 * @param evidence the answer and, when it fails, the expected one; control characters of the server
 *     are removed here
 */
public record AnswerVerdict(boolean passed, String evidence) {
  public AnswerVerdict {
    evidence = PlainText.line(evidence);
  }
}
