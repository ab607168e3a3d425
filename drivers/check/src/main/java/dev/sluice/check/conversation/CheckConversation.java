package dev.sluice.check.conversation;

import dev.sluice.config.model.check.WeightReport;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The client side of a health check's protocol on one TCP connection, such as an HTTP request or a
 * Redis PING. It has no socket and no clock. {@code TcpCheckAttempt} passes in the received bytes,
 * writes out {@link #toSend}, and ends the attempt once {@link #result} is not null. A conversation
 * is used once, on the check thread.
 */
public interface CheckConversation {

  /**
   * Starts the conversation, once the connection is established. If {@link #canSendEarly} is true,
   * the connect may still be in progress.
   */
  void begin();

  /**
   * Returns whether the only request is known before the connection is established. It is then sent
   * at once, and the connection may be reset once there is a result.
   */
  default boolean canSendEarly() {
    return false;
  }

  /** Called when the attempt is over, for whatever reason, so that background work can stop. */
  default void onAttemptEnded() {}

  /**
   * Sets a callback that runs on the event loop when background work has produced output or a
   * result.
   */
  default void setProgressCallback(Runnable callback) {}

  /** Returns whether work is running on another thread. The server does not time out meanwhile. */
  default boolean hasBackgroundWork() {
    return false;
  }

  /**
   * Returns whether reading pauses while output is pending, so that output cannot pile up if the
   * server does not read.
   */
  default boolean pausesReadingToSend() {
    return false;
  }

  /** Consumes all of the received bytes. */
  void received(ByteBuffer bytes);

  /** Called when the server has closed its side of the connection. */
  void onEndOfStream();

  /**
   * Returns the result if the server sends nothing more in time, or null if the timeout is a
   * failure.
   */
  default @Nullable ResponseEvaluation resultOnTimeout() {
    return null;
  }

  /**
   * Returns the result if the connection breaks now, or null if the broken connection is a failure.
   */
  default @Nullable ResponseEvaluation resultOnError() {
    return null;
  }

  /** Called once there is a result. Output that this method adds is sent before the close. */
  default void beforeClose() {}

  /**
   * Returns the pending output, between position and limit. The caller advances the position as it
   * writes.
   */
  ByteBuffer toSend();

  /**
   * Returns how many of the received bytes belong to an HTTP body. They have their own limit, and
   * do not count as protocol overhead.
   */
  default long bodyBytes() {
    return 0;
  }

  /** Returns how many bytes of the response are kept in the heap for a search. */
  default long keptBytes() {
    return 0;
  }

  /** Returns the result, or null while the conversation is incomplete. */
  @Nullable ResponseEvaluation result();

  /** Returns the weight and state that the server has reported. */
  default WeightReport report() {
    return WeightReport.NONE;
  }

  /** Returns whether the first byte of the response has arrived. */
  boolean hasResponseStarted();

  /**
   * Returns what the server must send next, such as "answer" or "TLS handshake", for use in error
   * messages.
   */
  String describeExpected();
}
