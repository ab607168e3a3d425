package dev.sluice.rollout;

import dev.sluice.api.rollout.Inspection;
import dev.sluice.api.rollout.Inspection.Fault;
import dev.sluice.api.rollout.Step;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Compares what the directors have found when they inspected the new files of a rollout. {@link
 * RolloutCoordinator} runs this check before any director is changed.
 *
 * <p>It refuses new configuration errors, and missing scripts or certificates. It warns about
 * referenced files that differ between the directors of a site. Finally it sends each agent the
 * faults that already exist elsewhere, so that these do not fail its <em>trial</em>, the test run
 * of the new files.
 */
final class RolloutInspectionCheck {

  private final RolloutGoal goal;
  private final DirectorSiteMap sites;
  private final Map<RolloutParticipant, Inspection> inspections = new LinkedHashMap<>();

  RolloutInspectionCheck(RolloutGoal goal, List<RolloutParticipant> all, DirectorSiteMap sites) {
    this.goal = goal;
    this.sites = sites;
    all.forEach(director -> inspections.put(director, director.preview().inspection()));
  }

  void check(
      RolloutSessionPool directors,
      RolloutBlockers blockers,
      ClientLossRules clients,
      Consumer<String> notes) {
    if (!goal.rollsBack()) {
      blockers.refuseUnlessForced(newFaults(fault -> !fault.missing()), "fix or remove that line");
      blockers.refuseUnlessForced(
          newFaults(Fault::missing),
          "keys, tokens, lists and files outside the configuration's folder are not copied unasked: put a working file on each director first, or add --copy FILE for a file below that folder");
    }
    var request = new Step.Inspect(UUID.randomUUID().toString());
    Map<RolloutParticipant, Step.Inspected> responses = new LinkedHashMap<>();
    inspections
        .keySet()
        .forEach(
            p -> responses.put(p, directors.request(p.member(), request, Step.Inspected.class)));
    // Files are compared only within a site, as in 'sluice status', because each site may have
    // certificates and lists of its own.
    List<List<RolloutParticipant>> groups = sites.groupBySite(List.copyOf(responses.keySet()));
    // An operator must be able to roll back whatever the keys are.
    if (!goal.rollsBack()) {
      blockers.refuseUnlessForced(
          groups.stream()
              .flatMap(site -> differences(site, responses, Step.Inspected::vrrpKeys))
              .map(text ->
                  "the auth_hmac key "
                      + text
                      + ": with different keys, each director becomes master")
              .toList(),
          "give all directors the same key: add --copy FILE for a file below the configuration's folder");
    }
    Stream<String> warnings =
        groups.stream()
            .flatMap(site -> differences(site, responses, Step.Inspected::fingerprints))
            .map(text -> "warning: " + text + ", and is not copied");
    RolloutTrialRunner.truncate(Stream.concat(warnings, stillMissing()).toList()).forEach(notes);

    for (RolloutParticipant director : inspections.keySet()) {
      clients.recordOutages(director, Objects.requireNonNull(responses.get(director)).outages());
      List<String> broken = new ArrayList<>(tolerated(director, responses.values()));
      broken.addAll(clients.allowedOutages(director));
      if (!broken.isEmpty()) {
        var _ = directors.request(director.member(), new Step.Tolerate(broken), Step.Done.class);
      }
    }
  }

  private List<String> tolerated(
      RolloutParticipant director, Collection<Step.Inspected> responses) {
    Set<String> all = new LinkedHashSet<>();
    responses.forEach(answer -> all.addAll(answer.symptoms()));
    // In an apply, only a new director tolerates the outages of the others. Otherwise a mistake
    // that was loaded on one director by hand would pass on all of them.
    if (isNew(director) || goal.rollsBack()) {
      responses.forEach(answer -> all.addAll(answer.outages()));
      Set<String> own = newVipUses(director);
      for (RolloutParticipant other : inspections.keySet()) {
        if (!isNew(other)) {
          Set<String> otherUses = newVipUses(other);
          own.stream().filter(use -> !otherUses.contains(use)).forEach(all::add);
        }
      }
    }
    if (goal.rollsBack()) {
      // A probe of NAT also fails if a server has stopped, which must not block the way back.
      director.preview().inspection().vips().stream()
          .filter(Inspection.VipUse::translates)
          .forEach(use -> all.add(HealthBaseline.vipUseKey(use)));
    }
    return List.copyOf(all);
  }

  private Set<String> newVipUses(RolloutParticipant director) {
    return director.preview().inspection().vips().stream()
        .map(HealthBaseline::vipUseKey)
        .collect(Collectors.toSet());
  }

  /**
   * Returns whether the director has not run the cluster's file yet. Such a director is evaluated
   * against the history of the others.
   */
  private static boolean isNew(RolloutParticipant director) {
    return director.state().running().members().isEmpty();
  }

  private List<String> newFaults(Predicate<Fault> wanted) {
    Set<String> knownToAny =
        inspections.values().stream()
            .flatMap(inspection -> inspection.faults().stream())
            .filter(Fault::known)
            .map(Fault::id)
            .collect(Collectors.toSet());
    Map<String, Set<String>> directorsOf = new LinkedHashMap<>();
    inspections.forEach((director, inspection) ->
        inspection.faults().stream()
            .filter(fault -> director.preview().refused() == null && wanted.test(fault))
            .filter(
                fault -> !fault.known() && !(isNew(director) && knownToAny.contains(fault.id())))
            .forEach(fault ->
                directorsOf
                    .computeIfAbsent(fault.text(), _ -> new LinkedHashSet<>())
                    .add(director.name())));
    return RolloutTrialRunner.truncate(
        directorsOf.entrySet().stream()
            .map(e -> String.join(", ", e.getValue()) + ": " + e.getKey())
            .toList());
  }

  /**
   * Returns a message for each referenced file that was already missing before the change. Scripts
   * are skipped, because the printed changes already mention them.
   */
  private Stream<String> stillMissing() {
    return inspections.entrySet().stream()
        .flatMap(e ->
            e.getValue().faults().stream()
                .filter(f -> f.known() && f.missing() && !isRemarked(f, e.getKey()))
                .filter(f -> e.getKey().copiedPaths().stream().noneMatch(f.text()::contains))
                .map(fault -> e.getKey().name() + ": as before, " + fault.text()));
  }

  private static boolean isRemarked(Fault fault, RolloutParticipant director) {
    return director.preview().remarks().stream().anyMatch(line -> line.startsWith(fault.text()));
  }

  private Stream<String> differences(
      List<RolloutParticipant> site,
      Map<RolloutParticipant, Step.Inspected> responses,
      Function<Step.Inspected, Map<String, String>> digests) {
    Map<String, Map<String, List<String>>> versions = new TreeMap<>();
    site.forEach(director ->
        digests
            .apply(Objects.requireNonNull(responses.get(director)))
            .forEach((path, fingerprint) ->
                versions
                    .computeIfAbsent(path, _ -> new LinkedHashMap<>())
                    .computeIfAbsent(fingerprint, _ -> new ArrayList<>())
                    .add(director.name())));
    return versions.entrySet().stream()
        .filter(file -> file.getValue().size() > 1)
        .map(file ->
            file.getKey()
                + " differs between "
                + file.getValue().values().stream()
                    .map(names -> String.join(", ", names))
                    .collect(Collectors.joining(" and ")));
  }
}
