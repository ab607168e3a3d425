package dev.sluice.cli.top;

import dev.sluice.api.status.StatusReport.Real;
import dev.sluice.linux.Addresses;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** What goes through services and servers in a second: the difference of two readings. */
final class Traffic {
  private Map<Place, Counts> before = Map.of();
  private Map<Place, Counts> rates = Map.of();
  private long nanos;
  private Counts total = Counts.ZERO;
  private boolean answers;

  /**
   * A line of the list.
   *
   * @param server its address and port; null: the service itself
   */
  record Place(String service, @Nullable String server) {
    static Place of(String service) {
      return new Place(service, null);
    }

    static Place of(String service, Real server) {
      return new Place(service, Addresses.endpoint(server.address(), server.port()));
    }
  }

  /** Takes the next reading. */
  void add(Reading reading) {
    long since = reading.nanos() - nanos;
    var now = new HashMap<Place, Counts>();
    reading.services().forEach(s -> now.put(Place.of(s.name()), s.counts()));
    reading
        .servers()
        .forEach((service, servers) ->
            servers.forEach(r ->
                now.put(
                    Place.of(service, r),
                    new Counts(r.connections(), r.inPackets(), r.inBytes(), 0, 0))));
    var next = new HashMap<Place, Counts>();
    Counts sum = Counts.ZERO;
    for (Map.Entry<Place, Counts> entry : now.entrySet()) {
      Counts then = before.get(entry.getKey());
      Counts rate = then == null ? null : entry.getValue().perSecond(then, since);
      if (rate != null) {
        next.put(entry.getKey(), rate);
        sum = entry.getKey().server() == null ? sum.plus(rate) : sum;
      }
      answers |= entry.getValue().outPackets() > 0;
    }
    before = now;
    rates = next;
    total = sum;
    nanos = reading.nanos();
  }

  /** Of a line; null: it takes another reading to know. */
  @Nullable Counts of(Place place) {
    return rates.get(place);
  }

  /** Of all services. */
  Counts total() {
    return total;
  }

  /** Whether answers of servers pass here at all. */
  boolean hasAnswers() {
    return answers;
  }
}
