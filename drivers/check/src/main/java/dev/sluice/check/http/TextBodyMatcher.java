package dev.sluice.check.http;

import dev.sluice.check.conversation.ResponseEvaluation;
import dev.sluice.config.model.check.Checker;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Tests that the body of an HTTP response contains a text, that its JSON has an expected value at a
 * path, or both. It buffers the start of the body in a {@link BoundedBodyBuffer}. {@link
 * BodyMatcher#of} creates one for each response.
 */
final class TextBodyMatcher implements BodyMatcher {
  private static final int SHOWN = 60;

  private final @Nullable String contains;
  private final Checker.@Nullable JsonMatch json;
  private final BoundedBodyBuffer body = new BoundedBodyBuffer();

  TextBodyMatcher(@Nullable String contains, Checker.@Nullable JsonMatch json) {
    this.contains = contains;
    this.json = json;
  }

  @Override
  public void feed(ByteBuffer part) {
    body.feed(part);
  }

  @Override
  public ResponseEvaluation result() {
    String text = body.text(StandardCharsets.UTF_8);
    if (contains != null && !text.contains(contains)) {
      return new ResponseEvaluation(
          false, "'" + contains + "' is not found in " + body.describeSize());
    }
    if (json == null) {
      return new ResponseEvaluation(true, "the text is found");
    }
    if (body.truncated()) {
      return new ResponseEvaluation(
          false, "the body is longer than the JSON that is read: " + body.describeSize());
    }
    String value;
    try {
      value = JsonPath.find(text, json.path());
    } catch (JsonPath.NotJson e) {
      return new ResponseEvaluation(false, "the body is not JSON: " + e.getMessage());
    }
    if (value == null) {
      return new ResponseEvaluation(false, "there is no " + json.path() + " in the JSON");
    }
    if (!value.equals(json.value())) {
      String shown = value.length() > SHOWN ? value.substring(0, SHOWN) + "…" : value;
      return new ResponseEvaluation(
          false, "%s is '%s', expected '%s'".formatted(json.path(), shown, json.value()));
    }
    return new ResponseEvaluation(true, json.path() + " is '" + json.value() + "'");
  }
}
