package dev.sluice.cli.rollout;

import static dev.sluice.api.status.TrafficReport.MAX_HISTORY_SECONDS;

import dev.sluice.api.loss.ClientBaseline;
import dev.sluice.api.loss.LossJudge;
import dev.sluice.api.loss.LossJudge.Finding;
import dev.sluice.api.loss.LossJudge.Result;
import dev.sluice.api.loss.ServiceImpact;
import dev.sluice.api.status.ClientCounts;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Follows the clients of one site through its trial. Each site is judged by itself, because the sum
 * of the whole cluster would hide the loss of a small site.
 */
final class SiteClients {
  /** Clients can reach an address by its old route until their neighbor caches have expired. */
  private static final int NEIGHBOR_CACHE_SECONDS = 60;

  private final String site;
  private final List<Participant> members;
  private final Directors directors;
  private final Ticker ticker;
  private final Map<String, Service> services = new LinkedHashMap<>();
  private List<Participant> counting;
  private Instant startedAt;
  private ClientReading start = ClientReading.NONE;
  private ClientReading latest = ClientReading.NONE;

  /** A service that has lost its clients, and the sentence that says so. */
  record Loss(ServiceImpact service, String evidence) {}

  private static final class Service {
    private final ServiceImpact impact;
    private ClientBaseline baseline = ClientBaseline.IDLE;
    private Finding finding = new Finding(Result.TOO_FEW, "");
    private boolean routeProven;

    /** What the directors cannot see of its clients; null: they see every outcome. */
    private @Nullable String blindSpot;

    Service(ServiceImpact impact) {
      this.impact = impact;
    }
  }

  SiteClients(String site, List<Participant> members, Directors directors, Ticker ticker) {
    this.ticker = ticker;
    this.startedAt = ticker.now();
    this.site = site;
    this.members = members;
    this.directors = directors;
    this.counting = members;
    members.stream()
        .flatMap(ClientRules::impacts)
        .forEach(impact ->
            services.merge(
                impact.service(),
                new Service(impact),
                (one, other) -> isUnaffected(one.impact) ? other : one));
  }

  private static boolean isUnaffected(ServiceImpact impact) {
    return impact.kind() == ServiceImpact.Kind.KEPT
        && impact.blindSpot() == null
        && impact.risks().isEmpty();
  }

  /** What messages about this site begin with. */
  String prefix() {
    return site.isEmpty() ? "" : "site " + site + ": ";
  }

  /**
   * Call this before each director's trial. The first baseline is kept unless the load has doubled,
   * because a later one may already include the harm of an earlier director's trial.
   */
  void recordBaseline() {
    ClientReading reading = ClientReading.take(counting, directors, MAX_HISTORY_SECONDS);
    counting = counting.stream().filter(reading::has).toList();
    // Services of Kubernetes and of ipvsadm are in no file, but the change can hurt them, too.
    reading
        .services()
        .forEach(s ->
            services.putIfAbsent(
                s.service(), new Service(ServiceImpact.kept(s.service(), s.name()))));
    services.forEach((id, service) -> {
      noteBlindSpot(service, reading);
      var baseline = new ClientBaseline(reading.history(id, MAX_HISTORY_SECONDS, _ -> true));
      if (baseline.perSecond() > 2 * service.baseline.perSecond()) {
        service.baseline = baseline;
      }
    });
  }

  /** A service is missing from a reading while it has no attempts. */
  private static void noteBlindSpot(Service service, ClientReading reading) {
    String blindSpot = reading.blindSpot(service.impact.service());
    if (blindSpot != null) {
      service.blindSpot = blindSpot;
    }
  }

  /** Call this when a director's trial has begun. Earlier clients say nothing about that trial. */
  void startCounting() {
    startedAt = ticker.now();
    start = ClientReading.take(counting, directors, 0);
    latest = start;
    services
        .values()
        .forEach(service -> {
          service.finding = new Finding(Result.TOO_FEW, "");
          service.routeProven = false;
        });
  }

  /** Reads the counts, and returns the services that have lost their clients. */
  List<Loss> poll() {
    latest = latest.update(counting, directors);
    long age =
        Math.min(
            latest.secondsSince(start), Duration.between(startedAt, ticker.now()).toSeconds() + 1);
    int seconds = Math.clamp(age, 0, MAX_HISTORY_SECONDS);
    List<Loss> losses = new ArrayList<>();
    services.forEach((id, service) -> {
      noteBlindSpot(service, latest);
      // The history must reach back to the change to show that no client was served since.
      ServiceImpact impact = age > seconds ? service.impact.ignoringRisks() : service.impact;
      // Missing clients may have gone to a director that does not count them.
      if (service.routeProven || counting.size() < members.size()) {
        impact = impact.ignoringRoute();
      }
      List<ClientCounts> history = latest.history(id, seconds, _ -> true);
      Finding finding = LossJudge.judge(impact, service.baseline, history);
      service.routeProven |=
          age > NEIGHBOR_CACHE_SECONDS
              && finding.result().hasClients()
              && history.getLast().attempts() > 0;
      // A service stays verified when its clients leave during a long watch.
      if (finding.result() != Result.TOO_FEW || service.finding.result() == Result.SUSPECT) {
        service.finding = finding;
      }
      if (finding.result() == Result.LOST) {
        losses.add(new Loss(service.impact, finding.evidence()));
      }
    });
    return losses;
  }

  /** Whether a service seems to lose its clients, but not yet beyond doubt. */
  boolean isSuspect(ClientRules rules) {
    return guarded(rules).anyMatch(service -> service.finding.result() == Result.SUSPECT);
  }

  /** Whether a few more seconds could change the verdict on a service. */
  boolean awaitsClients(ClientRules rules) {
    return guarded(rules)
        .filter(service -> LossJudge.isDecidable(service.baseline))
        .map(service -> service.finding.result())
        .anyMatch(result -> result == Result.TOO_FEW || result == Result.PARTLY_SERVED);
  }

  private Stream<Service> guarded(ClientRules rules) {
    return remaining().filter(service -> !rules.accepts(service.impact));
  }

  private Stream<Service> remaining() {
    return services.values().stream().filter(service -> !ClientRules.isRemoval(service.impact));
  }

  /** The services whose clients were seen to be served. */
  List<String> served() {
    return remaining()
        .filter(s -> s.finding.result() != Result.LOST && !hasFallen(s) && obstacle(s) == null)
        .map(service -> service.impact.label())
        .toList();
  }

  /** A sentence for each service that has lost many clients, but too few to fail the trial. */
  List<String> warnings() {
    return remaining()
        .filter(SiteClients::hasFallen)
        .map(service -> "warning: " + prefix() + service.finding.evidence())
        .toList();
  }

  private static boolean hasFallen(Service service) {
    return service.finding.result() == Result.PARTLY_SERVED
        && !service.finding.evidence().isEmpty();
  }

  /** The directors and services whose clients could not be judged, a sentence each. */
  List<String> unverified() {
    List<String> all = new ArrayList<>();
    members.stream()
        .filter(director -> !counting.contains(director))
        .forEach(director ->
            all.add(
                "the clients of %s are not verified: an older sluice runs there"
                    .formatted(director.name())));
    if (!counting.isEmpty()) {
      remaining()
          .forEach(service -> {
            String obstacle = obstacle(service);
            if (obstacle != null) {
              all.add(service.impact.label() + " is not verified: " + obstacle);
            }
          });
    }
    return all.stream().map(prefix()::concat).toList();
  }

  /** Why a service has no verdict; null: it has one. */
  private @Nullable String obstacle(Service service) {
    return switch (service.finding.result()) {
      case LOST -> null;
      case SERVED, PARTLY_SERVED -> service.impact.blindSpot();
      case FORWARDED ->
          Objects.requireNonNullElse(
              service.blindSpot,
              "its clients are forwarded, but sluice cannot see whether they are served");
      case SUSPECT ->
          "it has too little traffic for a reliable result, but " + service.finding.evidence();
      case TOO_FEW -> {
        if (service.baseline.hadClients()) {
          yield service.blindSpot == null
              ? "too few clients came during the trial; --watch DURATION waits longer"
              : "too few clients were counted during the trial, so send a request yourself. "
                  + service.blindSpot;
        }
        yield counting.size() < members.size()
            ? "it has too little traffic on the directors that count clients"
            : "it has too little traffic";
      }
    };
  }
}
