package dev.sluice.sim.preview;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.Site;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.sim.story.Installation.Target;
import java.net.InetAddress;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The services that get simulated clients.
 *
 * @param omitted what has none, and why, in sentences
 */
public record ClientPlan(List<Target> targets, List<String> omitted) {
  /** More would take time and tell nothing new. */
  private static final int MOST_SERVICES = 20;

  /** The TCP services of these addresses: first one of each address, then further ones. */
  public static ClientPlan of(List<DirectorFile> files, Collection<InetAddress> addresses) {
    Set<String> omitted = new LinkedHashSet<>();
    Map<Target, Integer> ranks = new LinkedHashMap<>();
    for (InetAddress address : addresses) {
      int rank = 0;
      for (DirectorFile file : files) {
        for (VirtualServer.Key key : file.services(address)) {
          String reason = whyNot(file, key);
          if (reason != null) {
            omitted.add(reason);
          } else if (ranks.putIfAbsent(new Target(address, key), rank) == null) {
            rank++;
          }
        }
      }
    }
    if (ranks.size() > MOST_SERVICES) {
      omitted.add("only %d of the %d services have clients".formatted(MOST_SERVICES, ranks.size()));
    }
    return new ClientPlan(
        ranks.entrySet().stream()
            .sorted(Map.Entry.comparingByValue())
            .limit(MOST_SERVICES)
            .map(Map.Entry::getKey)
            .toList(),
        List.copyOf(omitted));
  }

  private static @Nullable String whyNot(DirectorFile file, VirtualServer.Key key) {
    VirtualServer pool = file.pool(key);
    if (file.configuration().hasSyncDaemon() && file.configuration().connectionSync() == null) {
      return "connections are not simulated with lvs_sync_daemon";
    }
    if (key.protocol() != Protocol.TCP) {
      return "only TCP services have clients";
    }
    if (pool.realServers().isEmpty()) {
      return "services without a real_server have no clients";
    }
    // No server fails in a run with VRRP, so those of other sites get no clients.
    Site site = file.configuration().vrrpInstances().isEmpty() ? null : file.configuration().site();
    boolean hasOwn =
        site != null && pool.realServers().stream().anyMatch(r -> site.tiers().owns(r.address()));
    return pool.realServers().stream()
            .filter(r -> site == null || !hasOwn || site.tiers().owns(r.address()))
            .anyMatch(r -> r.forwarding().method() == ForwardingMethod.FULLNAT)
        ? "connections are not simulated with lb_kind FNAT"
        : null;
  }
}
