package dev.sluice.plane.xdp.connection;

import dev.sluice.lvs.connection.ConnectionState;
import java.net.InetAddress;
import java.util.BitSet;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * What sweeps have found in one table, by real server. A sweep counts on its own thread; the
 * plane's owner publishes the result between two sweeps. Only servers with entries cost time.
 */
public final class ServerCounts {
  /**
   * The counts of one server.
   *
   * @param entries in the table, templates included
   * @param lasting connections that were established and are not forgotten yet
   * @param halfClosed connections of which one side has sent a FIN
   * @param unanswered connections that were never established, since the plane was opened
   * @param refused those of them that the server refused
   * @param retries how often half-open connections were tried again, since the plane was opened
   * @param waiting the client of a half-open connection; null: none is known
   */
  public record Counts(
      int entries,
      int lasting,
      int halfClosed,
      long unanswered,
      long refused,
      long retries,
      @Nullable InetAddress waiting) {
    static final Counts NONE = new Counts(0, 0, 0, 0, 0, 0, null);
  }

  /** A server's counts during a sweep. */
  static final class Counter {
    private int entries;
    private int lasting;
    private int halfClosed;
    private int unanswered;
    private int refused;
    private long expiredUnanswered;
    private long expiredRefused;
    long retries;
    @Nullable InetAddress waiting;

    /** Half-open entries whose last packet is so recent that the handshake may still complete. */
    int pending;

    void add(ConnectionState state, int count) {
      entries += count;
      if (state.begins()) {
        unanswered += count;
        refused += state.refused() ? count : 0;
      } else if (!state.template()) {
        lasting += count;
      }
      if (state == ConnectionState.CLOSE_WAIT || state == ConnectionState.FIN_WAIT) {
        halfClosed += count;
      }
    }

    void expired(ConnectionState state) {
      expiredUnanswered += state.begins() ? 1 : 0;
      expiredRefused += state.refused() ? 1 : 0;
    }

    private void reset() {
      entries = 0;
      lasting = 0;
      halfClosed = 0;
      unanswered = 0;
      refused = 0;
      pending = 0;
      waiting = null;
    }
  }

  private final @Nullable Counter[] counters;
  private final @Nullable Counts[] published;
  private final BitSet counted = new BitSet();
  private final BitSet unpublished = new BitSet();

  ServerCounts(int realLimit) {
    counters = new Counter[realLimit];
    published = new Counts[realLimit];
  }

  void beginSweep() {
    unpublished.or(counted);
    counted.stream().forEach(real -> Objects.requireNonNull(counters[real]).reset());
    counted.clear();
  }

  Counter counter(int number) {
    int real = number & (counters.length - 1); // as the programs do
    Counter counter = counters[real];
    if (counter == null) {
      counter = new Counter();
      counters[real] = counter;
    }
    if (counter.entries == 0) {
      counted.set(real);
      unpublished.set(real);
    }
    return counter;
  }

  /** Between sweeps: entries have come, or with a negative count, gone. */
  void add(int number, ConnectionState state, int count) {
    counter(number).add(state, count);
    unpublished.set(number & (counters.length - 1));
  }

  /** Adds half-open entries that have moved to another server, and those of them it had refused. */
  public void abandoned(int real, int all, int refused) {
    Counter counter = counter(real);
    counter.expiredUnanswered += all;
    counter.expiredRefused += refused;
    unpublished.set(real);
  }

  /** The result of the last sweep, for the thread that sweeps. */
  public Counts latest(int real) {
    Counter c = counters[real];
    return c == null
        ? Counts.NONE
        : new Counts(
            c.entries,
            c.lasting,
            c.halfClosed,
            c.expiredUnanswered + c.unanswered,
            c.expiredRefused + c.refused,
            c.retries,
            c.waiting);
  }

  /** The handshakes that the last sweep found under way, for the thread that sweeps. */
  public int pending(int real) {
    Counter c = counters[real];
    return c == null ? 0 : c.pending;
  }

  /** To be called by the plane's owner while no sweep runs. */
  public void publish() {
    for (int real = unpublished.nextSetBit(0); real >= 0; real = unpublished.nextSetBit(real + 1)) {
      published[real] = latest(real);
    }
    unpublished.clear();
  }

  /** The published counts. */
  public Counts of(int real) {
    Counts counts = published[real];
    return counts == null ? Counts.NONE : counts;
  }
}
