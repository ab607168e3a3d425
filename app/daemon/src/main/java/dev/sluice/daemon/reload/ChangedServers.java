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

/** The real servers that another configuration adds or changes. */
final class ChangedServers {
  private final List<ChangePreview.Server> all = new ArrayList<>();
  private long seconds;

  ChangedServers(ServicePlan before, ServicePlan next) {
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

  /** The longest time until each has begun its last try. */
  int checkSeconds() {
    return (int) Math.min(seconds, Duration.ofDays(1).toSeconds());
  }

  private void compare(@Nullable VirtualServer old, VirtualServer service) {
    Map<String, RealServer> known = new HashMap<>();
    if (old != null) {
      old.realServers().forEach(server -> known.put(endpoint(server), server));
    }
    for (RealServer server : service.realServers()) {
      RealServer was = known.get(endpoint(server));
      if (!server.equals(was)) {
        add(
            service,
            endpoint(server),
            server,
            was != null && !was.checkers().equals(server.checkers()));
      }
    }
    for (ServerSource source : service.sources()) {
      if (old == null || !old.sources().contains(source)) {
        add(service, null, source.template(), true);
      }
    }
  }

  private void add(
      VirtualServer service, @Nullable String endpoint, RealServer server, boolean inherits) {
    all.add(
        new ChangePreview.Server(
            name(service),
            endpoint,
            server.healthChecks().size(),
            inherits,
            service.pool().haSuspend()));
    for (Checker checker : server.healthChecks()) {
      Checker.Pace pace = checker.pace();
      int rounds = pace.rhythm() == null ? 1 : pace.rhythm().rise();
      Duration longest =
          pace.warmup()
              .plus(pace.delayLoop().multipliedBy(rounds))
              .plus(pace.delayBeforeRetry().multipliedBy(pace.retry()));
      seconds = Math.max(seconds, longest.toSeconds());
    }
  }

  static String name(VirtualServer service) {
    return name(service.key());
  }

  /** As the status names a service. */
  static String name(VirtualServer.Key key) {
    String vip = key.mark() == 0 ? Addresses.text(key.address()) : "fwmark " + key.mark();
    return Addresses.endpoint(vip, key.port())
        + "/"
        + key.protocol().name().toLowerCase(Locale.ROOT);
  }

  private static String endpoint(RealServer server) {
    return Addresses.endpoint(server.address(), server.port());
  }
}
