package dev.sluice.rollout;

import static dev.sluice.api.status.TrafficReport.MAX_HISTORY_SECONDS;

import dev.sluice.api.loss.ClientTrafficBaseline;
import dev.sluice.api.loss.ServiceImpact;
import dev.sluice.api.rollout.ChangePreview;
import dev.sluice.api.rollout.RolloutAnswer.RemovedService;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides whether a loss of clients stops a rollout (a configuration change on all directors).
 *
 * <p>The new files first run on <em>trial</em>: they serve clients, but are reverted unless they
 * are confirmed. Before the trial, {@link #check} refuses a change that would turn away most of a
 * service's recent clients, or that moves a service with clients to another address, port or
 * protocol, which is often a typing error. During the trial, {@link #requireNoLoss} fails the
 * rollout for the losses that {@link SiteClientMonitor} has measured. {@code --allow-loss} and
 * {@code --force} override both, and a rollback is exempt.
 *
 * <p>{@link RolloutCoordinator} creates one instance and uses it on the command's main thread.
 */
final class ClientLossRules {
  private final RolloutGoal goal;
  private final RolloutOptions options;
  private final RolloutSessionPool directors;
  private final RolloutBlockers blockers;
  private final List<RemovedService> removed = new ArrayList<>();

  /**
   * The keys of the losses that were already reported, so that a loss that an option allows is
   * reported only once.
   */
  private final Set<String> reported = new HashSet<>();

  /** What was down before the change, as {@link HealthBaseline#outages}, by director's name. */
  private final Map<String, List<String>> outages = new HashMap<>();

  ClientLossRules(
      RolloutGoal goal,
      RolloutOptions options,
      RolloutSessionPool directors,
      RolloutBlockers blockers) {
    this.goal = goal;
    this.options = options;
    this.directors = directors;
    this.blockers = blockers;
  }

  /**
   * Returns whether lost clients can stop this change. They never stop a rollback, which is the way
   * out of an emergency.
   */
  boolean checksClientLoss() {
    return !goal.rollsBack();
  }

  static Stream<ServiceImpact> impacts(RolloutParticipant director) {
    return director.preview().impacts().stream();
  }

  static boolean isRemoval(ServiceImpact impact) {
    return impact.kind() == ServiceImpact.Kind.REMOVED || impact.kind() == ServiceImpact.Kind.MOVED;
  }

  /**
   * Returns the services that the change removes. The list is empty until {@link #check} has run.
   */
  List<RemovedService> removed() {
    return List.copyOf(removed);
  }

  /**
   * Prints how many clients each removed service has, and adds a blocker if a service with clients
   * would move to another address, port or protocol. No director is changed.
   */
  void check(List<RolloutParticipant> all, Consumer<String> notes) {
    Map<ServiceImpact, Set<String>> removals = new LinkedHashMap<>();
    Map<String, String> connections = new HashMap<>();
    for (RolloutParticipant director : all) {
      for (ServiceImpact i : impacts(director).filter(ClientLossRules::isRemoval).toList()) {
        var same =
            new ServiceImpact(
                i.service(), i.name(), i.kind(), i.detail(), null, List.of(), true, null);
        removals.computeIfAbsent(same, _ -> new HashSet<>()).add(director.name());
        if (i.forecast() != null && director.state().serves()) {
          connections.put(i.service(), i.forecast());
        }
      }
    }
    ClientTrafficSample sample =
        removals.isEmpty() && options.allowedLosses().isEmpty()
            ? ClientTrafficSample.NONE
            : ClientTrafficSample.take(all, directors, MAX_HISTORY_SECONDS);
    if (!all.isEmpty()) {
      checkNames(all, sample);
    }
    List<String> lines = new ArrayList<>();
    List<SiteClientMonitor.Loss> moves = new ArrayList<>();
    removals.forEach((impact, names) -> {
      var clients =
          new ClientTrafficBaseline(
              sample.history(impact.service(), MAX_HISTORY_SECONDS, names::contains));
      removed.add(new RemovedService(impact.service(), impact.name(), clients.perSecond()));
      String fact = "the change removes " + impact.label() + ", which has " + clients.describe();
      if (connections.containsKey(impact.service())) {
        fact += " and " + connections.get(impact.service());
      }

      lines.add(fact);
      boolean busy =
          clients.hadClients()
              || connections.containsKey(impact.service())
              || hasOpenConnections(impact, all);
      if (impact.kind() == ServiceImpact.Kind.MOVED && busy) {
        moves.add(new SiteClientMonitor.Loss(impact, fact + "; " + impact.detail()));
      }
    });
    RolloutTrialRunner.truncate(lines).forEach(notes);
    List<SiteClientMonitor.Loss> refused =
        moves.stream().filter(m -> !isLossAllowed(m.service())).toList();
    if (checksClientLoss()) {
      blockers.refuseUnlessForced(
          RolloutTrialRunner.truncate(
              refused.stream().map(SiteClientMonitor.Loss::evidence).toList()),
          "check its address, port and protocol; " + remedy(refused));
      moves.forEach(move -> reported.add(move.service().service()));
      checkForecasts(all, notes);
    }
  }

  /** Refuses the losses that the directors with clients foresee, unless an option allows them. */
  private void checkForecasts(List<RolloutParticipant> all, Consumer<String> notes) {
    List<SiteClientMonitor.Loss> refused = new ArrayList<>();
    for (RolloutParticipant director : all) {
      impacts(director)
          .filter(impact ->
              director.state().serves() && impact.forecast() != null && !isRemoval(impact))
          .forEach(impact -> {
            String fact =
                "%s: %s would lose its clients: %s"
                    .formatted(director.name(), impact.label(), impact.forecast());
            if (isLossAllowed(impact)) {
              notes.accept(fact + " (accepted by --allow-loss)");
            } else {
              refused.add(new SiteClientMonitor.Loss(impact, fact));
            }
          });
    }
    blockers.refuseUnlessForced(
        RolloutTrialRunner.truncate(
            refused.stream().map(SiteClientMonitor.Loss::evidence).toList()),
        "correct the file; " + remedy(refused));
  }

  void recordOutages(RolloutParticipant director, List<String> keys) {
    outages.put(director.name(), keys);
  }

  /** Returns the services that had no working server on a director with clients. */
  Set<String> servicesWithoutServers(List<RolloutParticipant> site) {
    return site.stream()
        .filter(director -> director.state().serves())
        .flatMap(director -> outages.getOrDefault(director.name(), List.of()).stream())
        .filter(key -> key.startsWith(HealthBaseline.NO_SERVER))
        .map(key -> key.substring(HealthBaseline.NO_SERVER.length()))
        .collect(Collectors.toSet());
  }

  /**
   * Returns the faults that a director's trial must tolerate because {@code --allow-loss} names a
   * new service, whose servers need not run yet.
   */
  List<String> allowedOutages(RolloutParticipant director) {
    return serversOfNewServices(director)
        .filter(server -> isLossAllowed(ServiceImpact.kept(server.service(), null)))
        .flatMap(server -> HealthBaseline.outageKeys(server).stream())
        .distinct()
        .toList();
  }

  private static Stream<ChangePreview.Server> serversOfNewServices(RolloutParticipant director) {
    Set<String> running = impacts(director).map(ServiceImpact::service).collect(Collectors.toSet());
    return director.preview().servers().stream()
        .filter(server -> !running.contains(server.service()));
  }

  /**
   * Returns whether the service has connections on any director, also on one that does not serve.
   */
  private static boolean hasOpenConnections(ServiceImpact service, List<RolloutParticipant> all) {
    return all.stream()
        .flatMap(director -> director.offered().effects().broken().stream())
        .anyMatch(broken -> broken.service().equals(service.label()));
  }

  /**
   * Refuses a name in {@code --allow-loss} that matches no service. A typing error would otherwise
   * show only when the trial has failed.
   */
  private void checkNames(List<RolloutParticipant> all, ClientTrafficSample sample) {
    List<ServiceImpact> running =
        Stream.concat(
                all.stream().flatMap(ClientLossRules::impacts),
                sample.services().stream().map(s -> ServiceImpact.kept(s.service(), s.name())))
            .toList();
    for (String word : options.allowedLosses()) {
      if (running.stream().noneMatch(service -> matches(word, service))
          && all.stream()
              .flatMap(ClientLossRules::serversOfNewServices)
              .noneMatch(server -> matches(word, ServiceImpact.kept(server.service(), null)))) {
        List<String> labels = running.stream().map(ServiceImpact::label).distinct().toList();
        blockers.refuseIfAny(
            List.of(
                "--allow-loss %s: no running service has that name, or that address and port; the directors run %s"
                    .formatted(
                        word,
                        labels.isEmpty()
                            ? "none"
                            : String.join(", ", RolloutTrialRunner.truncate(labels)))));
      }
    }
  }

  private static boolean matches(String word, ServiceImpact service) {
    return word.equals(service.name())
        || word.equals(service.service())
        || service.service().startsWith(word + "/");
  }

  /** Returns whether {@code --allow-loss} names this service. */
  boolean isLossAllowed(ServiceImpact service) {
    return options.allowedLosses().stream().anyMatch(word -> matches(word, service));
  }

  /** Fails the trial if a service has lost its clients and no option allows that. */
  void requireNoLoss(
      String prefix, List<SiteClientMonitor.Loss> losses, Consumer<String> progress) {
    List<SiteClientMonitor.Loss> failures = new ArrayList<>();
    for (SiteClientMonitor.Loss loss : losses) {
      String id = loss.service().service();
      if (reported.contains(id) || !reported.add(prefix + id + " on trial")) {
        continue;
      }
      if (isLossAllowed(loss.service())) {
        progress.accept(prefix + loss.evidence() + " (accepted by --allow-loss)");
      } else {
        failures.add(loss);
      }
    }
    if (!failures.isEmpty()) {
      blockers.failUnlessForced(
          RolloutTrialRunner.truncate(
              failures.stream().map(loss -> prefix + loss.evidence()).toList()),
          "correct the file; " + remedy(failures));
      progress.accept(prefix + "clients are LOST, going on because of --force");
    }
  }

  private static String remedy(List<SiteClientMonitor.Loss> losses) {
    return "if the loss is intended, add "
        + losses.stream()
            .map(SiteClientMonitor.Loss::service)
            .map(service -> service.name() == null ? service.service() : service.name())
            .distinct()
            .map(word -> "--allow-loss " + (word.matches("[\\w.:/-]+") ? word : "'" + word + "'"))
            .collect(Collectors.joining(" "));
  }
}
