package dev.sluice.cli.config;

import dev.sluice.config.Diagnostic;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.global.Cluster;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.model.vrrp.VrrpSyncGroup;
import dev.sluice.vrrp.machine.EffectivePriority.Source;
import dev.sluice.vrrp.machine.Tracked;
import dev.sluice.vrrp.machine.Trackers;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/**
 * Finds the weights that can never move a VIP between the directors of one election. One reading of
 * the file shows only one director's priority, so this reads it as each of them.
 */
final class ClusterWeights {
  private static final int OWNER = 255;

  private ClusterWeights() {}

  /** An instance as one director has it. */
  private record Router(String director, VrrpInstance instance, List<Tracked> weighted) {
    /** The priority after trackers have taken so much from it. */
    int priority(int lost) {
      int bonus = weighted.stream().mapToInt(t -> Math.max(term(t, true), term(t, false))).sum();
      return Math.clamp(instance.election().priority() + bonus - lost, 1, OWNER - 1);
    }

    /** A file's number is unknown, and an owner has no weights. */
    boolean isPredictable() {
      return instance.election().priority() != OWNER
          && weighted.stream().noneMatch(t -> t.source() == Source.FILE);
    }
  }

  /**
   * The warnings.
   *
   * @param asDirector reads the same file as the director with this name
   */
  static List<Diagnostic> of(LoadResult loaded, Function<String, Configuration> asDirector) {
    Configuration here = loaded.configuration();
    Cluster cluster = here.cluster();
    if (cluster == null
        || here.vrrpInstances().stream().allMatch(i -> weighted(i, here).isEmpty())) {
      return List.of();
    }
    Map<String, List<Router>> byInstance = new LinkedHashMap<>();
    for (String director : cluster.election().stream().map(Cluster.Director::name).toList()) {
      Configuration its = asDirector.apply(director);
      for (VrrpInstance instance : its.vrrpInstances()) {
        byInstance
            .computeIfAbsent(instance.name(), _ -> new ArrayList<>())
            .add(new Router(director, instance, weighted(instance, its)));
      }
    }
    List<Diagnostic> all = new ArrayList<>();
    for (List<Router> routers : byInstance.values()) {
      if (routers.size() > 1 && routers.stream().allMatch(Router::isPredictable)) {
        routers.sort(Comparator.comparingInt(router -> -router.priority(0)));
        Router master = routers.getFirst();
        Router backup = routers.get(1);
        master.weighted.stream()
            .filter(tracker -> !canDecide(tracker, master, backup) && !isNamed(tracker, loaded))
            .forEach(tracker -> all.add(warning(tracker, master, backup, loaded)));
      }
    }
    return all;
  }

  private static List<Tracked> weighted(VrrpInstance instance, Configuration in) {
    VrrpSyncGroup group =
        in.syncGroups().stream()
            .filter(g -> g.members().contains(instance.name()))
            .findFirst()
            .orElse(null);
    return Trackers.of(instance, group).stream().filter(t -> t.weight() != 0).toList();
  }

  private static int term(Tracked tracker, boolean up) {
    return Trackers.contribution(tracker.weight(), tracker.reverse(), up);
  }

  /** Whether its failure, alone or after that of others, lets a healthy backup preempt. */
  private static boolean canDecide(Tracked tracker, Router master, Router backup) {
    Set<Integer> losses = new HashSet<>(Set.of(0));
    for (Tracked other : master.weighted) {
      if (!other.equals(tracker)) {
        losses.addAll(losses.stream().map(lost -> lost + Math.abs(other.weight())).toList());
      }
    }
    int rival = backup.priority(0);
    return losses.stream()
        .anyMatch(lost ->
            master.priority(lost) >= rival
                && master.priority(lost + Math.abs(tracker.weight())) < rival);
  }

  /** The reader reports the weights that fail whatever the other priorities are. */
  private static boolean isNamed(Tracked tracker, LoadResult loaded) {
    String words = " of " + tracker.name() + " ";
    return loaded.diagnostics().stream()
        .anyMatch(
            d -> d.code().startsWith("weight-") && (d.message() + d.consequence()).contains(words));
  }

  private static Diagnostic warning(
      Tracked tracker, Router master, Router backup, LoadResult loaded) {
    String instance = master.instance.name();
    return new Diagnostic(
        Diagnostic.Severity.WARNING,
        "weight-too-small",
        loaded.positions().of("vrrp_instance " + instance).orElse(null),
        null,
        "with weight %d, a failure of %s lowers %s on %s from %d to %d, and %s has %d"
            .formatted(
                tracker.weight(),
                tracker.name(),
                instance,
                master.director,
                master.priority(0),
                master.priority(Math.abs(tracker.weight())),
                backup.director,
                backup.priority(0)),
        "this weight never moves the VIP",
        ("choose a weight larger than the priority difference of %d, or omit the weight,"
                + " so that a failure causes FAULT")
            .formatted(master.priority(0) - backup.priority(0)),
        false,
        List.of());
  }
}
