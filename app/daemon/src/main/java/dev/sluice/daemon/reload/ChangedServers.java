package dev.sluice.daemon.reload;

import dev.sluice.api.rollout.ChangePreview;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.ServerSource;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.linux.Addresses;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The real servers that a new configuration adds or changes. {@link RolloutPreview} reports them to
 * {@code apply --all}. That command first runs the configuration on <em>trial</em>, for a limited
 * time after which it is rolled back unless confirmed, and waits meanwhile for these servers to
 * pass their health checks.
 */
final class ChangedServers {
  private final List<ChangePreview.Server> all = new ArrayList<>();
  private long maxCheckSeconds;

  ChangedServers(ServicePlan before, ServicePlan next) {
    // pools() has the virtual servers by key.
    next.pools()
        .forEach((key, service) -> {
          VirtualServer old = before.pools().get(key);
          if (!service.equals(old)) {
            compare(old, service);
          }
        });
  }

  List<ChangePreview.Server> all() {
    return all;
  }

  /**
   * Returns the maximum time, in seconds, until every health check of these servers has begun its
   * last attempt. The result is capped at one day.
   */
  int checkSeconds() {
    return (int) Math.min(maxCheckSeconds, Duration.ofDays(1).toSeconds());
  }

  private void compare(@Nullable VirtualServer old, VirtualServer service) {
    Map<String, RealServer> oldServers = new HashMap<>();
    if (old != null) {
      old.realServers().forEach(server -> oldServers.put(endpoint(server), server));
    }
    for (RealServer server : service.realServers()) {
      RealServer oldServer = oldServers.get(endpoint(server));
      if (!server.equals(oldServer)) {
        add(
            service,
            endpoint(server),
            server,
            oldServer != null && !oldServer.checkers().equals(server.checkers()));
      }
    }
    for (ServerSource source : service.sources()) {
      if (old == null || !old.sources().contains(source)) {
        add(service, null, source.template(), true);
      }
    }
  }

  /**
   * Records a new or changed server.
   *
   * @param endpoint the server's address and port, or null for all servers of a discovery source
   * @param inheritsHealth whether the server may start with the results of earlier checks, which
   *     prove nothing about its new checks
   */
  private void add(
      VirtualServer service, @Nullable String endpoint, RealServer server, boolean inheritsHealth) {
    all.add(
        new ChangePreview.Server(
            serviceName(service),
            endpoint,
            server.healthChecks().size(),
            inheritsHealth,
            service.pool().haSuspend()));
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

  static String serviceName(VirtualServer service) {
    return serviceName(service.key());
  }

  /** Returns a service's name as the status shows it, such as {@code 192.0.2.10:80/tcp}. */
  static String serviceName(VirtualServer.Key key) {
    String vip = key.mark() == 0 ? Addresses.text(key.address()) : "fwmark " + key.mark();
    return Addresses.endpoint(vip, key.port())
        + "/"
        + key.protocol().name().toLowerCase(Locale.ROOT);
  }

  private static String endpoint(RealServer server) {
    return Addresses.endpoint(server.address(), server.port());
  }
}
