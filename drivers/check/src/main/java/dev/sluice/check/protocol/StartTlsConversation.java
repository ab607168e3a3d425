package dev.sluice.check.protocol;

import dev.sluice.check.conversation.CheckConversation;
import dev.sluice.check.conversation.ResponseEvaluation;
import java.nio.ByteBuffer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Runs a {@link DatabaseConversation}, and continues it inside TLS if client and server agree on
 * that. An instance serves one connection, on the check thread.
 */
public final class StartTlsConversation implements CheckConversation {
  private final DatabaseConversation plain;
  private final UnaryOperator<CheckConversation> encrypt;
  private CheckConversation current;
  private Runnable progressed = () -> {};
  private boolean switched;

  /**
   * Creates a conversation.
   *
   * @param encrypt wraps a conversation in TLS
   */
  public StartTlsConversation(
      DatabaseConversation plain, UnaryOperator<CheckConversation> encrypt) {
    this.plain = plain;
    this.encrypt = encrypt;
    this.current = plain;
  }

  @Override
  public void begin() {
    plain.begin();
  }

  @Override
  public void received(ByteBuffer bytes) {
    current.received(bytes);
    CheckConversation rest = plain.insideTls();
    if (!switched && rest != null && plain.result() == null) {
      switched = true;
      current = encrypt.apply(rest);
      current.setProgressCallback(progressed);
      current.begin();
    }
  }

  @Override
  public ByteBuffer toSend() {
    return plain.toSend().hasRemaining() ? plain.toSend() : current.toSend();
  }

  @Override
  public void setProgressCallback(Runnable callback) {
    progressed = callback;
  }

  @Override
  public void beforeClose() {
    current.beforeClose();
  }

  @Override
  public void onAttemptEnded() {
    current.onAttemptEnded();
  }

  @Override
  public boolean hasBackgroundWork() {
    return current.hasBackgroundWork();
  }

  @Override
  public boolean pausesReadingToSend() {
    return current.pausesReadingToSend();
  }

  @Override
  public void onEndOfStream() {
    current.onEndOfStream();
  }

  @Override
  public @Nullable ResponseEvaluation resultOnTimeout() {
    return current.resultOnTimeout();
  }

  @Override
  public @Nullable ResponseEvaluation resultOnError() {
    return current.resultOnError();
  }

  @Override
  public @Nullable ResponseEvaluation result() {
    return current.result();
  }

  @Override
  public boolean hasResponseStarted() {
    return current.hasResponseStarted();
  }

  @Override
  public String describeExpected() {
    return current.describeExpected();
  }
}
