package dev.sluice.cli.top;

import dev.sluice.api.status.StatusReport.Real;
import dev.sluice.linux.Addresses;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Computes the rates of connections, packets and bytes that {@code sluice top} shows for each
 * service and server. The daemon reports totals, so a rate is the difference between two
 * consecutive samples, divided by the time between them. {@link TopViewModel} owns the instance and
 * uses it on one thread.
 */
final class TopRateCalculator {
  private Map<RowKey, TopTrafficCounts> previousTotals = Map.of();
  private Map<RowKey, TopTrafficCounts> rates = Map.of();
  private long previousSampleNanos;
  private TopTrafficCounts total = TopTrafficCounts.ZERO;
  private boolean repliesSeen;

  /**
   * Identifies a row of the list: a service, or one of its servers.
   *
   * @param server the server's address and port, or null for the service itself
   */
  record RowKey(String service, @Nullable String server) {
    static RowKey of(String service) {
      return new RowKey(service, null);
    }

    static RowKey of(String service, Real server) {
      return new RowKey(service, Addresses.endpoint(server.address(), server.port()));
    }
  }

  /** Recomputes all rates from a new sample and the previous one. */
  void add(DaemonStatusSample sample) {
    long elapsedNanos = sample.nanos() - previousSampleNanos;
    var current = new HashMap<RowKey, TopTrafficCounts>();
    sample.services().forEach(s -> current.put(RowKey.of(s.name()), s.counts()));
    sample
        .servers()
        .forEach((service, servers) ->
            servers.forEach(r ->
                current.put(
                    RowKey.of(service, r),
                    new TopTrafficCounts(r.connections(), r.inPackets(), r.inBytes(), 0, 0))));
    var next = new HashMap<RowKey, TopTrafficCounts>();
    TopTrafficCounts sum = TopTrafficCounts.ZERO;
    for (Map.Entry<RowKey, TopTrafficCounts> entry : current.entrySet()) {
      TopTrafficCounts previous = previousTotals.get(entry.getKey());
      TopTrafficCounts rate =
          previous == null ? null : entry.getValue().perSecond(previous, elapsedNanos);
      if (rate != null) {
        next.put(entry.getKey(), rate);
        sum = entry.getKey().server() == null ? sum.plus(rate) : sum;
      }
      repliesSeen |= entry.getValue().outPackets() > 0;
    }
    previousTotals = current;
    rates = next;
    total = sum;
    previousSampleNanos = sample.nanos();
  }

  /** Returns the rates of a row, or null until two samples have contained the row. */
  @Nullable TopTrafficCounts of(RowKey rowKey) {
    return rates.get(rowKey);
  }

  /** Returns the sum of the rates of all services. */
  TopTrafficCounts total() {
    return total;
  }

  /** Returns whether any reply from a server has passed through this director. */
  boolean hasReplies() {
    return repliesSeen;
  }
}
