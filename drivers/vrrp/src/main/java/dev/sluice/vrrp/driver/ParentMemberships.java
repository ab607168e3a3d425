package dev.sluice.vrrp.driver;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.socket.RawIpSocket;
import java.net.InetAddress;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Joins the VRRP multicast groups on the parent interfaces of virtual MAC devices. IGMP and MLD
 * reports from a virtual MAC would teach switches the wrong port for that MAC address (V-81 in
 * docs/development/vrrp.md), so the firewall drops those reports, and the parent reports instead.
 * Used only on the VRRP thread.
 */
final class ParentMemberships implements AutoCloseable {
  /** A multicast group on the interface with this index. */
  record Membership(InetAddress group, int ifindex) {}

  private final Map<Membership, RawIpSocket> sockets = new HashMap<>();

  void join(Membership membership) {
    if (sockets.containsKey(membership)) {
      return;
    }
    // This socket only holds the membership. Nothing is read from it, because no packets use its
    // protocol number 255.
    RawIpSocket socket =
        RawIpSocket.open(RawIpSocket.Family.of(membership.group()), RawIpSocket.SEND_ONLY);
    try {
      socket.joinMulticast(membership.group(), membership.ifindex());
      sockets.put(membership, socket);
    } catch (SyscallException e) {
      socket.close();
      throw e;
    }
  }

  /** Leaves all groups except these. */
  void retain(Collection<Membership> needed) {
    for (Membership membership : List.copyOf(sockets.keySet())) {
      if (!needed.contains(membership)) {
        Objects.requireNonNull(sockets.remove(membership)).close();
      }
    }
  }

  @Override
  public void close() {
    retain(List.of());
  }
}
