package dev.sluice.api.control;

import java.time.Duration;

/**
 * The limits that keep the clients of one control socket from exhausting the daemon's resources.
 *
 * @param clients the maximum number of concurrent clients; further clients may only send commands
 *     about the daemon itself, such as reload and stop
 * @param idle how long a client may neither send a request nor read its response
 * @param request the maximum length of a request, in characters
 */
record ClientLimits(int clients, Duration idle, int request) {
  /** The idle timeout for a client that exceeds the limit on concurrent clients. */
  static final Duration OVERFLOW_IDLE_TIMEOUT = Duration.ofSeconds(2);

  /**
   * The default limits. The idle timeout is long enough for a monitor that polls once a minute, and
   * for a user who reads the output in a pager.
   */
  static final ClientLimits DEFAULT = new ClientLimits(32, Duration.ofMinutes(10), 8 << 20);

  /**
   * Returns the limits for the read-only monitor socket, whose requests are at most 64 KiB long.
   */
  ClientLimits forMonitors() {
    return new ClientLimits(clients, idle, Math.min(request, 64 << 10));
  }
}
