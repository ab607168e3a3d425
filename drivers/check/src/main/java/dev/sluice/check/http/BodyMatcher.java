package dev.sluice.check.http;

import dev.sluice.check.conversation.ResponseEvaluation;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tests the body of an HTTP response against a URL's conditions: a regular expression, a text or a
 * JSON value. {@link HttpResponseParser} feeds it the bytes as they arrive, on the check thread.
 * Each response gets a new matcher.
 */
public interface BodyMatcher {
  /** Receives one byte of the status line or the headers. */
  default void head(byte part) {}

  /** Receives a part of the body, without changing the buffer's position. */
  void feed(ByteBuffer part);

  /** Evaluates the body received so far. */
  ResponseEvaluation result();

  /** Returns a matcher for the URL's conditions, or null if the URL has none for the body. */
  static @Nullable BodyMatcher of(dev.sluice.config.model.check.Checker.Url url) {
    var all = new ArrayList<BodyMatcher>();
    if (url.regex() != null) {
      all.add(new RegexBodyMatcher(url.regex()));
    }
    var ask = url.ask();
    if (ask != null && (ask.contains() != null || ask.json() != null)) {
      all.add(new TextBodyMatcher(ask.contains(), ask.json()));
    }
    return all.isEmpty() ? null : all.size() == 1 ? all.getFirst() : new AllOf(all);
  }

  /** Combines several matchers, which must all accept the body. */
  record AllOf(List<BodyMatcher> matchers) implements BodyMatcher {
    public AllOf {
      matchers = List.copyOf(matchers);
    }

    @Override
    public void head(byte part) {
      matchers.forEach(j -> j.head(part));
    }

    @Override
    public void feed(ByteBuffer part) {
      matchers.forEach(j -> j.feed(part));
    }

    @Override
    public ResponseEvaluation result() {
      var text = new StringBuilder();
      for (BodyMatcher j : matchers) {
        ResponseEvaluation result = j.result();
        if (!result.passed()) {
          return result;
        }
        text.append(text.isEmpty() ? "" : ", ").append(result.evidence());
      }
      return new ResponseEvaluation(true, text.toString());
    }
  }
}
