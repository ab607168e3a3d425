package dev.sluice.director.drain;

import dev.sluice.sync.ServerUse.Traffic;
import org.jspecify.annotations.Nullable;

/**
 * Tells from this director's counters whether a server still has clients. The number of entries
 * alone does not: a connection that ended unseen keeps its entry for 15 minutes, and a download
 * whose client has sent its FIN is not counted as active.
 */
final class TrafficWatch {
  private final long closingNanos;

  private long packets = -1;
  private long silentSince;
  private int connections;
  private Traffic traffic = Traffic.ACTIVE;

  /**
   * A server's counters, of all services of its pool.
   *
   * @param connections those that a drain waits for
   * @param entries these and all others
   */
  record Sample(int connections, int entries, long packets) {

    Sample plus(Sample other) {
      return new Sample(
          connections + other.connections, entries + other.entries, packets + other.packets);
    }
  }

  /**
   * Begins with traffic.
   *
   * @param closingNanos without a connection, and without a packet for so long, there is no client
   */
  TrafficWatch(long closingNanos) {
    this.closingNanos = closingNanos;
  }

  /** Forgets the silence so far: clients may come another way now. */
  void restart() {
    packets = -1;
    traffic = Traffic.ACTIVE;
  }

  /**
   * Takes the counters.
   *
   * @param sample null: the server is not in the table, but may come back to its connections
   * @param serves whether its packets would pass here
   * @param closed whether it gets no new clients
   */
  void on(@Nullable Sample sample, boolean serves, boolean closed, long idleNanos, long now) {
    Sample seen =
        sample == null ? new Sample(connections, connections, Math.max(0, packets)) : sample;
    // A connection that a peer has just sent is not idle, although it has had no packet here.
    if (seen.packets() != packets || seen.connections() > connections) {
      packets = seen.packets();
      silentSince = now;
    }
    connections = seen.connections();
    long silence = now - silentSince;
    if (connections > 0) {
      traffic = serves && silence >= idleNanos ? Traffic.IDLE : Traffic.ACTIVE;
    } else {
      boolean over = (closed && seen.entries() == 0) || silence >= closingNanos;
      traffic = over ? Traffic.NONE : Traffic.ACTIVE;
    }
  }

  Traffic traffic() {
    return traffic;
  }

  int connections() {
    return connections;
  }
}
