package dev.sluice.sim.preview;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.Site;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.sim.scenario.PreconfiguredCluster.Target;
import java.net.InetAddress;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The selection of services that get simulated clients in {@code sluice simulate}. Only TCP
 * services that the simulator can model are selected, and their number is limited.
 *
 * @param omitted messages for the user that say which services have no clients, and why
 */
public record SimulatedClientPlan(List<Target> targets, List<String> omitted) {
  /**
   * The maximum number of services with clients. More would slow the run without adding
   * information.
   */
  private static final int MAX_SERVICES = 20;

  /**
   * Selects the TCP services at these addresses. Each address gets one service before any address
   * gets a second one.
   */
  public static SimulatedClientPlan of(
      List<SimulatedDirectorConfig> files, Collection<InetAddress> addresses) {
    Set<String> omitted = new LinkedHashSet<>();
    Map<Target, Integer> ranks = new LinkedHashMap<>();
    for (InetAddress address : addresses) {
      int rank = 0;
      for (SimulatedDirectorConfig file : files) {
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
    if (ranks.size() > MAX_SERVICES) {
      omitted.add("only %d of the %d services have clients".formatted(MAX_SERVICES, ranks.size()));
    }
    return new SimulatedClientPlan(
        ranks.entrySet().stream()
            .sorted(Map.Entry.comparingByValue())
            .limit(MAX_SERVICES)
            .map(Map.Entry::getKey)
            .toList(),
        List.copyOf(omitted));
  }

  private static @Nullable String whyNot(SimulatedDirectorConfig file, VirtualServer.Key key) {
    VirtualServer pool = file.virtualServer(key);
    if (file.configuration().hasSyncDaemon() && file.configuration().connectionSync() == null) {
      return "connections are not simulated with lvs_sync_daemon";
    }
    if (key.protocol() != Protocol.TCP) {
      return "only TCP services have clients";
    }
    if (pool.realServers().isEmpty()) {
      return "services without a real_server have no clients";
    }
    // No server fails in a run with VRRP, so the servers of other sites get no clients.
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
