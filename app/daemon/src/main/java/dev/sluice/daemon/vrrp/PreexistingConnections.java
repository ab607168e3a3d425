package dev.sluice.daemon.vrrp;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.TcpSocketDiag;
import dev.sluice.linux.netlink.TcpSocketDiag.Connection;
import dev.sluice.lvs.ServiceTable;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Tracks the connections that a local program accepted on a VIP before a reload turned the same
 * address and port into a virtual server.
 *
 * <p>When a VIP moves, a virtual server's connections to a real server on this host normally
 * survive, because the next master forwards them back to this host. The older connections never
 * passed through a data plane, so no director has an entry for them, and the next master cannot
 * forward them. {@link StrandedConnectionResetter} therefore resets them, like any other connection
 * of a local program that VRRP monitors ({@code vrrp_track_program}).
 *
 * <p>The core thread calls {@link #configure} and {@link #onTable}. The open sockets are recorded
 * on the reset thread, and VRRP's thread calls {@link #mayExistAt}. The collections are concurrent
 * for that reason.
 */
final class PreexistingConnections {
  private final Executor executor;

  /**
   * The new services that the plane does not have yet. Every connection to one of them is older
   * than the service.
   */
  private final Set<VirtualServer.Key> pendingServices = ConcurrentHashMap.newKeySet();

  /** The connections that were open when the plane got their service, by VIP. */
  private final Map<InetAddress, Set<Connection>> connectionsByVip = new ConcurrentHashMap<>();

  private volatile ServiceTable table = ServiceTable.empty();

  /**
   * Creates the tracker.
   *
   * @param executor the thread that reads the kernel's socket table
   */
  PreexistingConnections(Executor executor) {
    this.executor = executor;
  }

  /**
   * Notes the TCP services that a new configuration adds on the VIPs of programs that the previous
   * configuration tracked.
   */
  void configure(TrackedProgramVips previous, Configuration configuration) {
    if (previous.all().isEmpty() && pendingServices.isEmpty()) {
      return;
    }
    Set<VirtualServer.Key> services = TrackedProgramVips.servicesOf(configuration);
    pendingServices.retainAll(services);
    for (VirtualServer.Key key : services) {
      if (key.protocol() == Protocol.TCP
          && previous.all().contains(key.address())
          && !previous.services().contains(key)) {
        pendingServices.add(key);
      }
    }
    // A plane that is already loaded gets its table before VRRP gets the configuration.
    onTable(table);
  }

  /**
   * Records, in the background, the open connections of the pending services that the plane has
   * just received.
   */
  void onTable(ServiceTable applied) {
    table = applied;
    if (!pendingServices.isEmpty()) {
      executor.execute(() -> recordOpenConnections(applied));
    }
  }

  private void recordOpenConnections(ServiceTable applied) {
    Set<VirtualServer.Key> startedServices =
        applied.services().stream()
            .map(ServiceTable.Service::key)
            .filter(pendingServices::contains)
            .collect(Collectors.toSet());
    if (startedServices.isEmpty()) {
      return;
    }
    try (TcpSocketDiag sockets = TcpSocketDiag.open()) {
      for (Connection open :
          sockets.connections(local -> TrackedProgramVips.matchesAny(startedServices, local))) {
        connectionsByVip
            .computeIfAbsent(open.localAddress(), _ -> ConcurrentHashMap.newKeySet())
            .add(open);
      }
    } catch (SyscallException e) {
      if (e.isTransient()) {
        CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, executor)
            .execute(() -> recordOpenConnections(table));
        return;
      }
      // The daemon has already warned at its start that this kernel cannot reset connections.
    }
    pendingServices.removeAll(startedServices);
  }

  /** Returns whether this VIP may have preexisting connections. Does not block. */
  boolean mayExistAt(InetAddress vip) {
    return pendingServices.stream().anyMatch(key -> key.address().equals(vip))
        || connectionsByVip.containsKey(vip);
  }

  /** Returns the preexisting connections that are still open on these VIPs. */
  List<Connection> find(TcpSocketDiag sockets, Set<InetAddress> vips) {
    List<Connection> found = new ArrayList<>();
    if (!pendingServices.isEmpty()) {
      found.addAll(
          sockets.connections(local ->
              vips.contains(local.getAddress())
                  && TrackedProgramVips.matchesAny(pendingServices, local)));
    }
    if (!connectionsByVip.isEmpty()) {
      sockets.connections(local -> vips.contains(local.getAddress())).stream()
          .filter(
              open -> connectionsByVip.getOrDefault(open.localAddress(), Set.of()).contains(open))
          .forEach(found::add);
    }
    return found;
  }

  /**
   * Forgets the connections of these VIPs, after the VIPs have moved away and the connections have
   * been reset.
   */
  void forget(Set<InetAddress> vips) {
    connectionsByVip.keySet().removeAll(vips);
  }
}
