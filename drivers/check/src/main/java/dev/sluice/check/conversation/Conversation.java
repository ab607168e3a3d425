package dev.sluice.check.conversation;

import dev.sluice.config.model.check.WeightReport;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** One exchange over one connection, as bytes in and bytes out: no socket and no clock in it. */
public interface Conversation {

  /** Called when the connection is established; when we {@link #speakFirst}, it may not be yet. */
  void begin();

  /**
   * Whether the only message is known before the connection is established: it is then sent at
   * once, and the connection may be reset after the verdict.
   */
  default boolean speakFirst() {
    return false;
  }

  /** Called when either side has ended the connection: nothing more is to be done. */
  default void abandoned() {}

  /**
   * Sets a callback, run in the loop, for when there is something to send or to judge without new
   * input.
   */
  default void whenProgressed(Runnable callback) {}

  /** Whether we are busy outside the loop: the peer is not late meanwhile. */
  default boolean working() {
    return false;
  }

  /**
   * Whether reading stops while something waits to be sent: answers must not pile up here when the
   * peer does not read them.
   */
  default boolean sendsFirst() {
    return false;
  }

  /** Takes received bytes; all are consumed. */
  void received(ByteBuffer bytes);

  /** Called when the peer sends no more. */
  void closed();

  /**
   * The verdict over what has been received when nothing more comes in time; null: it is not enough
   * for one.
   */
  default @Nullable AnswerVerdict late() {
    return null;
  }

  /** The bytes to send, between position and limit; the sender advances the position. */
  ByteBuffer toSend();

  /** Number of received bytes that are the body of a page, which has a limit of its own. */
  default long pageBytes() {
    return 0;
  }

  /** The verdict; null while it is open. */
  @Nullable AnswerVerdict verdict();

  /** What the server has said of its weight. */
  default WeightReport report() {
    return WeightReport.NONE;
  }

  /** Whether the first byte of the answer has been received. */
  boolean answering();

  /** The next thing that the peer has to send, for a message: "answer", "TLS handshake". */
  String awaited();
}
