package dev.sluice.check.http;

import dev.sluice.check.conversation.CheckConversation;
import dev.sluice.check.conversation.ResponseEvaluation;
import dev.sluice.config.model.check.Checker;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The HTTP/1.x protocol of {@code HTTP_GET} and {@code SSL_GET}: one request and its response.
 * {@link HttpCheckRequestBuilder} builds the request, {@link HttpResponseParser} parses the
 * response, and {@link HttpResponseValidator} decides whether it passes.
 */
public final class HttpConversation implements CheckConversation {

  /** The maximum size of a body whose digest is checked. A longer body fails the check. */
  private static final long MAX_HASHED_BODY = 256L << 20;

  /**
   * The maximum size that is read of a body without a digest. Reading stops there, which is not a
   * failure.
   */
  private static final long MAX_UNREAD_BODY = 1L << 20;

  private final Checker.Url url;
  private final HttpResponseParser response;
  private final ByteBuffer request;
  private boolean begun;

  public HttpConversation(Checker.Http check, Checker.Url url) {
    this.url = url;
    this.response = newParser(url);
    this.request = ByteBuffer.wrap(HttpCheckRequestBuilder.encode(check, url));
  }

  /** Creates a parser for the response to this URL. */
  public static HttpResponseParser newParser(Checker.Url url) {
    boolean hash = url.digest() != null;
    var response =
        new HttpResponseParser(hash, hash ? MAX_HASHED_BODY : MAX_UNREAD_BODY, BodyMatcher.of(url));
    return HttpCheckRequestBuilder.method(url).equals("HEAD") ? response.withoutBody() : response;
  }

  /** Returns the parser that holds the response. */
  public HttpResponseParser response() {
    return response;
  }

  @Override
  public void begin() {
    begun = true;
  }

  @Override
  public boolean canSendEarly() {
    return true;
  }

  @Override
  public void received(ByteBuffer bytes) {
    response.feed(bytes);
  }

  @Override
  public void onEndOfStream() {
    response.endOfStream();
  }

  @Override
  public ByteBuffer toSend() {
    return begun ? request : EMPTY;
  }

  @Override
  public long bodyBytes() {
    return response.bodyLength();
  }

  @Override
  public long keptBytes() {
    return response.keptBytes();
  }

  private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);

  @Override
  public @Nullable ResponseEvaluation result() {
    return response.finished() ? HttpResponseValidator.validate(url, response) : null;
  }

  @Override
  public @Nullable ResponseEvaluation resultOnError() {
    return HttpResponseValidator.validateHead(url, response);
  }

  @Override
  public boolean hasResponseStarted() {
    return response.sawBytes();
  }

  @Override
  public String describeExpected() {
    return "answer";
  }
}
