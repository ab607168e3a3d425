package dev.sluice.cli.top;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChange.Operation;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.api.status.StatusReport.Real;
import dev.sluice.cli.top.Listing.Row;
import dev.sluice.cli.top.Traffic.Place;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Servers that an operator keeps new clients from, and the change that begins or ends it. */
final class Drains {
  private Drains() {}

  /** What {@code sluice drain}, or {@code undrain}, asks for with the name on this line. */
  static ServiceChange change(Row row, Reading reading) {
    Place place = row.place();
    boolean drained = order(place.service(), place.server(), reading) != null;
    return ServiceChange.of(
        drained ? Operation.UNDRAIN : Operation.DRAIN,
        place.server() == null ? place.service() : null,
        place.server());
  }

  /**
   * By whose order a server, or a service as a whole, gets no new clients. A server may be down as
   * well; an order about it counts before one about its service.
   *
   * @param server null: the service
   * @return null: nobody's
   */
  static @Nullable ServiceOverride order(String service, @Nullable String server, Reading reading) {
    ServiceOverride whole = null;
    for (ServiceOverride o : reading.head().overrides()) {
      if (o.admin() != null && o.service().equals(service)) {
        if (o.real() == null) {
          whole = o;
        } else if (o.real().equals(server)) {
          return o;
        }
      }
    }
    return whole;
  }

  /** The services that a drain would leave without a server for new clients, a sentence each. */
  static List<String> consequences(ServiceChange change, @Nullable Row row, Reading reading) {
    var sentences = new ArrayList<String>();
    if (change.operation() != Operation.DRAIN) {
      return sentences;
    }
    String server = change.real();
    // Which servers of other services are up is not known here, only how many.
    String here =
        row instanceof Row.OfServer(String service, Real real) && real.carriesTraffic()
            ? service
            : "";
    for (ServiceLine s : reading.services()) {
      boolean alone =
          server == null
              ? s.name().equals(change.service())
              : s.servers().equals(server) || (s.up() == 1 && s.name().equals(here));
      if (alone && s.up() > 0) {
        sentences.add("! no server is left for new clients of " + s.label());
      }
    }
    return sentences;
  }
}
