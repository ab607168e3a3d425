package dev.sluice.lvs;

import java.util.Map;

/**
 * What a plane has counted of a service's new connections during an interval.
 *
 * @param opened connections and UDP flows that were given a server
 * @param completed handshakes that clients completed, also of connections that were opened earlier
 * @param refused handshakes that a server reset, and ICMP errors that a server sent for UDP
 * @param pending at the end of the interval, handshakes that may still be completed in time
 * @param replies packets of the servers other than ICMP errors, at most one for each new connection
 *     of the same server
 * @param drops dropped packets by verdict; verdicts without drops are missing
 */
public record Attempts(
    long opened,
    long completed,
    long refused,
    long pending,
    long replies,
    Map<String, Long> drops) {
  /** Nothing was counted. */
  public static final Attempts NONE = new Attempts(0, 0, 0, 0, 0, Map.of());

  public Attempts {
    drops = Map.copyOf(drops);
  }
}
