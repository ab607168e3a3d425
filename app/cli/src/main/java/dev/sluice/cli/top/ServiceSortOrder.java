package dev.sluice.cli.top;

import dev.sluice.cli.top.TopRateCalculator.RowKey;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The sort orders of the service list in {@code sluice top}. The sort key cycles through them. */
enum ServiceSortOrder {
  TROUBLE("trouble first"),
  CONNECTIONS("by connections/s"),
  PACKETS("by packets/s"),
  CONFIGURED("as configured");

  private final String label;

  ServiceSortOrder(String label) {
    this.label = label;
  }

  /** Returns the name of this order on the screen. */
  String label() {
    return label;
  }

  ServiceSortOrder next() {
    return switch (this) {
      case TROUBLE -> CONNECTIONS;
      case CONNECTIONS -> PACKETS;
      case PACKETS -> CONFIGURED;
      case CONFIGURED -> TROUBLE;
    };
  }

  /**
   * The rates by which services are sorted, with hysteresis. A stored rate is replaced only when
   * the measured rate has risen by half or fallen by a third, because a list whose rows keep
   * swapping cannot be read.
   */
  static final class DampedRates {
    /**
     * Added to both rates before they are compared, so that changes at very low rates do not
     * reorder the list.
     */
    private static final double RATE_OFFSET = 10;

    private static final double HYSTERESIS_FACTOR = 1.5;

    private Map<String, TopTrafficCounts> known = Map.of();

    /** Updates the stored rates from the latest measurements. */
    void update(List<TopServiceSummary> services, TopRateCalculator traffic) {
      var next = new HashMap<String, TopTrafficCounts>();
      for (TopServiceSummary s : services) {
        TopTrafficCounts measured = traffic.of(RowKey.of(s.name()));
        TopTrafficCounts before = known.getOrDefault(s.name(), TopTrafficCounts.ZERO);
        next.put(
            s.name(),
            measured == null
                ? before
                : new TopTrafficCounts(
                    damp(before.connections(), measured.connections()),
                    damp(before.inPackets(), measured.inPackets()),
                    0,
                    0,
                    0));
      }
      known = next;
    }

    private static long damp(long before, long measured) {
      double change = (measured + RATE_OFFSET) / (before + RATE_OFFSET);
      return change > HYSTERESIS_FACTOR || change < 1 / HYSTERESIS_FACTOR ? measured : before;
    }

    private TopTrafficCounts of(TopServiceSummary service) {
      return known.getOrDefault(service.name(), TopTrafficCounts.ZERO);
    }
  }

  /** Returns a copy of the services, sorted in this order. */
  List<TopServiceSummary> sort(List<TopServiceSummary> services, DampedRates loads) {
    Comparator<TopServiceSummary> connections =
        Comparator.comparingLong((TopServiceSummary s) -> loads.of(s).connections()).reversed();
    Comparator<TopServiceSummary> packets =
        Comparator.comparingLong((TopServiceSummary s) -> loads.of(s).inPackets()).reversed();
    var sorted = new ArrayList<>(services);
    switch (this) {
      case TROUBLE ->
          sorted.sort(
              Comparator.comparing(TopServiceSummary::fault)
                  .thenComparing(connections)
                  .thenComparing(packets));
      case CONNECTIONS -> sorted.sort(connections.thenComparing(packets));
      case PACKETS -> sorted.sort(packets.thenComparing(connections));
      case CONFIGURED -> {}
    }
    return sorted;
  }
}
