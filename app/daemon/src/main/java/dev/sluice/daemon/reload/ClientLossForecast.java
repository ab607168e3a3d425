package dev.sluice.daemon.reload;

import dev.sluice.api.loss.ClientLossEvaluator;
import dev.sluice.api.loss.ServiceImpact;
import dev.sluice.config.model.forwarding.ConnectionLimits;
import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Works out whether a new configuration would turn away most of a service's {@link RecentClients}
 * if they connected again. A trial cannot show that for a service whose clients are few or stay
 * connected, because too few of them connect while it runs.
 */
public final class ClientLossForecast {
  private static final long UNLIMITED = Long.MAX_VALUE;

  private ClientLossForecast() {}

  /** Returns the impacts, each with its {@link ServiceImpact#forecast} if there is a loss. */
  public static List<ServiceImpact> addTo(
      List<ServiceImpact> impacts, PlanDifference plans, RecentClients clients) {
    Map<String, @Nullable String> losses = new HashMap<>();
    Set<String> moved =
        impacts.stream()
            .filter(impact -> impact.kind() == ServiceImpact.Kind.MOVED)
            .map(ServiceImpact::service)
            .collect(Collectors.toSet());
    for (PlanDifference.Running pair : plans.running) {
      VirtualServer.Key key = pair.key();
      VirtualServer old = pair.old();
      VirtualServer service = pair.pool();
      if (service != null && (accessDiffers(old, service) || hasLessRoom(old, service))) {
        losses.put(key.toString(), loss(old, service, clients.of(key)));
      } else if (service == null && moved.contains(key.toString()) && isInUse(clients.of(key))) {
        losses.put(key.toString(), clients.of(key).connections + " open and recent connections");
      }
    }
    return impacts.stream().map(i -> i.withForecast(losses.get(i.service()))).toList();
  }

  private static @Nullable String loss(
      VirtualServer old, VirtualServer service, RecentClients.OfService clients) {
    if (!isInUse(clients)) {
      return null;
    }
    String denied = accessDiffers(old, service) ? denied(old, service, clients) : null;
    return denied == null && hasLessRoom(old, service) ? crowded(old, service, clients) : denied;
  }

  private static boolean isInUse(RecentClients.OfService clients) {
    return clients.open > 0 || clients.connections >= ClientLossEvaluator.MIN_CLIENTS;
  }

  private static boolean accessDiffers(VirtualServer old, VirtualServer service) {
    return !old.limits().allow().equals(service.limits().allow())
        || !old.limits().deny().equals(service.limits().deny());
  }

  /** Both connections and addresses count, so that one busy client among many can be denied. */
  private static @Nullable String denied(
      VirtualServer old, VirtualServer service, RecentClients.OfService clients) {
    Map<InetAddress, Integer> admitted = new HashMap<>(clients.byAddress);
    admitted.keySet().removeIf(client -> !admits(old.limits(), client));
    Map<InetAddress, Integer> denied = new HashMap<>(admitted);
    denied.keySet().removeIf(client -> admits(service.limits(), client));
    if (2 * sum(denied) <= sum(admitted) || 2 * denied.size() < admitted.size()) {
      return null;
    }
    InetAddress busiest =
        denied.entrySet().stream().max(Map.Entry.comparingByValue()).orElseThrow().getKey();
    return "allow and deny would turn away the clients of %d of its %d open and recent connections, such as %s"
        .formatted(sum(denied), sum(admitted), Addresses.text(busiest));
  }

  private static long sum(Map<InetAddress, Integer> connections) {
    return connections.values().stream().mapToLong(Integer::longValue).sum();
  }

  /** Returns whether the access lists admit a client. The longest matching prefix decides. */
  static boolean admits(ConnectionLimits limits, InetAddress client) {
    int allowed = longestMatch(limits.allow(), client);
    int denied = longestMatch(limits.deny(), client);
    return allowed > denied || (denied < 0 && limits.allow().isEmpty());
  }

  private static int longestMatch(List<Net> networks, InetAddress client) {
    return networks.stream()
        .filter(net -> net.contains(client))
        .mapToInt(Net::bits)
        .max()
        .orElse(-1);
  }

  private static boolean hasLessRoom(VirtualServer old, VirtualServer service) {
    return capacity(service) < capacity(old);
  }

  private static @Nullable String crowded(
      VirtualServer old, VirtualServer service, RecentClients.OfService clients) {
    Set<InetAddress> configured =
        old.realServers().stream().map(RealServer::address).collect(Collectors.toSet());
    // A server that was added by command stays, and has a limit of its own.
    if (!configured.containsAll(clients.servers)) {
      return null;
    }
    long capacity = capacity(service);
    if (capacity == 0) {
      return "it has clients, and no server would have a weight above 0";
    }
    // Ended connections count toward uthreshold until they expire, so new timeouts make their
    // present number meaningless.
    boolean sameTimeouts =
        old.limits().tcpFinSeconds() == service.limits().tcpFinSeconds()
            && old.limits().udpSeconds() == service.limits().udpSeconds();
    long needed = sameTimeouts ? clients.connections : clients.open;
    return 2 * capacity < needed
        ? "uthreshold would leave room for %d of its %d open and recent connections"
            .formatted(capacity, needed)
        : null;
  }

  /** Returns how many connections the servers take, or {@link #UNLIMITED} if no limit is known. */
  private static long capacity(VirtualServer service) {
    long sum = 0;
    for (RealServer server : service.realServers()) {
      if (server.weight() > 0
          || server.checkers().stream().anyMatch(c -> c.movesWeight() || c.reporter() != null)) {
        if (server.thresholds().upper() == 0) {
          return UNLIMITED;
        }
        sum += server.thresholds().upper();
      }
    }
    boolean fallsBack = sum == 0 && service.pool().sorryServer() != null;
    return fallsBack || !service.sources().isEmpty() ? UNLIMITED : sum;
  }
}
