package dev.sluice.daemon.reload;

import dev.sluice.api.rollout.ChangePreview;
import dev.sluice.api.rollout.Inspection.NewCheck;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.ServerSource;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The real servers and health checks that a new configuration adds or changes. A rollout's
 * <em>trial</em>, in which the configuration runs for a limited time, waits for these servers to
 * pass their checks.
 */
final class ChangedServers {
  static final int MAX_SECONDS = 86_400;
  private static final InetAddress ANY_SERVER = InetAddress.ofLiteral("0.0.0.0");

  private final ReplacedFiles replaced;
  private final List<ChangePreview.Server> all = new ArrayList<>();
  private final List<NewCheck> newChecks = new ArrayList<>();
  private long maxCheckSeconds;

  ChangedServers(PlanDifference plans, ReplacedFiles replaced) {
    this.replaced = replaced;
    for (PlanDifference.Planned pair : plans.pools()) {
      if (!pair.pool().equals(pair.old()) || !replaced.paths().isEmpty()) {
        compare(pair.old(), pair.pool());
      }
    }
  }

  List<ChangePreview.Server> all() {
    return all;
  }

  /**
   * Returns the checks that are new on existing servers, each with all servers that have the
   * identical check. Those show whether a failure is the fault of the check or of one server.
   */
  List<NewCheck> newChecks() {
    return newChecks;
  }

  /** Returns the maximum time until every check of these servers has begun its last attempt. */
  int checkSeconds() {
    return Math.clamp(maxCheckSeconds, 0, MAX_SECONDS);
  }

  private void compare(@Nullable VirtualServer old, VirtualServer pool) {
    Map<String, RealServer> oldServers = new HashMap<>();
    Stream.ofNullable(old)
        .flatMap(one -> one.serversAndTemplates().stream())
        .forEach(server -> oldServers.put(endpoint(server), server));
    for (RealServer server : pool.realServers()) {
      RealServer was = oldServers.get(endpoint(server));
      boolean checksDiffer =
          was != null && (!was.checkers().equals(server.checkers()) || readsReplacedFile(server));
      if (checksDiffer || !server.equals(was)) {
        add(pool, endpoint(server), server, checksDiffer);
      }
    }
    for (ServerSource source : pool.sources()) {
      if (old == null
          || !old.sources().contains(source)
          || replaced.areReadBy(source)
          || readsReplacedFile(source.template())) {
        add(pool, null, source.template(), true);
      }
    }
    if (old != null) {
      findNewChecks(oldServers, pool);
    }
  }

  private boolean readsReplacedFile(RealServer server) {
    return server.checkers().stream().anyMatch(replaced::areReadBy);
  }

  /**
   * Records a new or changed server.
   *
   * @param endpoint the server's address and port, or null for all servers of a discovery source
   * @param inheritsHealth whether the server may start with the results of earlier checks, which
   *     prove nothing about its new checks
   */
  private void add(
      VirtualServer pool, @Nullable String endpoint, RealServer server, boolean inheritsHealth) {
    all.add(
        new ChangePreview.Server(
            PlanDifference.name(pool.key()),
            endpoint,
            server.healthChecks().size(),
            inheritsHealth,
            pool.pool().haSuspend()));
    for (Checker checker : server.healthChecks()) {
      Checker.Pace timing = checker.pace();
      // With 'rise', a server needs that many passed checks in a row to count as up.
      int passesNeeded = timing.rhythm() == null ? 1 : timing.rhythm().rise();
      Duration maxDuration =
          timing
              .warmup()
              .plus(timing.delayLoop().multipliedBy(passesNeeded))
              .plus(timing.delayBeforeRetry().multipliedBy(timing.retry()));
      maxCheckSeconds = Math.max(maxCheckSeconds, maxDuration.toSeconds());
    }
  }

  private void findNewChecks(Map<String, RealServer> oldServers, VirtualServer pool) {
    List<RealServer> servers = pool.serversAndTemplates();
    Map<List<Checker>, List<String>> users = new LinkedHashMap<>();
    for (RealServer server : servers) {
      checksByType(server)
          .values()
          .forEach(c -> users.computeIfAbsent(c, _ -> new ArrayList<>()).add(endpoint(server)));
    }
    users.forEach((checks, endpoints) -> {
      String type = checks.getFirst().keyword();
      boolean newFile = checks.stream().anyMatch(replaced::areReadBy);
      if (endpoints.stream()
          .map(oldServers::get)
          .anyMatch(
              was -> was != null && (newFile || !checks.equals(checksByType(was).get(type))))) {
        newChecks.add(
            new NewCheck(
                PlanDifference.name(pool.key()),
                type,
                endpoints.size() == servers.size() ? List.of() : endpoints));
      }
    });
  }

  /** Returns the server's checks without its own address and port, so that they can be compared. */
  private static Map<String, List<Checker>> checksByType(RealServer server) {
    return server.healthChecks().stream()
        .map(c -> c.withConnections(to -> to.moved(server.address(), server.port(), ANY_SERVER, 0)))
        .collect(Collectors.groupingBy(Checker::keyword));
  }

  private static String endpoint(RealServer server) {
    return Addresses.endpoint(server.address(), server.port());
  }
}
