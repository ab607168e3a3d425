package dev.sluice.cli.rollout;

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
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Compares what the directors have found in the new files: refuses new errors and missing scripts,
 * names files that differ, and tells each director what is broken already. Changes nothing.
 */
final class Inspections {
  private static final int MOST_SHOWN = 10;

  private final Goal goal;
  private final SiteMap sites;
  private final Map<Participant, Inspection> found = new LinkedHashMap<>();
  private final List<String> older = new ArrayList<>();

  Inspections(Goal goal, List<Participant> all, SiteMap sites) {
    this.goal = goal;
    this.sites = sites;
    for (Participant director : all) {
      Inspection its = director.preview().inspection();
      if (its != null) {
        found.put(director, its);
      } else if (director.changes()) {
        older.add(director.name());
      }
    }
  }

  void check(Directors directors, Objections objections, Consumer<String> notes) {
    if (goal instanceof Goal.Apply) {
      objections.refuseUnlessForced(
          newFaults(fault -> !fault.missing()), "fix or remove that line");
    }
    if (!(goal instanceof Goal.Rollback)) {
      objections.refuseUnlessForced(
          newFaults(Fault::missing),
          "scripts, certificates, keys, tokens and lists are not copied: put a working one on each director first");
    }
    var question = new Step.Inspect(UUID.randomUUID().toString());
    Map<Participant, Step.Inspected> answers = new LinkedHashMap<>();
    found
        .keySet()
        .forEach(p -> answers.put(p, directors.ask(p.member(), question, Step.Inspected.class)));
    // As in status, a site may have certificates and lists of its own.
    Stream<String> differences =
        sites.split(List.copyOf(answers.keySet())).stream()
            .flatMap(site -> differences(site, answers));
    limited(Stream.concat(differences, stillMissing()).toList()).forEach(notes);
    if (!older.isEmpty()) {
      notes.accept(
          String.join(", ", older)
              + ": errors in the file, the scripts and other files that it names, and the servers' VIP are not verified: an older sluice runs there");
    }
    for (Participant director : found.keySet()) {
      List<String> broken = tolerated(director, answers.values());
      if (!broken.isEmpty()) {
        var _ = directors.ask(director.member(), new Step.Tolerate(broken), Step.Done.class);
      }
    }
  }

  private List<String> tolerated(Participant director, Collection<Step.Inspected> answers) {
    Set<String> all = new LinkedHashSet<>();
    answers.forEach(answer -> all.addAll(answer.symptoms()));
    // Otherwise a mistake that was loaded on one director by hand would pass on the others.
    if (isNew(director) || !(goal instanceof Goal.Apply)) {
      answers.forEach(answer -> all.addAll(answer.outages()));
      Set<String> own = newVipUses(director);
      for (Participant other : found.keySet()) {
        if (!isNew(other)) {
          Set<String> theirs = newVipUses(other);
          own.stream().filter(use -> !theirs.contains(use)).forEach(all::add);
        }
      }
    }
    return List.copyOf(all);
  }

  private Set<String> newVipUses(Participant director) {
    return Stream.ofNullable(found.get(director))
        .flatMap(inspection -> inspection.vips().stream())
        .map(Baseline::running)
        .collect(Collectors.toSet());
  }

  /** One that has not run the cluster's file yet is judged by the past of the others. */
  private static boolean isNew(Participant director) {
    return director.state().running().members().isEmpty();
  }

  private List<String> newFaults(Predicate<Fault> wanted) {
    Set<String> knownToAny =
        found.values().stream()
            .flatMap(inspection -> inspection.faults().stream())
            .filter(Fault::known)
            .map(Fault::id)
            .collect(Collectors.toSet());
    Map<String, Set<String>> directorsOf = new LinkedHashMap<>();
    found.forEach((director, inspection) ->
        inspection.faults().stream()
            .filter(fault -> director.preview().refused() == null && wanted.test(fault))
            .filter(
                fault -> !fault.known() && !(isNew(director) && knownToAny.contains(fault.id())))
            .forEach(fault ->
                directorsOf
                    .computeIfAbsent(fault.text(), _ -> new LinkedHashSet<>())
                    .add(director.name())));
    return limited(
        directorsOf.entrySet().stream()
            .map(e -> String.join(", ", e.getValue()) + ": " + e.getKey())
            .toList());
  }

  /** Scripts are among the remarks of the difference already. */
  private Stream<String> stillMissing() {
    return found.entrySet().stream()
        .flatMap(e ->
            e.getValue().faults().stream()
                .filter(f -> f.known() && f.missing() && !isRemarked(f, e.getKey()))
                .map(fault -> e.getKey().name() + ": as before, " + fault.text()));
  }

  private static boolean isRemarked(Fault fault, Participant director) {
    return director.preview().remarks().stream().anyMatch(line -> line.startsWith(fault.text()));
  }

  private static Stream<String> differences(
      List<Participant> site, Map<Participant, Step.Inspected> answers) {
    Map<String, Map<String, List<String>>> versions = new TreeMap<>();
    site.forEach(director ->
        Objects.requireNonNull(answers.get(director))
            .fingerprints()
            .forEach((path, fingerprint) ->
                versions
                    .computeIfAbsent(path, _ -> new LinkedHashMap<>())
                    .computeIfAbsent(fingerprint, _ -> new ArrayList<>())
                    .add(director.name())));
    return versions.entrySet().stream()
        .filter(file -> file.getValue().size() > 1)
        .map(file ->
            "warning: "
                + file.getKey()
                + " differs between "
                + file.getValue().values().stream()
                    .map(names -> String.join(", ", names))
                    .collect(Collectors.joining(" and "))
                + ", and is not copied");
  }

  private static List<String> limited(List<String> lines) {
    return lines.size() <= MOST_SHOWN
        ? lines
        : Stream.concat(
                lines.stream().limit(MOST_SHOWN),
                Stream.of("and " + (lines.size() - MOST_SHOWN) + " more"))
            .toList();
  }
}
