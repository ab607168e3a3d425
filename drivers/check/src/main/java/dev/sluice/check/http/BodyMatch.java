package dev.sluice.check.http;

import dev.sluice.check.conversation.AnswerVerdict;
import dev.sluice.config.model.check.Regex;
import dev.sluice.linux.Pcre2;
import java.nio.ByteBuffer;

/**
 * Matches an answer with a regular expression: from its status line on, as keepalived does, so that
 * offsets and anchors mean the same. A server decides what the answer is, so the work is bounded:
 * the first {@link #MAX_BODY} bytes count, and at the limit of {@link Pcre2} the match is given up
 * and the check fails with the reason (catastrophic backtracking would otherwise hold up every
 * other check).
 */
public final class BodyMatch implements BodyJudge {
  /** Limit of bytes of an answer that are kept. */
  public static final int MAX_BODY = KeptBody.MAX_BYTES;

  private final Regex regex;
  private final KeptBody body = new KeptBody();

  /** Creates a match without input. */
  public BodyMatch(Regex regex) {
    this.regex = regex;
  }

  @Override
  public void head(byte part) {
    body.add(part);
  }

  @Override
  public void feed(ByteBuffer part) {
    body.feed(part);
  }

  @Override
  public AnswerVerdict verdict() {
    return switch (Pcre2.search(
        regex.pattern(), regex.options(), body.bytes(), regex.minOffset())) {
      case Pcre2.Result.Found(long offset) -> verdict(offset <= regex.maxOffset());
      case Pcre2.Result.NotFound _ -> verdict(false);
      case Pcre2.Result.TooCostly _ ->
          new AnswerVerdict(
              false,
              "the pattern '%s' takes too long on an answer of %d bytes: make it simpler"
                  .formatted(regex.pattern(), body.length()));
      case Pcre2.Result.Unusable(String reason) ->
          new AnswerVerdict(
              false, "the pattern '%s' cannot be used: %s".formatted(regex.pattern(), reason));
    };
  }

  private AnswerVerdict verdict(boolean found) {
    String over = " in " + body.size();
    if (found == regex.noMatch()) {
      return new AnswerVerdict(
          false,
          "the pattern '%s' %s%s"
              .formatted(regex.pattern(), found ? "is found" : "is not found", over));
    }
    return new AnswerVerdict(true, found ? "the pattern matches" : "the pattern does not match");
  }
}
