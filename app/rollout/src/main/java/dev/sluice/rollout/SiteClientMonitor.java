package dev.sluice.rollout;

import static dev.sluice.api.status.TrafficReport.MAX_HISTORY_SECONDS;

import dev.sluice.api.loss.ClientLossEvaluator;
import dev.sluice.api.loss.ClientLossEvaluator.Finding;
import dev.sluice.api.loss.ClientLossEvaluator.Result;
import dev.sluice.api.loss.ClientTrafficBaseline;
import dev.sluice.api.loss.ServiceImpact;
import dev.sluice.api.status.ClientCounts;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Monitors whether the clients of one site (data center) are still served during a rollout's
 * <em>trial</em>, in which a new configuration runs without being installed. Each site is evaluated
 * separately, because the sum of the whole cluster would hide the loss of a small site.
 *
 * <p>{@link RolloutTrialRunner} calls {@link #recordBaseline} before each director's trial, {@link
 * #startCounting} when that trial has begun, and then {@link #poll} repeatedly, on the command's
 * main thread. Each poll adds up the per-second client counts of the site's directors, and lets
 * {@link ClientLossEvaluator} compare them with the baseline of each service.
 */
final class SiteClientMonitor {
  /**
   * How long clients may still reach an address by its old route, until their neighbor caches have
   * expired.
   */
  private static final int NEIGHBOR_CACHE_SECONDS = 60;

  private final String site;
  private final List<RolloutParticipant> members;
  private final Set<String> withoutServers;
  private final RolloutSessionPool directors;
  private final RolloutClock ticker;
  private final Map<String, Service> services = new LinkedHashMap<>();

  private Instant startedAt;
  private ClientTrafficSample start = ClientTrafficSample.NONE;
  private ClientTrafficSample latest = ClientTrafficSample.NONE;

  /** A service that has lost its clients, and the sentence that says so. */
  record Loss(ServiceImpact service, String evidence) {}

  private static final class Service {
    private final ServiceImpact impact;
    private ClientTrafficBaseline baseline = ClientTrafficBaseline.IDLE;
    private boolean failedBefore;
    private Finding finding = new Finding(Result.TOO_FEW, "");

    /**
     * Whether clients have arrived after the neighbor caches expired, which proves that the new
     * route works.
     */
    private boolean routeProven;

    /**
     * Why the directors cannot see whether the service's clients are served, or null if they see
     * every outcome.
     */
    private @Nullable String blindSpot;

    Service(ServiceImpact impact) {
      this.impact = impact;
    }
  }

  SiteClientMonitor(
      String site,
      List<RolloutParticipant> members,
      Set<String> withoutServers,
      RolloutSessionPool directors,
      RolloutClock ticker) {
    this.ticker = ticker;
    this.startedAt = ticker.now();
    this.site = site;
    this.members = members;
    this.withoutServers = withoutServers;
    this.directors = directors;
    members.stream()
        .flatMap(ClientLossRules::impacts)
        .forEach(impact ->
            services.merge(
                impact.service(),
                new Service(impact),
                (one, other) -> rank(other.impact) > rank(one.impact) ? other : one));
  }

  /** Ranks the directors' reports on one service by how much they say about the change. */
  private static int rank(ServiceImpact impact) {
    if (impact.kind() != ServiceImpact.Kind.KEPT
        || impact.blindSpot() != null
        || !impact.risks().isEmpty()) {
      return 3;
    }
    return impact.edited() ? 2 : 1;
  }

  /** Returns the prefix of messages about this site, which is empty in a cluster without sites. */
  String prefix() {
    return site.isEmpty() ? "" : "site " + site + ": ";
  }

  /**
   * Records each service's usual client rate. Call this before each director's trial. The first
   * baseline is kept unless the load has doubled, because a later one may already include the harm
   * of an earlier director's trial.
   */
  void recordBaseline() {
    ClientTrafficSample sample = ClientTrafficSample.take(members, directors, MAX_HISTORY_SECONDS);
    // Services of Kubernetes and of ipvsadm are in no file, but the change can hurt them, too.
    sample
        .services()
        .forEach(s ->
            services.putIfAbsent(
                s.service(), new Service(ServiceImpact.kept(s.service(), s.name()))));
    services.forEach((id, service) -> {
      noteBlindSpot(service, sample);
      var baseline = new ClientTrafficBaseline(sample.history(id, MAX_HISTORY_SECONDS, _ -> true));
      service.failedBefore |= baseline.isOutage() || withoutServers.contains(id);
      if (!withoutServers.contains(id) && baseline.perSecond() > 2 * service.baseline.perSecond()) {
        service.baseline = baseline;
      }
    });
  }

  /**
   * Remembers why the directors cannot see a service's outcomes. The reason is kept, because a
   * sample omits a service while it has no connection attempts.
   */
  private static void noteBlindSpot(Service service, ClientTrafficSample sample) {
    String blindSpot = sample.blindSpot(service.impact.service());
    if (blindSpot != null) {
      service.blindSpot = blindSpot;
    }
  }

  /**
   * Restarts the evaluation. Call this when a director's trial has begun, because earlier clients
   * say nothing about that trial.
   */
  void startCounting() {
    startedAt = ticker.now();
    start = ClientTrafficSample.take(members, directors, 0);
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
    latest = latest.update(members, directors);
    long age =
        Math.min(
            latest.secondsSince(start), Duration.between(startedAt, ticker.now()).toSeconds() + 1);
    int seconds = Math.clamp(age, 0, MAX_HISTORY_SECONDS);
    List<Loss> losses = new ArrayList<>();
    services.forEach((id, service) -> {
      noteBlindSpot(service, latest);
      // The history must reach back to the change to show that no client was served since.
      ServiceImpact impact = age > seconds ? service.impact.ignoringRisks() : service.impact;
      if (service.routeProven) {
        impact = impact.ignoringRoute();
      }
      List<ClientCounts> history = latest.history(id, seconds, _ -> true);
      Finding finding = ClientLossEvaluator.evaluate(impact, service.baseline, history);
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

  /**
   * Returns whether a service seems to be losing its clients, although the evidence is not yet
   * conclusive.
   */
  boolean isSuspect(ClientLossRules rules) {
    return protectedServices(rules).anyMatch(service -> service.finding.result() == Result.SUSPECT);
  }

  /** Returns whether a few more seconds could change the result for a service. */
  boolean awaitsClients(ClientLossRules rules) {
    return protectedServices(rules)
        .filter(service -> ClientLossEvaluator.isDecidable(service.baseline))
        .map(service -> service.finding.result())
        .anyMatch(result -> result == Result.TOO_FEW || result == Result.PARTLY_SERVED);
  }

  private Stream<Service> protectedServices(ClientLossRules rules) {
    return remainingServices().filter(service -> !rules.isLossAllowed(service.impact));
  }

  private Stream<Service> remainingServices() {
    return services.values().stream().filter(service -> !ClientLossRules.isRemoval(service.impact));
  }

  /** Returns the labels of the services whose clients were seen to be served. */
  List<String> served() {
    return remainingServices()
        .filter(s ->
            s.finding.result() != Result.LOST && !hasPartialLoss(s) && unverifiedReason(s) == null)
        .map(service -> service.impact.label())
        .toList();
  }

  /**
   * Returns a warning for each service that has lost many clients, but too few to fail the trial.
   */
  List<String> warnings() {
    return remainingServices()
        .filter(SiteClientMonitor::hasPartialLoss)
        .map(service -> "warning: " + prefix() + service.finding.evidence())
        .toList();
  }

  private static boolean hasPartialLoss(Service service) {
    return service.finding.result() == Result.PARTLY_SERVED
        && !service.finding.evidence().isEmpty();
  }

  /** Returns a message for each affected service whose clients could not be evaluated. */
  List<String> unverified() {
    List<String> all = new ArrayList<>();
    remainingServices()
        .filter(service -> service.impact.affectsService())
        .forEach(service -> {
          String reason = unverifiedReason(service);
          if (reason != null) {
            all.add(service.impact.label() + " is not verified: " + reason);
          }
        });
    return all.stream().map(prefix()::concat).toList();
  }

  /** Returns why a service could not be verified, or null if it has a result. */
  private @Nullable String unverifiedReason(Service service) {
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
        if (service.failedBefore) {
          yield "it served no clients before the change, either";
        }
        yield "it has too little traffic";
      }
    };
  }
}
