package dev.sluice.rollout;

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
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of the per-second client counts of each service, collected from several directors
 * during a rollout. {@link SiteClientMonitor} and {@link ClientLossRules} use it to detect that a
 * new configuration loses clients. A snapshot does not change once built; {@link #update} returns a
 * new one.
 */
final class ClientTrafficSample {
  static final ClientTrafficSample NONE = new ClientTrafficSample();

  /**
   * The seconds of history that an update requests first, which cover the time between two polls.
   */
  private static final int UPDATE_SECONDS = 3;

  /**
   * The number of seconds that each director had counted at the time of its report, by the
   * director's name.
   */
  private final Map<String, Long> secondsByDirector = new LinkedHashMap<>();

  /** The reports, by service and then by the name of the director. */
  private final Map<String, Map<String, TrafficReport.Service>> services = new LinkedHashMap<>();

  private ClientTrafficSample() {}

  /** Fetches the last {@code seconds} seconds of counts from each director. */
  static ClientTrafficSample take(
      Collection<RolloutParticipant> from, RolloutSessionPool directors, int seconds) {
    var sample = new ClientTrafficSample();
    for (RolloutParticipant director : from) {
      sample.add(director.name(), fetchTraffic(director, directors, seconds));
    }
    return sample;
  }

  /**
   * Returns a new sample that extends this one by the seconds that have passed since. Only those
   * seconds are fetched, unless a director's counter has jumped, in which case its whole history is
   * fetched again.
   */
  ClientTrafficSample update(Collection<RolloutParticipant> from, RolloutSessionPool directors) {
    var next = new ClientTrafficSample();
    for (RolloutParticipant director : from) {
      String name = director.name();
      TrafficReport report = fetchTraffic(director, directors, UPDATE_SECONDS);
      long elapsed = report.seconds() - secondsByDirector.getOrDefault(name, 0L);
      if (elapsed < 0 || elapsed > UPDATE_SECONDS) {
        next.add(name, fetchTraffic(director, directors, MAX_HISTORY_SECONDS));
      } else {
        next.add(name, report);
        services.values().stream()
            .filter(reports -> reports.containsKey(name))
            .forEach(reports -> next.prepend(name, reports.get(name), (int) elapsed));
      }
    }
    return next;
  }

  private static TrafficReport fetchTraffic(
      RolloutParticipant director, RolloutSessionPool directors, int seconds) {
    return directors
        .request(director.member(), new Step.CountClients(seconds), Step.Clients.class)
        .traffic();
  }

  private void add(String director, TrafficReport report) {
    secondsByDirector.put(director, report.seconds());
    report.services().forEach(service -> reportsOf(service).put(director, service));
  }

  private Map<String, TrafficReport.Service> reportsOf(TrafficReport.Service service) {
    return services.computeIfAbsent(service.service(), _ -> new HashMap<>());
  }

  /**
   * Prepends the history of a report that is {@code elapsed} seconds old to the director's current
   * report.
   */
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

  /** Returns one report for each service that has had connection attempts. */
  List<TrafficReport.Service> services() {
    return services.values().stream().map(reports -> reports.values().iterator().next()).toList();
  }

  /** Returns the number of seconds that all directors have counted since an earlier sample. */
  long secondsSince(ClientTrafficSample earlier) {
    return secondsByDirector.entrySet().stream()
        .mapToLong(
            entry -> entry.getValue() - earlier.secondsByDirector.getOrDefault(entry.getKey(), 0L))
        .min()
        .orElse(0);
  }

  /**
   * Returns why the directors cannot see whether the service's clients are served, or null if they
   * see every outcome.
   */
  @Nullable String blindSpot(String service) {
    for (TrafficReport.Service report : services.getOrDefault(service, Map.of()).values()) {
      if (report.blindSpot() != null) {
        return report.blindSpot();
      }
    }
    return null;
  }

  /**
   * Returns a service's counts for each of the last {@code seconds} seconds, oldest first. The
   * counts are summed over the directors whose names match, so a VIP that moves among them makes no
   * difference.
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
