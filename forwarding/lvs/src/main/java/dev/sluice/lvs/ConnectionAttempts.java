package dev.sluice.lvs;

import java.util.Map;

/**
 * Counts the outcomes of one service's new connections between two ticks of the data plane, which
 * are a second apart. The diagnostics read these counts from {@link InspectablePlane#attempts} to
 * work out how many clients were served and how many failed.
 *
 * @param opened the connections and UDP flows that were assigned a server
 * @param completed the handshakes that clients completed, including those of connections opened in
 *     an earlier interval
 * @param refused the handshakes that a server reset, plus the ICMP errors that servers sent for UDP
 * @param pending the handshakes that, at the end of the interval, may still complete in time
 * @param replies the packets from servers other than ICMP errors, capped for each server at its
 *     number of new connections
 * @param drops the number of dropped packets by the name of their verdict, which is the data
 *     plane's reason for the drop; verdicts without drops are omitted
 */
public record ConnectionAttempts(
    long opened,
    long completed,
    long refused,
    long pending,
    long replies,
    Map<String, Long> drops) {
  /** An interval in which nothing was counted. */
  public static final ConnectionAttempts NONE = new ConnectionAttempts(0, 0, 0, 0, 0, Map.of());

  public ConnectionAttempts {
    drops = Map.copyOf(drops);
  }
}
