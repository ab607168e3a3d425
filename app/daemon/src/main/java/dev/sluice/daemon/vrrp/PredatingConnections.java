package dev.sluice.daemon.vrrp;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.TcpSockets;
import dev.sluice.linux.netlink.TcpSockets.Connection;
import dev.sluice.lvs.ServiceTable;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;

/**
 * The connections that a tracked program accepted before a reload gave their address and port to a
 * virtual server. No director has an entry for them, so the next master cannot forward them here.
 */
final class PredatingConnections {
  private final Executor thread;

  /** New services that the plane does not have yet: all their connections predate them. */
  private final Set<VirtualServer.Key> pending = ConcurrentHashMap.newKeySet();

  /** By VIP, the connections that were open when the plane got their service. */
  private final Map<InetAddress, Set<Connection>> listed = new ConcurrentHashMap<>();

  private volatile ServiceTable table = ServiceTable.empty();

  /** {@code thread} reads the socket table. */
  PredatingConnections(Executor thread) {
    this.thread = thread;
  }

  /** Notes the services that a file adds at the VIPs of the programs of the file before it. */
  void configure(ProgramAddresses before, Configuration file) {
    if (before.all().isEmpty() && pending.isEmpty()) {
      return;
    }
    Set<VirtualServer.Key> services = ProgramAddresses.servicesOf(file);
    pending.retainAll(services);
    for (VirtualServer.Key key : services) {
      if (key.protocol() == Protocol.TCP
          && before.all().contains(key.address())
          && !before.services().contains(key)) {
        pending.add(key);
      }
    }
    onTable(table); // a plane that is loaded already gets its table before VRRP gets the file
  }

  /** Takes the table that the plane has just got. */
  void onTable(ServiceTable applied) {
    table = applied;
    if (!pending.isEmpty()) {
      thread.execute(() -> list(applied));
    }
  }

  private void list(ServiceTable applied) {
    Set<VirtualServer.Key> begun =
        applied.services().stream()
            .map(ServiceTable.Service::key)
            .filter(pending::contains)
            .collect(Collectors.toSet());
    if (begun.isEmpty()) {
      return;
    }
    try (TcpSockets sockets = TcpSockets.open()) {
      for (Connection open : sockets.connections(local -> ProgramAddresses.isAt(begun, local))) {
        listed.computeIfAbsent(open.localAddress(), _ -> ConcurrentHashMap.newKeySet()).add(open);
      }
    } catch (SyscallException _) {
      // The daemon has warned at its start that this kernel cannot reset connections.
    }
    pending.removeAll(begun);
  }

  /** Whether there may be any at this VIP. It does not block. */
  boolean mayBeAt(InetAddress vip) {
    return pending.stream().anyMatch(key -> key.address().equals(vip)) || listed.containsKey(vip);
  }

  /** Those that are still open at these VIPs. */
  List<Connection> find(TcpSockets sockets, Set<InetAddress> vips) {
    List<Connection> found = new ArrayList<>();
    if (!pending.isEmpty()) {
      found.addAll(
          sockets.connections(
              local -> vips.contains(local.getAddress()) && ProgramAddresses.isAt(pending, local)));
    }
    if (!listed.isEmpty()) {
      sockets.connections(local -> vips.contains(local.getAddress())).stream()
          .filter(open -> listed.getOrDefault(open.localAddress(), Set.of()).contains(open))
          .forEach(found::add);
    }
    return found;
  }

  /** These VIPs have left, and their connections are reset. */
  void forget(Set<InetAddress> vips) {
    listed.keySet().removeAll(vips);
  }
}
