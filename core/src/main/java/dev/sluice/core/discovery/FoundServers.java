package dev.sluice.core.discovery;

import dev.sluice.config.model.RealServer;
import dev.sluice.config.model.ServerSource;
import dev.sluice.config.model.VirtualServer;
import dev.sluice.discovery.FoundServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Makes real servers of what sources have found. Pure. */
final class FoundServers {
  private FoundServers() {}

  /**
   * A service with the servers of its sources behind those that are written; of a server that is
   * named twice the first counts.
   *
   * @param before the service as it runs: its servers stay while it would have none, so a reload
   *     from written servers to a source empties nothing
   */
  static VirtualServer into(
      VirtualServer written,
      @Nullable VirtualServer before,
      Function<ServerSource.Origin, List<FoundServer>> found) {
    Map<RealKey, RealServer> all = new LinkedHashMap<>();
    written.realServers().forEach(real -> add(all, real));
    for (ServerSource source : written.sources()) {
      found.apply(source.origin()).forEach(server -> add(all, real(source.template(), server)));
    }
    if (all.isEmpty() && before != null) {
      before.realServers().forEach(real -> add(all, real));
    }
    VirtualServer now = written.with(List.copyOf(all.values()));
    return before != null && now.equals(before) ? before : now;
  }

  private static void add(Map<RealKey, RealServer> all, RealServer real) {
    all.putIfAbsent(new RealKey(real.address(), real.port()), real);
  }

  /** Direct routing and tunnels cannot change the port. */
  private static RealServer real(RealServer template, FoundServer found) {
    boolean ownPort = found.port() != 0 && template.forwarding().method().translates();
    Integer weight = found.weight();
    return template
        .like(found.address(), ownPort ? found.port() : template.port())
        .with(weight == null ? template.weight() : weight);
  }
}
