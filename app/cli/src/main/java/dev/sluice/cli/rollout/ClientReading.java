package dev.sluice.cli.rollout;

import dev.sluice.api.rollout.Step;
import dev.sluice.api.status.ClientCounts;
import dev.sluice.api.status.TrafficReport;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The counts of clients that several directors report at one moment. */
final class ClientReading {
  static final ClientReading NONE = new ClientReading();

  private final Map<String, Long> clocks = new LinkedHashMap<>();

  /** By service, and then by the name of the director. */
  private final Map<String, Map<String, TrafficReport.Service>> services = new LinkedHashMap<>();

  private ClientReading() {}

  /** Asks for this much history. Directors whose version does not count clients are left out. */
  static ClientReading take(Collection<Participant> from, Directors directors, int seconds) {
    var reading = new ClientReading();
    for (Participant director : from) {
      directors
          .askIfKnown(director.member(), new Step.CountClients(seconds), Step.Clients.class)
          .map(Step.Clients::traffic)
          .ifPresent(report -> reading.add(director.name(), report));
    }
    return reading;
  }

  private void add(String director, TrafficReport report) {
    clocks.put(director, report.seconds());
    for (TrafficReport.Service service : report.services()) {
      if (!service.removed()) {
        services.computeIfAbsent(service.service(), _ -> new HashMap<>()).put(director, service);
      }
    }
  }

  /** Whether this director has reported its counts. */
  boolean has(Participant director) {
    return clocks.containsKey(director.name());
  }

  /** One report of each service that has had attempts. */
  List<TrafficReport.Service> services() {
    return services.values().stream().map(reports -> reports.values().iterator().next()).toList();
  }

  /** The seconds that every director has counted since an earlier reading. */
  long secondsSince(ClientReading earlier) {
    return clocks.entrySet().stream()
        .mapToLong(now -> now.getValue() - earlier.clocks.getOrDefault(now.getKey(), 0L))
        .min()
        .orElse(0);
  }

  /** What the directors cannot see of a service; null: they see every outcome. */
  @Nullable String blindSpot(String service) {
    for (TrafficReport.Service report : services.getOrDefault(service, Map.of()).values()) {
      if (report.blindSpot() != null) {
        return report.blindSpot();
      }
    }
    return null;
  }

  /**
   * The counts of each of the last seconds, oldest first. They are added up over the directors
   * whose names match, so a VIP that moves among them makes no difference.
   */
  List<ClientCounts> history(String service, int seconds, Predicate<String> directors) {
    List<ClientCounts> newestFirst = new ArrayList<>();
    services
        .getOrDefault(service, Map.of())
        .forEach((director, report) -> {
          List<ClientCounts> own =
              directors.test(director) ? report.history().reversed() : List.of();
          for (int i = 0; i < Math.min(seconds, own.size()); i++) {
            if (i < newestFirst.size()) {
              newestFirst.set(i, newestFirst.get(i).plus(own.get(i)));
            } else {
              newestFirst.add(own.get(i));
            }
          }
        });
    while (newestFirst.size() < seconds) {
      newestFirst.add(ClientCounts.NONE);
    }
    return newestFirst.reversed();
  }
}
