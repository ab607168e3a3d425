package dev.sluice.cli.rollout;

import static dev.sluice.api.status.TrafficReport.MAX_HISTORY_SECONDS;

import dev.sluice.api.loss.ClientTrafficBaseline;
import dev.sluice.api.loss.ServiceImpact;
import dev.sluice.api.rollout.RolloutAnswer.RemovedService;
import java.util.ArrayList;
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
 * are confirmed. Before the trial, {@link #check} refuses a change that moves a busy service to
 * another address, port or protocol, which is often a typing error. During the trial, {@link
 * #requireNoLoss} fails the rollout for the losses that {@link SiteClientMonitor} has measured.
 * {@code --allow-loss} and {@code --force} override both, and a rollback is exempt.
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
    return !(goal instanceof RolloutGoal.Rollback);
  }

  static Stream<ServiceImpact> impacts(RolloutParticipant director) {
    return Stream.ofNullable(director.preview().impacts()).flatMap(List::stream);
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
    for (RolloutParticipant director : all) {
      impacts(director)
          .filter(ClientLossRules::isRemoval)
          .forEach(i -> removals.computeIfAbsent(i, _ -> new HashSet<>()).add(director.name()));
    }
    ClientTrafficSample sample =
        removals.isEmpty() && options.allowedLosses().isEmpty()
            ? ClientTrafficSample.NONE
            : ClientTrafficSample.take(all, directors, MAX_HISTORY_SECONDS);
    List<String> older =
        all.stream()
            .filter(p -> p.preview().impacts() == null)
            .map(RolloutParticipant::name)
            .toList();
    if (older.isEmpty() && !all.isEmpty()) {
      checkNames(all, sample);
    }
    List<String> lines = new ArrayList<>();
    List<SiteClientMonitor.Loss> moves = new ArrayList<>();
    removals.forEach((impact, names) -> {
      var clients =
          new ClientTrafficBaseline(
              sample.history(impact.service(), MAX_HISTORY_SECONDS, names::contains));
      removed.add(
          new RemovedService(
              impact.service(), impact.name(), older.isEmpty() ? clients.perSecond() : null));
      String fact = "the change removes " + impact.label() + ", which has " + clients.describe();
      if (!older.isEmpty()) {
        fact +=
            " on the directors that count clients; the older sluice on %s does not count them"
                .formatted(String.join(", ", older));
      }
      lines.add(fact);
      boolean busy = clients.hadClients() || hasUncountedConnections(impact, all);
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
    }
  }

  /**
   * Returns whether a director with an older version has connections to the service. Such a
   * director reports no client rates, only the connections that a change would break.
   */
  private static boolean hasUncountedConnections(
      ServiceImpact service, List<RolloutParticipant> all) {
    return all.stream()
        .filter(director -> director.preview().impacts() == null)
        .flatMap(director -> Stream.ofNullable(director.offered().effects()))
        .flatMap(effects -> Stream.ofNullable(effects.broken()).flatMap(List::stream))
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
      if (running.stream().noneMatch(service -> matches(word, service))) {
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
