package dev.sluice.check.conversation;

import org.jspecify.annotations.Nullable;

/** A datagram and its answer: no socket and no clock in it. */
public interface Exchange {

  /** The datagram to send. */
  byte[] request();

  /** How often the datagram is sent within one try, while nothing comes back. */
  default int copies() {
    return 1;
  }

  /** Judges a received datagram; null: it is not the answer, wait on. */
  @Nullable AnswerVerdict received(byte[] datagram);

  /**
   * The verdict when nothing came in time.
   *
   * @param waited the time, in words
   */
  AnswerVerdict silence(String waited);
}
