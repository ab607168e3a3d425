package dev.sluice.check.http;

import dev.sluice.check.conversation.AnswerVerdict;
import dev.sluice.config.model.check.Checker;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Looks for a text in a body, and for a value in its JSON. */
final class BodyText implements BodyJudge {
  private static final int SHOWN = 60;

  private final @Nullable String contains;
  private final Checker.@Nullable JsonMatch json;
  private final KeptBody body = new KeptBody();

  BodyText(@Nullable String contains, Checker.@Nullable JsonMatch json) {
    this.contains = contains;
    this.json = json;
  }

  @Override
  public void feed(ByteBuffer part) {
    body.feed(part);
  }

  @Override
  public AnswerVerdict verdict() {
    String text = body.text(StandardCharsets.UTF_8);
    if (contains != null && !text.contains(contains)) {
      return new AnswerVerdict(false, "'" + contains + "' is not found in " + body.size());
    }
    if (json == null) {
      return new AnswerVerdict(true, "the text is found");
    }
    if (body.cut()) {
      return new AnswerVerdict(
          false, "the body is longer than the JSON that is read: " + body.size());
    }
    String value;
    try {
      value = JsonPath.find(text, json.path());
    } catch (JsonPath.NotJson e) {
      return new AnswerVerdict(false, "the body is not JSON: " + e.getMessage());
    }
    if (value == null) {
      return new AnswerVerdict(false, "there is no " + json.path() + " in the JSON");
    }
    if (!value.equals(json.value())) {
      String shown = value.length() > SHOWN ? value.substring(0, SHOWN) + "…" : value;
      return new AnswerVerdict(
          false, "%s is '%s', expected '%s'".formatted(json.path(), shown, json.value()));
    }
    return new AnswerVerdict(true, json.path() + " is '" + json.value() + "'");
  }
}
