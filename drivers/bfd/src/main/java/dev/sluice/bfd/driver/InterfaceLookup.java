package dev.sluice.bfd.driver;

import dev.sluice.linux.Addresses;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.Sysctl;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.Route;
import dev.sluice.linux.netlink.RouteNetlink;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Looks up interfaces and their subnets when a session begins or an unknown peer calls. */
final class InterfaceLookup implements AutoCloseable {
  /** Answers are kept for so long, for packets could make us ask again and again. */
  private static final long KEPT_NANOS = 1_000_000_000L;

  private final RouteNetlink netlink = RouteNetlink.open();
  private List<InterfaceAddress> addresses = List.of();
  private long readNanos = System.nanoTime() - KEPT_NANOS;
  private List<Subnet> subnets = List.of();
  private long askedNanos = System.nanoTime() - KEPT_NANOS;

  /**
   * An interface.
   *
   * @param vrf the VRF device it belongs to; empty: none
   */
  record Place(int ifindex, String vrf) {}

  private record Subnet(int ifindex, String device, InterfaceAddress address) {
    boolean has(InetAddress other) {
      byte[] ours = address.address().getAddress();
      byte[] theirs = other.getAddress();
      if (ours.length != theirs.length) {
        return false;
      }
      for (int bit = 0; bit < address.prefixLength(); bit++) {
        if (((ours[bit / 8] ^ theirs[bit / 8]) & 0x80 >>> bit % 8) != 0) {
          return false;
        }
      }
      return true;
    }
  }

  /** The interface of this name; null: there is none. */
  @Nullable Place find(String device) {
    Link link = netlink.link(device).orElse(null);
    return link == null ? null : new Place(link.index(), vrf(link));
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

  /** The name of the interface if it is one of these and has a subnet with this address. */
  @Nullable String near(InetAddress address, int ifindex, Set<String> devices) {
    if (System.nanoTime() - askedNanos >= KEPT_NANOS) {
      askedNanos = System.nanoTime();
      subnets = ask(devices);
    }
    for (Subnet subnet : subnets) {
      if (subnet.ifindex() == ifindex && subnet.has(address)) {
        return subnet.device();
      }
    }
    return null;
  }

  /**
   * The interfaces by which a neighbour on a link of ours may speak: those with a subnet that has
   * it, and the one that leads to it.
   *
   * @return empty: it is on none, as between addresses of {@code lo}, and may come by any
   */
  Set<Integer> towards(InetAddress neighbour) {
    Set<Integer> found = new HashSet<>();
    Optional<Route> route = netlink.routeTo(neighbour);
    route
        .filter(r -> r.gateway() == null && r.outInterface() != 0)
        .ifPresent(r -> found.add(r.outInterface()));
    for (InterfaceAddress address : addresses()) {
      if (new Subnet(address.ifindex(), "", address).has(neighbour)) {
        found.add(address.ifindex());
      }
    }
    return found;
  }

  /** The addresses of this machine, which may have thousands; read once for several questions. */
  private List<InterfaceAddress> addresses() {
    if (System.nanoTime() - readNanos >= KEPT_NANOS) {
      addresses = netlink.addresses();
      readNanos = System.nanoTime();
    }
    return addresses;
  }

  /** The next question may be about other devices. */
  void forget() {
    askedNanos = System.nanoTime() - KEPT_NANOS;
  }

  private List<Subnet> ask(Set<String> devices) {
    List<Subnet> found = new ArrayList<>();
    for (String device : devices) {
      Place place = find(device);
      for (InterfaceAddress address : addresses()) {
        if (place != null && address.ifindex() == place.ifindex()) {
          found.add(new Subnet(place.ifindex(), device, address));
        }
      }
    }
    return found;
  }

  /** Whether the kernel forwards what comes by a device: so echo packets are returned. */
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
