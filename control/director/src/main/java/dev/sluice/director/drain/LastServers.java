package dev.sluice.director.drain;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.override.ServerSelection;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.PoolStatus;
import dev.sluice.lvs.pool.RealState;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.sync.ServerUse;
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
 * Judges changes by the servers that they leave for new clients.
 *
 * @param refusal a change would leave fewer than its {@code keep}; null: none would
 * @param warning a service loses its last server or its quorum, or an undrain has no effect; null:
 *     neither
 */
public record LastServers(@Nullable String refusal, @Nullable String warning) {
  /** So many services are named in a warning. */
  private static final int NAMED = 5;

  /**
   * Judges changes that are made together. A server that they bring back does not count, as it may
   * be down.
   *
   * @param pools gives the pool of each service of the plan
   */
  public static LastServers of(
      List<ServiceChange> changes,
      ServicePlan plan,
      Function<VirtualServer.Key, @Nullable ServicePool> pools) {
    Map<VirtualServer.Key, Set<RealKey>> leaving = new LinkedHashMap<>();
    Map<VirtualServer.Key, Integer> keep = new HashMap<>();
    var warnings = new ArrayList<String>();
    for (ServiceChange change : changes) {
      if (change.operation() == ServiceChange.Operation.UNDRAIN) {
        List<ServerUse.ServerId> servers =
            ServerSelection.of(plan.pools(), change.service(), change.real());
        withWeightZero(servers, plan).ifPresent(warnings::add);
        selfDrained(servers, pools)
            .ifPresent(server ->
                warnings.add(
                    "warning: %s has drained itself (by its agent or weight header), and undrain does not override that; see 'sluice why real %s'"
                        .formatted(server, server)));
      }
      if (takesOut(change)) {
        for (ServerUse.ServerId id :
            ServerSelection.of(plan.pools(), change.service(), change.real())) {
          leaving.computeIfAbsent(id.service(), _ -> new HashSet<>()).add(id.server());
          keep.merge(id.service(), Objects.requireNonNullElse(change.keep(), 0), Math::max);
        }
      }
    }
    var names = new NameLookup(plan);
    for (var entry : leaving.entrySet()) {
      ServicePool pool = pools.apply(entry.getKey());
      if (pool == null) {
        continue;
      }
      PoolStatus status = pool.status();
      List<PoolStatus.Real> before =
          status.reals().stream().filter(r -> r.alive() && r.effectiveWeight() > 0).toList();
      List<PoolStatus.Real> after =
          before.stream().filter(r -> !entry.getValue().contains(r.key())).toList();
      // One whose check has begun to fail is nothing to rely on.
      long healthy = after.stream().filter(r -> r.state() != RealState.GOING_DOWN).count();
      int wanted = keep.getOrDefault(entry.getKey(), 0);
      if (healthy < wanted) {
        return new LastServers(
            "%s would have %d healthy server%s left, and %d must stay: nothing was changed; 'sluice why service %s' shows the others"
                .formatted(
                    names.label(pool.key()), healthy, healthy == 1 ? "" : "s", wanted, pool.key()),
            null);
      }
      if (after.size() < before.size()) {
        warning(names.label(pool.key()), status, after, entry.getValue()).ifPresent(warnings::add);
      }
    }
    int more = warnings.size() - NAMED;
    return new LastServers(
        null,
        warnings.isEmpty()
            ? null
            : String.join("\n", warnings.subList(0, Math.min(NAMED, warnings.size())))
                + (more > 0 ? "\nwarning: the same is true of " + more + " more services" : ""));
  }

  /** A warning about the first of these servers that an operator has set to weight 0. */
  private static Optional<String> withWeightZero(
      List<ServerUse.ServerId> servers, ServicePlan plan) {
    Set<ServerUse.ServerId> selected = new HashSet<>(servers);
    for (var service : servers.stream().map(ServerUse.ServerId::service).distinct().toList()) {
      for (RealServer real : Objects.requireNonNull(plan.pools().get(service)).realServers()) {
        var key = new RealKey(real.address(), real.port());
        if (real.weight() == 0
            && Objects.requireNonNullElse(real.replacedWeight(), 0) > 0
            && selected.contains(new ServerUse.ServerId(service, key))) {
          return Optional.of(
              "warning: %s was set to weight 0, so it gets no new connections, and undrain does not change that; 'sluice reset server %s' restores the file's settings"
                  .formatted(key, key));
        }
      }
    }
    return Optional.empty();
  }

  /** The first of these servers that has drained itself. */
  private static Optional<RealKey> selfDrained(
      List<ServerUse.ServerId> servers, Function<VirtualServer.Key, @Nullable ServicePool> pools) {
    Map<VirtualServer.Key, Set<RealKey>> drained = new HashMap<>();
    for (ServerUse.ServerId id : servers) {
      ServicePool pool = pools.apply(id.service());
      if (pool != null
          && drained.computeIfAbsent(id.service(), _ -> pool.selfDrained()).contains(id.server())) {
        return Optional.of(id.server());
      }
    }
    return Optional.empty();
  }

  private static boolean takesOut(ServiceChange change) {
    return switch (change.operation()) {
      case DRAIN, MAINTENANCE -> true;
      case REMOVE -> change.real() != null;
      case SET -> Objects.equals(change.weight(), 0);
      case UNDRAIN, ADD, RESET, BLOCK, UNBLOCK -> false;
      case null -> false;
    };
  }

  private static Optional<String> warning(
      String label, PoolStatus service, List<PoolStatus.Real> left, Set<RealKey> leaving) {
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
    return left.isEmpty()
        ? Optional.of(
            "warning: this leaves "
                + label
                + " only servers that have drained themselves: they get its new clients")
        : Optional.empty();
  }
}
