package dev.sluice.cli.rollout;

import static dev.sluice.api.status.TrafficReport.MAX_HISTORY_SECONDS;

import dev.sluice.api.loss.ClientBaseline;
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

/** Decides which losses of clients stop a change, before the trial and during it. */
final class ClientRules {
  private final Goal goal;
  private final RolloutOptions options;
  private final Directors directors;
  private final Objections objections;
  private final List<RemovedService> removed = new ArrayList<>();

  /** The losses that an option has let pass, so that each is reported only once. */
  private final Set<String> reported = new HashSet<>();

  ClientRules(Goal goal, RolloutOptions options, Directors directors, Objections objections) {
    this.goal = goal;
    this.options = options;
    this.directors = directors;
    this.objections = objections;
  }

  /** A rollback is the way out of an emergency, so the clients that it loses do not stop it. */
  boolean judgesClients() {
    return !(goal instanceof Goal.Rollback);
  }

  static Stream<ServiceImpact> impacts(Participant director) {
    return Stream.ofNullable(director.preview().impacts()).flatMap(List::stream);
  }

  static boolean isRemoval(ServiceImpact impact) {
    return impact.kind() == ServiceImpact.Kind.REMOVED || impact.kind() == ServiceImpact.Kind.MOVED;
  }

  /** The services that the change removes; known after {@link #check}. */
  List<RemovedService> removed() {
    return List.copyOf(removed);
  }

  /** Prints the clients of removed services, and refuses to move a busy one. Changes nothing. */
  void check(List<Participant> all, Consumer<String> notes) {
    Map<ServiceImpact, Set<String>> removals = new LinkedHashMap<>();
    for (Participant director : all) {
      impacts(director)
          .filter(ClientRules::isRemoval)
          .forEach(i -> removals.computeIfAbsent(i, _ -> new HashSet<>()).add(director.name()));
    }
    ClientReading reading =
        removals.isEmpty() && options.allowedLosses().isEmpty()
            ? ClientReading.NONE
            : ClientReading.take(all, directors, MAX_HISTORY_SECONDS);
    List<String> older =
        all.stream().filter(p -> p.preview().impacts() == null).map(Participant::name).toList();
    if (older.isEmpty() && !all.isEmpty()) {
      checkNames(all, reading);
    }
    List<String> lines = new ArrayList<>();
    List<SiteClients.Loss> moves = new ArrayList<>();
    removals.forEach((impact, names) -> {
      var clients =
          new ClientBaseline(
              reading.history(impact.service(), MAX_HISTORY_SECONDS, names::contains));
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
        moves.add(new SiteClients.Loss(impact, fact + "; " + impact.detail()));
      }
    });
    Trials.limited(lines).forEach(notes);
    List<SiteClients.Loss> refused = moves.stream().filter(m -> !accepts(m.service())).toList();
    if (judgesClients()) {
      objections.refuseUnlessForced(
          Trials.limited(refused.stream().map(SiteClients.Loss::evidence).toList()),
          "check its address, port and protocol; " + remedy(refused));
      moves.forEach(move -> reported.add(move.service().service()));
    }
  }

  /** An older director has no rates, but it reports the connections that a change would break. */
  private static boolean hasUncountedConnections(ServiceImpact service, List<Participant> all) {
    return all.stream()
        .filter(director -> director.preview().impacts() == null)
        .flatMap(director -> Stream.ofNullable(director.offered().effects()))
        .flatMap(effects -> Stream.ofNullable(effects.broken()).flatMap(List::stream))
        .anyMatch(broken -> broken.service().equals(service.label()));
  }

  /** A mistyped name would otherwise be noticed only when the trial has failed. */
  private void checkNames(List<Participant> all, ClientReading reading) {
    List<ServiceImpact> running =
        Stream.concat(
                all.stream().flatMap(ClientRules::impacts),
                reading.services().stream().map(s -> ServiceImpact.kept(s.service(), s.name())))
            .toList();
    for (String word : options.allowedLosses()) {
      if (running.stream().noneMatch(service -> names(word, service))) {
        List<String> labels = running.stream().map(ServiceImpact::label).distinct().toList();
        objections.refuseIfAny(
            List.of(
                "--allow-loss %s: no running service has that name, or that address and port; the directors run %s"
                    .formatted(
                        word,
                        labels.isEmpty() ? "none" : String.join(", ", Trials.limited(labels)))));
      }
    }
  }

  private static boolean names(String word, ServiceImpact service) {
    return word.equals(service.name())
        || word.equals(service.service())
        || service.service().startsWith(word + "/");
  }

  /** Whether {@code --allow-loss} names this service. */
  boolean accepts(ServiceImpact service) {
    return options.allowedLosses().stream().anyMatch(word -> names(word, service));
  }

  /** Fails the trial if a service has lost its clients and no option allows that. */
  void demandNoLoss(String prefix, List<SiteClients.Loss> losses, Consumer<String> progress) {
    List<SiteClients.Loss> failures = new ArrayList<>();
    for (SiteClients.Loss loss : losses) {
      String id = loss.service().service();
      if (reported.contains(id) || !reported.add(prefix + id + " on trial")) {
        continue;
      }
      if (accepts(loss.service())) {
        progress.accept(prefix + loss.evidence() + " (accepted by --allow-loss)");
      } else {
        failures.add(loss);
      }
    }
    if (!failures.isEmpty()) {
      objections.failUnlessForced(
          Trials.limited(failures.stream().map(loss -> prefix + loss.evidence()).toList()),
          "correct the file; " + remedy(failures));
      progress.accept(prefix + "clients are LOST, going on because of --force");
    }
  }

  private static String remedy(List<SiteClients.Loss> losses) {
    return "if the loss is intended, add "
        + losses.stream()
            .map(SiteClients.Loss::service)
            .map(service -> service.name() == null ? service.service() : service.name())
            .distinct()
            .map(word -> "--allow-loss " + (word.matches("[\\w.:/-]+") ? word : "'" + word + "'"))
            .collect(Collectors.joining(" "));
  }
}
