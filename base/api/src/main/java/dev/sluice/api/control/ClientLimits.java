package dev.sluice.api.control;

import java.time.Duration;

/**
 * Limits on the clients of a control socket.
 *
 * @param clients at once; any more may only have the daemon reload or stop
 * @param idle how long a client may neither ask nor read its answer
 * @param request characters of the longest one
 */
record ClientLimits(int clients, Duration idle, int request) {
  /** The patience with a client above the limit. */
  static final Duration HURRY = Duration.ofSeconds(2);

  /** A monitor that asks once a minute stays connected; so does a pager that somebody reads. */
  static final ClientLimits STANDARD = new ClientLimits(32, Duration.ofMinutes(10), 8 << 20);

  /** The limits of the monitors' socket, whose requests are short. */
  ClientLimits forLooking() {
    return new ClientLimits(clients, idle, Math.min(request, 64 << 10));
  }
}
