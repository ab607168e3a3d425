package dev.sluice.director.drain;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.override.ServerSelection;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.PoolStatus;
import dev.sluice.lvs.pool.RealServerHealthState;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.sync.DrainedServerUsage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The result of checking whether a command leaves each service enough healthy servers for new
 * clients. The director runs this check before it applies a runtime change, such as a drain, a
 * removal or a weight of 0.
 *
 * @param refusal why the command must be rejected: it would leave fewer servers than its {@code
 *     --keep} demands; otherwise null
 * @param warning warnings that a service loses its last server or its quorum, or that an undrain
 *     has no effect; null if there are none
 */
public record RemainingServersCheck(@Nullable String refusal, @Nullable String warning) {
  /** The maximum number of warnings that are spelled out. The others are only counted. */
  private static final int MAX_WARNINGS = 5;

  /**
   * Checks the changes of one command together. A server that the same command brings back does not
   * count as remaining, because it may be down.
   *
   * @param pools returns the pool, and thus the servers' health, for each service of the plan
   * @param paused returns a pool's paused servers, which pass their checks but have failed clients
   */
  public static RemainingServersCheck of(
      List<ServiceChange> changes,
      ServicePlan plan,
      Function<VirtualServer.Key, @Nullable ServicePool> pools,
      Function<VirtualServer.Key, Set<RealKey>> paused,
      SiteQuorums sites) {
    Map<VirtualServer.Key, Set<RealKey>> leaving = new LinkedHashMap<>();
    Map<VirtualServer.Key, Set<RealKey>> removed = new HashMap<>();
    Map<VirtualServer.Key, Integer> keep = new HashMap<>();
    var warnings = new ArrayList<String>();
    for (ServiceChange change : changes) {
      if (change.operation() == ServiceChange.Operation.UNDRAIN) {
        List<DrainedServerUsage.ServerId> servers =
            ServerSelection.of(plan.pools(), change.service(), change.real());
        zeroWeightWarning(servers, plan).ifPresent(warnings::add);
        firstSelfDrained(servers, pools)
            .ifPresent(server ->
                warnings.add(
                    "warning: %s has drained itself (by its agent or weight header), and undrain does not override that; see 'sluice why server %s'"
                        .formatted(server, server)));
      }
      if (takesServerOut(change)) {
        for (DrainedServerUsage.ServerId id :
            ServerSelection.of(plan.pools(), change.service(), change.real())) {
          leaving.computeIfAbsent(id.service(), _ -> new HashSet<>()).add(id.server());
          if (change.operation() == ServiceChange.Operation.REMOVE) {
            removed.computeIfAbsent(id.service(), _ -> new HashSet<>()).add(id.server());
          }
          keep.merge(id.service(), Objects.requireNonNullElse(change.keep(), 0), Math::max);
        }
      }
    }
    var names = new ServiceNameLookup(plan);
    var siteWarnings = sites.warnings(plan, pools, leaving, removed);
    for (var entry : leaving.entrySet()) {
      ServicePool pool = pools.apply(entry.getKey());
      if (pool == null) {
        continue;
      }
      PoolStatus status = pool.status();
      Set<RealKey> unusable = new HashSet<>(paused.apply(pool.key()));
      List<PoolStatus.Real> before =
          status.reals().stream()
              .filter(r -> r.alive() && r.effectiveWeight() > 0 && !unusable.contains(r.key()))
              .toList();
      unusable.addAll(entry.getValue());
      List<PoolStatus.Real> after =
          before.stream().filter(r -> !entry.getValue().contains(r.key())).toList();
      // Do not rely on a server whose check has begun to fail.
      long healthy =
          after.stream().filter(r -> r.state() != RealServerHealthState.GOING_DOWN).count();
      int required = keep.getOrDefault(entry.getKey(), 0);
      if (healthy < required) {
        return new RemainingServersCheck(
            "%s would have %d healthy server%s left, and %d must stay: nothing was changed; 'sluice why service %s' shows the others"
                .formatted(
                    names.label(pool.key()),
                    healthy,
                    healthy == 1 ? "" : "s",
                    required,
                    pool.key()),
            null);
      }
      if (after.size() < before.size()) {
        warning(names.label(pool.key()), status, after, unusable)
            .ifPresentOrElse(
                warnings::add,
                () -> warnings.addAll(siteWarnings.getOrDefault(pool.key(), List.of())));
      }
    }
    int omitted = warnings.size() - MAX_WARNINGS;
    return new RemainingServersCheck(
        null,
        warnings.isEmpty()
            ? null
            : String.join("\n", warnings.subList(0, Math.min(MAX_WARNINGS, warnings.size())))
                + (omitted > 0
                    ? "\nwarning: the same is true of " + omitted + " more services"
                    : ""));
  }

  /** Returns a warning about the first of these servers that an operator has set to weight 0. */
  private static Optional<String> zeroWeightWarning(
      List<DrainedServerUsage.ServerId> servers, ServicePlan plan) {
    Set<DrainedServerUsage.ServerId> selected = new HashSet<>(servers);
    for (var service :
        servers.stream().map(DrainedServerUsage.ServerId::service).distinct().toList()) {
      for (RealServer real : Objects.requireNonNull(plan.pools().get(service)).realServers()) {
        var key = new RealKey(real.address(), real.port());
        // replacedWeight() is the weight from before the operator's override, or null without one.
        if (real.weight() == 0
            && Objects.requireNonNullElse(real.replacedWeight(), 0) > 0
            && selected.contains(new DrainedServerUsage.ServerId(service, key))) {
          return Optional.of(
              "warning: %s was set to weight 0, so it gets no new connections, and undrain does not change that; 'sluice reset server %s' restores the file's settings"
                  .formatted(key, key));
        }
      }
    }
    return Optional.empty();
  }

  /**
   * Returns the first of these servers that has drained itself. A server does that through its
   * response to an agent check, or through the weight header in its response to an HTTP check.
   */
  private static Optional<RealKey> firstSelfDrained(
      List<DrainedServerUsage.ServerId> servers,
      Function<VirtualServer.Key, @Nullable ServicePool> pools) {
    Map<VirtualServer.Key, Set<RealKey>> drained = new HashMap<>();
    for (DrainedServerUsage.ServerId id : servers) {
      ServicePool pool = pools.apply(id.service());
      if (pool != null
          && drained
              .computeIfAbsent(id.service(), _ -> pool.selfDrainedServers())
              .contains(id.server())) {
        return Optional.of(id.server());
      }
    }
    return Optional.empty();
  }

  private static boolean takesServerOut(ServiceChange change) {
    return switch (change.operation()) {
      case DRAIN, MAINTENANCE -> true;
      case REMOVE -> change.real() != null;
      case SET -> Objects.equals(change.weight(), 0);
      case UNDRAIN, ADD, RESET, BLOCK, UNBLOCK -> false;
      case null -> false;
    };
  }

  private static Optional<String> warning(
      String label, PoolStatus service, List<PoolStatus.Real> remaining, Set<RealKey> leaving) {
    // The sorry server is the fallback of a service without a quorum. The quorum is compared with
    // checkedWeight, which ignores the weight that a server reports for itself.
    String sorry = "the sorry server gets its new clients";
    long weight =
        service.reals().stream()
            .filter(r -> r.alive() && !leaving.contains(r.key()))
            .mapToLong(PoolStatus.Real::checkedWeight)
            .sum();
    if (weight == 0) {
      return Optional.of(
          "warning: this takes out the last healthy server of "
              + label
              + ": "
              + (service.sorry() == null ? "new clients are not served" : sorry));
    }
    if (service.quorumUp() && weight < service.quorum() - service.hysteresis()) {
      return Optional.of(
          "warning: this takes "
              + label
              + " below its quorum of "
              + service.quorum()
              + (service.sorry() == null ? "" : ": " + sorry));
    }
    return remaining.isEmpty()
        ? Optional.of(
            "warning: this leaves "
                + label
                + " only servers that have drained themselves: they get its new clients")
        : Optional.empty();
  }
}
