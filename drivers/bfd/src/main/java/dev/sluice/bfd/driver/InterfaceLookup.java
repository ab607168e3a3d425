package dev.sluice.bfd.driver;

import dev.sluice.linux.Addresses;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.Sysctl;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.Route;
import dev.sluice.linux.netlink.RtnetlinkClient;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Looks up interfaces, subnets and routes through netlink for BFD. {@link BfdSocketManager} uses it
 * on the BFD thread, to open a session's sockets and to check that a packet came from a directly
 * connected neighbor.
 */
final class InterfaceLookup implements AutoCloseable {
  /**
   * How long addresses and subnets are cached, so that incoming packets cannot cause a netlink
   * request each.
   */
  private static final long CACHE_NANOS = 1_000_000_000L;

  private final RtnetlinkClient netlink = RtnetlinkClient.open();
  private List<InterfaceAddress> addresses = List.of();
  private long readNanos = System.nanoTime() - CACHE_NANOS;
  private List<Subnet> subnets = List.of();
  private long subnetsReadNanos = System.nanoTime() - CACHE_NANOS;

  /**
   * A network interface.
   *
   * @param vrf the VRF device that the interface belongs to, or empty if there is none
   */
  record InterfaceInfo(int ifindex, String vrf) {}

  private record Subnet(int ifindex, String device, InterfaceAddress address) {
    boolean contains(InetAddress other) {
      byte[] local = address.address().getAddress();
      byte[] remote = other.getAddress();
      if (local.length != remote.length) {
        return false;
      }
      for (int bit = 0; bit < address.prefixLength(); bit++) {
        if (((local[bit / 8] ^ remote[bit / 8]) & 0x80 >>> bit % 8) != 0) {
          return false;
        }
      }
      return true;
    }
  }

  /** Returns the interface with this name, or null if there is none. */
  @Nullable InterfaceInfo find(String device) {
    Link link = netlink.link(device).orElse(null);
    return link == null ? null : new InterfaceInfo(link.index(), vrf(link));
  }

  private String vrf(Link link) {
    return link.masterIndex() == 0
        ? ""
        : netlink
            .link(link.masterIndex())
            .filter(master -> "vrf".equals(master.kind()))
            .map(Link::name)
            .orElse("");
  }

  /**
   * Returns the name of the interface {@code ifindex} if it is one of {@code devices} and has a
   * subnet that contains the address. Otherwise returns null.
   */
  @Nullable String onLinkDevice(InetAddress address, int ifindex, Set<String> devices) {
    if (System.nanoTime() - subnetsReadNanos >= CACHE_NANOS) {
      subnetsReadNanos = System.nanoTime();
      subnets = readSubnets(devices);
    }
    for (Subnet subnet : subnets) {
      if (subnet.ifindex() == ifindex && subnet.contains(address)) {
        return subnet.device();
      }
    }
    return null;
  }

  /**
   * Returns the interfaces on which packets from a directly connected neighbor may arrive. These
   * are the interfaces whose subnet contains the neighbor, and the outgoing interface of the route
   * to it, if that route has no gateway.
   *
   * @return an empty set if the neighbor is not directly connected, for example if the session runs
   *     between loopback addresses; its packets may then arrive on any interface
   */
  Set<Integer> interfacesTowards(InetAddress neighbour) {
    Set<Integer> found = new HashSet<>();
    Optional<Route> route = netlink.routeTo(neighbour);
    route
        .filter(r -> r.gateway() == null && r.outInterface() != 0)
        .ifPresent(r -> found.add(r.outInterface()));
    for (InterfaceAddress address : addresses()) {
      if (new Subnet(address.ifindex(), "", address).contains(neighbour)) {
        found.add(address.ifindex());
      }
    }
    return found;
  }

  /** Returns the host's addresses. They are cached, because there may be thousands. */
  private List<InterfaceAddress> addresses() {
    if (System.nanoTime() - readNanos >= CACHE_NANOS) {
      addresses = netlink.addresses();
      readNanos = System.nanoTime();
    }
    return addresses;
  }

  /** Discards the cached subnets, because the set of devices may have changed. */
  void invalidateSubnets() {
    subnetsReadNanos = System.nanoTime() - CACHE_NANOS;
  }

  private List<Subnet> readSubnets(Set<String> devices) {
    List<Subnet> found = new ArrayList<>();
    for (String device : devices) {
      InterfaceInfo info = find(device);
      for (InterfaceAddress address : addresses()) {
        if (info != null && address.ifindex() == info.ifindex()) {
          found.add(new Subnet(info.ifindex(), device, address));
        }
      }
    }
    return found;
  }

  /**
   * Returns whether the kernel forwards packets that arrive on a device, which is how BFD echo
   * packets are returned.
   */
  static boolean forwards(InetAddress peer, @Nullable String device) {
    String family = Addresses.width(peer) == 32 ? "ipv4" : "ipv6";
    try {
      return Sysctl.read(Sysctl.of(family, device == null ? "all" : device, "forwarding"))
          .filter(value -> !value.equals("0"))
          .isPresent();
    } catch (SyscallException e) {
      return false;
    }
  }

  @Override
  public void close() {
    netlink.close();
  }
}
