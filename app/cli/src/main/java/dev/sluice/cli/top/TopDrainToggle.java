package dev.sluice.cli.top;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChange.Operation;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.api.status.StatusReport.Real;
import dev.sluice.cli.top.ScrollableServiceList.Row;
import dev.sluice.cli.top.TopRateCalculator.RowKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The logic behind the drain key of {@code sluice top}. A drained server or service gets no new
 * connections. This class finds out whether the selected row is drained, builds the change that
 * toggles the drain, and words the warnings for the confirmation prompt.
 */
final class TopDrainToggle {
  private TopDrainToggle() {}

  /**
   * Returns the change that drains the row's server or service, or undrains it if it is drained.
   */
  static ServiceChange change(Row row, DaemonStatusSample sample) {
    RowKey rowKey = row.key();
    List<ServiceOverride> overrides = sample.status().overrides();
    boolean drained =
        (row instanceof Row.OfServer(String service, Real real)
                ? findDrain(service, real, overrides)
                : findDrain(rowKey.service(), null, overrides))
            != null;
    return ServiceChange.of(
        drained ? Operation.UNDRAIN : Operation.DRAIN,
        rowKey.server() == null ? rowKey.service() : null,
        rowKey.server());
  }

  /**
   * Returns the runtime override that drains a server or a whole service. The server may also be
   * down. An override in this service takes precedence over one in all services, and that over one
   * of the whole service.
   *
   * @param server the server, or null for the service itself
   * @return the override, or null if there is none
   */
  static @Nullable ServiceOverride findDrain(
      String service, @Nullable Real server, List<ServiceOverride> overrides) {
    String id = server == null ? null : RowKey.of(service, server).server();
    ServiceOverride serviceDrain = null;
    ServiceOverride inAllServices = null;
    for (ServiceOverride o : overrides) {
      if (o.admin() != null && o.service().equals(service)) {
        if (o.real() == null) {
          serviceDrain = o;
        } else if (o.real().equals(id)) {
          return o;
        }
      } else if (o.service().equals(ServiceOverride.ALL_SERVICES)
          && server != null
          && server.drain() != null
          && server.drain().since().equals(o.since())
          && (server.address().equals(o.real()) || Objects.equals(id, o.real()))) {
        inAllServices = o;
      }
    }
    return inAllServices != null ? inAllServices : serviceDrain;
  }

  /**
   * Returns a warning for each service that the drain would leave without a server for new clients.
   */
  static List<String> consequences(
      ServiceChange change, @Nullable Row row, DaemonStatusSample sample) {
    var sentences = new ArrayList<String>();
    if (change.operation() != Operation.DRAIN) {
      return sentences;
    }
    String server = change.real();
    // For services other than the selected one, the sample shows only how many servers are up, not
    // which.
    String here =
        row instanceof Row.OfServer(String service, Real real) && real.carriesTraffic()
            ? service
            : "";
    for (TopServiceSummary s : sample.services()) {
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
