package dev.sluice.plane.xdp.connection;

import dev.sluice.lvs.connection.ConnectionState;
import java.net.InetAddress;
import java.util.BitSet;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Counts the entries of one connection table for each real server, by state. The counts show
 * whether a server's handshakes complete, and whether a removed server still has entries. A server
 * is identified by its index in the BPF maps, which the parameters call {@code real} or {@code
 * serverIndex}.
 *
 * <p>The sweep, the periodic pass over the table, counts on the sweep thread. Between two sweeps,
 * the thread that owns the plane calls {@link #publish}, and then reads the results with {@link
 * #of}. Only servers that have entries cost time.
 */
public final class PerServerConnectionCounts {
  /**
   * The counts of one real server.
   *
   * @param entries the server's entries in the table, including persistence templates
   * @param established the entries of connections that got past their handshake. A connection that
   *     has closed since then counts until its entry expires
   * @param halfClosed connections on which one side has sent a FIN
   * @param unanswered connections whose handshake never completed, whether the server was silent or
   *     refused, since the plane was opened
   * @param refused the part of {@code unanswered} that the server has refused
   * @param retries how often clients have retried half-open connections, since the plane was opened
   * @param waitingClient the client of one half-open connection, or null if none is known
   */
  public record Counts(
      int entries,
      int established,
      int halfClosed,
      long unanswered,
      long refused,
      long retries,
      @Nullable InetAddress waitingClient) {
    static final Counts NONE = new Counts(0, 0, 0, 0, 0, 0, null);
  }

  /**
   * The mutable counts of one server. Each sweep recounts the entries, whereas the counts of
   * expired entries and of retries accumulate.
   */
  static final class Counter {
    private int entries;
    private int established;
    private int halfClosed;
    private int unanswered;
    private int refused;
    private long expiredUnanswered;
    private long expiredRefused;
    long retries;
    @Nullable InetAddress waitingClient;

    /**
     * The number of half-open entries whose last packet is so recent that the handshake may still
     * complete.
     */
    int pending;

    void add(ConnectionState state, int count) {
      entries += count;
      if (state.isEmbryonic()) {
        unanswered += count;
        refused += state.isRefused() ? count : 0;
      } else if (!state.isTemplate()) {
        established += count;
      }
      if (state == ConnectionState.CLOSE_WAIT || state == ConnectionState.FIN_WAIT) {
        halfClosed += count;
      }
    }

    void onExpired(ConnectionState state) {
      expiredUnanswered += state.isEmbryonic() ? 1 : 0;
      expiredRefused += state.isRefused() ? 1 : 0;
    }

    private void reset() {
      entries = 0;
      established = 0;
      halfClosed = 0;
      unanswered = 0;
      refused = 0;
      pending = 0;
      waitingClient = null;
    }
  }

  private final @Nullable Counter[] counters;
  private final @Nullable Counts[] published;
  private final BitSet serversWithEntries = new BitSet();
  private final BitSet unpublished = new BitSet();

  PerServerConnectionCounts(int realLimit) {
    counters = new Counter[realLimit];
    published = new Counts[realLimit];
  }

  void beginSweep() {
    unpublished.or(serversWithEntries);
    serversWithEntries.stream().forEach(real -> Objects.requireNonNull(counters[real]).reset());
    serversWithEntries.clear();
  }

  Counter counter(int serverIndex) {
    int real = serverIndex & (counters.length - 1); // masked, as in the BPF programs
    Counter counter = counters[real];
    if (counter == null) {
      counter = new Counter();
      counters[real] = counter;
    }
    if (counter.entries == 0) {
      serversWithEntries.set(real);
      unpublished.set(real);
    }
    return counter;
  }

  /**
   * Adjusts a server's counts without a sweep. The count is positive for new entries, and negative
   * for deleted ones.
   */
  void add(int serverIndex, ConnectionState state, int count) {
    counter(serverIndex).add(state, count);
    unpublished.set(serverIndex & (counters.length - 1));
  }

  /**
   * Counts half-open connections that redispatch has moved from this server to another as
   * unanswered here. Of the {@code total}, this server had refused {@code refused}.
   */
  public void addRedispatched(int real, int total, int refused) {
    Counter counter = counter(real);
    counter.expiredUnanswered += total;
    counter.expiredRefused += refused;
    unpublished.set(real);
  }

  /**
   * Returns a server's counts from the last sweep, even if they are not published. Call it only on
   * the sweep thread.
   */
  public Counts latest(int real) {
    Counter counter = counters[real];
    return counter == null
        ? Counts.NONE
        : new Counts(
            counter.entries,
            counter.established,
            counter.halfClosed,
            counter.expiredUnanswered + counter.unanswered,
            counter.expiredRefused + counter.refused,
            counter.retries,
            counter.waitingClient);
  }

  /**
   * Returns how many handshakes of a server the last sweep found in progress. Call it only on the
   * sweep thread.
   */
  public int pending(int real) {
    Counter counter = counters[real];
    return counter == null ? 0 : counter.pending;
  }

  /**
   * Makes the counts of the last sweep visible to {@link #of}. Call it on the thread that owns the
   * plane, while no sweep runs.
   */
  public void publish() {
    for (int real = unpublished.nextSetBit(0); real >= 0; real = unpublished.nextSetBit(real + 1)) {
      published[real] = latest(real);
    }
    unpublished.clear();
  }

  /** Returns the published counts of a server. */
  public Counts of(int real) {
    Counts counts = published[real];
    return counts == null ? Counts.NONE : counts;
  }
}
