package dev.sluice.cli.top;

import dev.sluice.cli.top.Traffic.Place;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The order of the services. */
enum Sorting {
  TROUBLE("trouble first"),
  CONNECTIONS("by connections/s"),
  PACKETS("by packets/s"),
  CONFIGURED("as configured");

  private final String word;

  Sorting(String word) {
    this.word = word;
  }

  /** For the screen. */
  String word() {
    return word;
  }

  Sorting next() {
    return switch (this) {
      case TROUBLE -> CONNECTIONS;
      case CONNECTIONS -> PACKETS;
      case PACKETS -> CONFIGURED;
      case CONFIGURED -> TROUBLE;
    };
  }

  /**
   * Loads as far as they count for the order. One counts until the service has half as much again,
   * or a third less: a list whose lines change places all the time cannot be read.
   */
  static final class Loads {
    /** Below so many a second nobody cares. */
    private static final double FEW = 10;

    private static final double STEP = 1.5;

    private Map<String, Counts> known = Map.of();

    /** Looks at the loads again. */
    void settle(List<ServiceLine> services, Traffic traffic) {
      var next = new HashMap<String, Counts>();
      for (ServiceLine s : services) {
        Counts now = traffic.of(Place.of(s.name()));
        Counts before = known.getOrDefault(s.name(), Counts.ZERO);
        next.put(
            s.name(),
            now == null
                ? before
                : new Counts(
                    settled(before.connections(), now.connections()),
                    settled(before.inPackets(), now.inPackets()),
                    0,
                    0,
                    0));
      }
      known = next;
    }

    private static long settled(long before, long now) {
      double change = (now + FEW) / (before + FEW);
      return change > STEP || change < 1 / STEP ? now : before;
    }

    private Counts of(ServiceLine service) {
      return known.getOrDefault(service.name(), Counts.ZERO);
    }
  }

  /** The services in this order. */
  List<ServiceLine> sort(List<ServiceLine> services, Loads loads) {
    Comparator<ServiceLine> connections =
        Comparator.comparingLong((ServiceLine s) -> loads.of(s).connections()).reversed();
    Comparator<ServiceLine> packets =
        Comparator.comparingLong((ServiceLine s) -> loads.of(s).inPackets()).reversed();
    var sorted = new ArrayList<>(services);
    switch (this) {
      case TROUBLE ->
          sorted.sort(
              Comparator.comparing(ServiceLine::fault)
                  .thenComparing(connections)
                  .thenComparing(packets));
      case CONNECTIONS -> sorted.sort(connections.thenComparing(packets));
      case PACKETS -> sorted.sort(packets.thenComparing(connections));
      case CONFIGURED -> {}
    }
    return sorted;
  }
}
