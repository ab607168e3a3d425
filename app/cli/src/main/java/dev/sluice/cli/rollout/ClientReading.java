package dev.sluice.cli.rollout;

import static dev.sluice.api.status.TrafficReport.MAX_HISTORY_SECONDS;

import dev.sluice.api.rollout.Step;
import dev.sluice.api.status.ClientCounts;
import dev.sluice.api.status.TrafficReport;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The counts of clients that several directors report at one moment. */
final class ClientReading {
  static final ClientReading NONE = new ClientReading();

  /** The history that an update asks for first; it covers the time between two polls. */
  private static final int UPDATE_SECONDS = 3;

  private final Map<String, Long> clocks = new LinkedHashMap<>();

  /** By service, and then by the name of the director. */
  private final Map<String, Map<String, TrafficReport.Service>> services = new LinkedHashMap<>();

  private ClientReading() {}

  /** Asks for this much history. Directors whose version does not count clients are left out. */
  static ClientReading take(Collection<Participant> from, Directors directors, int seconds) {
    var reading = new ClientReading();
    for (Participant director : from) {
      ask(director, directors, seconds).ifPresent(report -> reading.add(director.name(), report));
    }
    return reading;
  }

  /** Returns this reading with the seconds that have passed since, and fetches only those. */
  ClientReading update(Collection<Participant> from, Directors directors) {
    var next = new ClientReading();
    for (Participant director : from) {
      String name = director.name();
      TrafficReport report = ask(director, directors, UPDATE_SECONDS).orElse(null);
      if (report == null) {
        continue;
      }
      long elapsed = report.seconds() - clocks.getOrDefault(name, 0L);
      if (elapsed < 0 || elapsed > UPDATE_SECONDS) {
        ask(director, directors, MAX_HISTORY_SECONDS).ifPresent(whole -> next.add(name, whole));
      } else {
        next.add(name, report);
        services.values().stream()
            .filter(reports -> reports.containsKey(name))
            .forEach(reports -> next.prepend(name, reports.get(name), (int) elapsed));
      }
    }
    return next;
  }

  private static Optional<TrafficReport> ask(
      Participant director, Directors directors, int seconds) {
    return directors
        .askIfKnown(director.member(), new Step.CountClients(seconds), Step.Clients.class)
        .map(Step.Clients::traffic);
  }

  private void add(String director, TrafficReport report) {
    clocks.put(director, report.seconds());
    report.services().forEach(service -> reportsOf(service).put(director, service));
  }

  private Map<String, TrafficReport.Service> reportsOf(TrafficReport.Service service) {
    return services.computeIfAbsent(service.service(), _ -> new HashMap<>());
  }

  /** Puts a report that is {@code elapsed} seconds old before the director's current one. */
  private void prepend(String director, TrafficReport.Service earlier, int elapsed) {
    TrafficReport.Service current = reportsOf(earlier).get(director);
    List<ClientCounts> history = new ArrayList<>(earlier.history());
    history.addAll(
        current == null
            ? Collections.nCopies(elapsed, ClientCounts.NONE)
            : last(current.history(), elapsed));
    TrafficReport.Service newest = current == null ? earlier : current;
    reportsOf(earlier)
        .put(
            director,
            new TrafficReport.Service(
                newest.service(),
                newest.name(),
                newest.blindSpot(),
                last(history, MAX_HISTORY_SECONDS)));
  }

  private static List<ClientCounts> last(List<ClientCounts> history, int seconds) {
    return history.subList(Math.max(0, history.size() - seconds), history.size());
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
