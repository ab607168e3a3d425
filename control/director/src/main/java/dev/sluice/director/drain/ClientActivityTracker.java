package dev.sluice.director.drain;

import dev.sluice.sync.DrainedServerUsage.Traffic;
import org.jspecify.annotations.Nullable;

/**
 * Decides from successive samples of this director's counters whether a real server, or a whole
 * site, still has clients.
 *
 * <p>The connection count alone is not enough: a connection whose end the director did not see
 * keeps its entry for 15 minutes, and a download whose client has sent its FIN is not counted as
 * active. So the packet counter is watched too. The traffic is:
 *
 * <ul>
 *   <li>{@code NONE} if no connection is left and no packet has come for the quiet period, or if a
 *       drained server has no entry at all;
 *   <li>{@code IDLE} if connections are left, but no packet has come for the idle time;
 *   <li>{@code ACTIVE} otherwise.
 * </ul>
 *
 * <p>{@link ServerDrainProgress} and {@link SiteDrainMonitor} use it on the core thread.
 */
final class ClientActivityTracker {
  private final long quietPeriodNanos;

  /** The packet counter of the last sample, or -1 if the next sample must count as activity. */
  private long lastPackets = -1;

  private long silentSinceNanos;
  private int connections;
  private Traffic traffic = Traffic.ACTIVE;

  /**
   * A reading of a server's counters, summed over all services that share its virtual server's list
   * of servers.
   *
   * @param connections the connections that a drain waits for
   * @param entries all entries in the connection table, including those of closing connections
   * @param packets the total number of packets so far
   */
  record Sample(int connections, int entries, long packets) {

    Sample plus(Sample other) {
      return new Sample(
          connections + other.connections, entries + other.entries, packets + other.packets);
    }
  }

  /**
   * Creates a tracker whose traffic is {@code ACTIVE} until samples show otherwise.
   *
   * @param quietPeriodNanos the time without a packet after which a server without connections has
   *     no clients
   */
  ClientActivityTracker(long quietPeriodNanos) {
    this.quietPeriodNanos = quietPeriodNanos;
  }

  /** Discards the silence observed so far, because clients may now arrive by another path. */
  void restart() {
    lastPackets = -1;
    traffic = Traffic.ACTIVE;
  }

  /**
   * Updates the traffic state from a new sample.
   *
   * @param sample null if the server is not in the data plane's table; its last known connections
   *     then still count, because they would continue if the server came back
   * @param serves whether the server's packets pass through this director, so that silence is
   *     meaningful
   * @param drained whether the server gets no new clients
   * @param idleNanos the time without a packet after which connections count as idle
   */
  void on(@Nullable Sample sample, boolean serves, boolean drained, long idleNanos, long now) {
    Sample current =
        sample == null ? new Sample(connections, connections, Math.max(0, lastPackets)) : sample;
    // A connection that a peer has just synced is not idle, although none of its packets has passed
    // here.
    if (current.packets() != lastPackets || current.connections() > connections) {
      lastPackets = current.packets();
      silentSinceNanos = now;
    }
    connections = current.connections();
    long silenceNanos = now - silentSinceNanos;
    if (connections > 0) {
      traffic = serves && silenceNanos >= idleNanos ? Traffic.IDLE : Traffic.ACTIVE;
    } else {
      boolean finished = (drained && current.entries() == 0) || silenceNanos >= quietPeriodNanos;
      traffic = finished ? Traffic.NONE : Traffic.ACTIVE;
    }
  }

  Traffic traffic() {
    return traffic;
  }

  int connections() {
    return connections;
  }
}
