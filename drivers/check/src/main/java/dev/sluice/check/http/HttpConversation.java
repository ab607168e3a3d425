package dev.sluice.check.http;

import dev.sluice.check.conversation.AnswerVerdict;
import dev.sluice.check.conversation.Conversation;
import dev.sluice.config.model.check.Checker;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** One request and its answer. */
public final class HttpConversation implements Conversation {

  /** With a digest, a longer body is a failure; without one, reading stops here and it passes. */
  private static final long MAX_HASHED_BODY = 256L << 20;

  private static final long MAX_UNREAD_BODY = 1L << 20;

  private final Checker.Url url;
  private final HttpResponse response;
  private final ByteBuffer request;
  private boolean begun;

  public HttpConversation(Checker.Http check, Checker.Url url) {
    this.url = url;
    this.response = reader(url);
    this.request = ByteBuffer.wrap(HttpRequests.get(check, url));
  }

  /** Creates a reader for the answer of this URL. */
  public static HttpResponse reader(Checker.Url url) {
    boolean hash = url.digest() != null;
    var response =
        new HttpResponse(hash, hash ? MAX_HASHED_BODY : MAX_UNREAD_BODY, BodyJudge.of(url));
    return HttpRequests.method(url).equals("HEAD") ? response.withoutBody() : response;
  }

  /** The response. */
  public HttpResponse response() {
    return response;
  }

  @Override
  public void begin() {
    begun = true;
  }

  @Override
  public boolean speakFirst() {
    return true;
  }

  @Override
  public void received(ByteBuffer bytes) {
    response.feed(bytes);
  }

  @Override
  public void closed() {
    response.endOfStream();
  }

  @Override
  public ByteBuffer toSend() {
    return begun ? request : EMPTY;
  }

  @Override
  public long pageBytes() {
    return response.bodyLength();
  }

  private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);

  @Override
  public @Nullable AnswerVerdict verdict() {
    return response.finished() ? HttpJudge.judge(url, response) : null;
  }

  @Override
  public boolean answering() {
    return response.sawBytes();
  }

  @Override
  public String awaited() {
    return "answer";
  }
}
