package dev.sluice.check.conversation;

import org.jspecify.annotations.Nullable;

/**
 * The protocol of a health check that sends one datagram and evaluates the response. It has no
 * socket and no clock; {@code DatagramCheckAttempt} does the I/O, and calls it on the check thread.
 */
public interface DatagramCheckProtocol {

  /** Returns the datagram to send. */
  byte[] request();

  /** Returns how many times one attempt sends the datagram while no response arrives. */
  default int copies() {
    return 1;
  }

  /**
   * Evaluates a received datagram. Returns null if it is not the response, so that the attempt
   * keeps waiting.
   */
  @Nullable ResponseEvaluation received(byte[] datagram);

  /**
   * Returns the result when no response has arrived in time.
   *
   * @param waited the timeout as text, for the message
   */
  ResponseEvaluation resultOnTimeout(String waited);
}
