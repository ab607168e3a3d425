package dev.sluice.check.http;

import dev.sluice.check.conversation.ResponseEvaluation;
import dev.sluice.config.model.check.Checker;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether an HTTP response passes a health check, by comparing its status code, digest and
 * body with the URL's conditions. The HTTP/1 and HTTP/2 conversations both use it.
 */
public final class HttpResponseValidator {
  private HttpResponseValidator() {}

  /**
   * Validates a response that has ended. A malformed body fails only a check that examines the
   * body.
   */
  public static ResponseEvaluation validate(Checker.Url url, HttpResponseParser response) {
    if (!response.problem().isEmpty() && !response.headComplete()) {
      return new ResponseEvaluation(false, response.problem());
    }
    int status = response.status();
    if (!url.statusCodes().get(status)) {
      return new ResponseEvaluation(
          false, "HTTP " + status + ", expected " + ranges(url.statusCodes()));
    }
    if (!response.problem().isEmpty()) {
      return new ResponseEvaluation(
          !response.examinesBody(), "HTTP " + status + ", " + response.problem());
    }
    String wanted = url.digest();
    if (wanted != null
        && !wanted.equalsIgnoreCase(response.digest())
        && !wanted.equalsIgnoreCase(response.framedDigest())) {
      return new ResponseEvaluation(
          false,
          "HTTP %d, digest differs: %s over %d bytes, expected %s"
              .formatted(status, response.digest(), response.bodyLength(), wanted));
    }
    ResponseEvaluation matched = response.matched();
    if (matched != null && !matched.passed()) {
      return new ResponseEvaluation(false, "HTTP " + status + ", " + matched.evidence());
    }
    var text = new StringBuilder("HTTP ").append(status);
    if (wanted != null) {
      text.append(", digest matches");
    }
    if (matched != null) {
      text.append(", ").append(matched.evidence());
    }
    if (response.contentLength() >= 0
        && !response.bodyTruncated()
        && response.bodyLength() != response.contentLength()
        && !HttpCheckRequestBuilder.method(url).equals("HEAD")
        && status != 304) {
      text.append(", body ended after ").append(response.bodyLength());
      text.append(" of ").append(response.contentLength()).append(" bytes");
    }
    return new ResponseEvaluation(true, text.toString());
  }

  /**
   * Validates a response whose connection has broken. Returns null unless the head is complete and
   * only the status is checked.
   */
  public static @Nullable ResponseEvaluation validateHead(
      Checker.Url url, HttpResponseParser response) {
    return response.headComplete() && !response.examinesBody() ? validate(url, response) : null;
  }

  /** Formats status codes as ranges, such as {@code 200-299, 404}. */
  static String ranges(BitSet codes) {
    var text = new StringBuilder();
    for (int from = codes.nextSetBit(Checker.Url.CLOSED_PORT + 1); from >= 0; ) {
      int to = codes.nextClearBit(from) - 1;
      text.append(text.isEmpty() ? "" : ", ").append(from);
      if (to > from) {
        text.append('-').append(to);
      }
      from = codes.nextSetBit(to + 1);
    }
    return text.isEmpty() ? "no status at all" : text.toString();
  }
}
