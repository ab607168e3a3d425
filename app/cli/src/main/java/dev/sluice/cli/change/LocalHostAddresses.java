package dev.sluice.cli.change;

import dev.sluice.api.status.StatusReport;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.RtnetlinkClient;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The IP addresses of this host, split by whether they identify it among the directors. {@link
 * HostDrainCall} uses them to find the real servers that run here.
 *
 * <p>An address is known to be unique only on a network that the directors share. For example,
 * every director may have docker0's 172.17.0.1.
 *
 * @param unique the addresses on an interface that runs VRRP or leads to a peer
 * @param maybeShared all other addresses, including 127.0.0.1
 */
record LocalHostAddresses(Set<String> unique, Set<String> maybeShared) {
  private static final int DISCARD_PORT = 9;

  static LocalHostAddresses read(StatusReport status) {
    Set<Integer> shared = new HashSet<>();
    for (var instance : status.vrrp()) {
      String name = instance.interfaceName();
      if (name != null) {
        add(shared, () -> NetworkInterface.getByName(name));
      }
    }
    for (var peer : status.peers()) {
      add(shared, () -> NetworkInterface.getByInetAddress(sourceFor(peer.address())));
    }
    try (RtnetlinkClient netlink = RtnetlinkClient.open()) {
      return of(netlink.addresses(), index -> status.peers().isEmpty() || shared.contains(index));
    }
  }

  /** Sorts the addresses by whether their interface is on a network that the directors share. */
  static LocalHostAddresses of(List<InterfaceAddress> addresses, IntPredicate isSharedNetwork) {
    Set<String> unique = new HashSet<>();
    Set<String> maybeShared = new HashSet<>();
    for (InterfaceAddress one : addresses) {
      boolean isUnique = !one.address().isLoopbackAddress() && isSharedNetwork.test(one.ifindex());
      (isUnique ? unique : maybeShared).add(Addresses.text(one.address()));
    }
    return new LocalHostAddresses(unique, maybeShared);
  }

  /**
   * Returns the local address from which this host reaches the peer. Connecting a UDP socket only
   * looks up the route, and sends nothing.
   */
  private static InetAddress sourceFor(String peer) throws IOException {
    try (var socket = new DatagramSocket()) {
      socket.connect(new InetSocketAddress(InetAddress.ofLiteral(peer), DISCARD_PORT));
      return socket.getLocalAddress();
    }
  }

  private interface Lookup {
    @Nullable NetworkInterface find() throws IOException;
  }

  private static void add(Set<Integer> indexes, Lookup lookup) {
    try {
      NetworkInterface found = lookup.find();
      if (found != null) {
        indexes.add(found.getIndex());
      }
    } catch (IOException e) {
      // Without a route the interface is unknown, and the command names the servers that it skips.
    }
  }
}
