package dev.sluice.vrrp.driver.kernel;

import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.Route;
import dev.sluice.linux.netlink.RouteBatch;
import dev.sluice.linux.netlink.RouteNetlink;
import dev.sluice.linux.netlink.RouteRequest;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpListener;
import dev.sluice.vrrp.driver.device.Interfaces;
import dev.sluice.vrrp.objects.KernelObject;
import dev.sluice.vrrp.objects.SubnetRoute;
import java.net.InetAddress;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Mends what earlier versions did to the machine's own IPv6 subnets: the route got the lifetime of
 * a virtual address ({@link SubnetRoute} says how), so it runs out, or is gone already.
 */
public final class MachineSubnets {
  /** RTPROT_KERNEL, and IP6_RT_PRIO_ADDRCONF: as the kernel makes it. */
  private static final int KERNEL = 2;

  private static final int METRIC = 256;

  private final RouteNetlink netlink;
  private final Interfaces interfaces;
  private final VrrpListener listener;

  public MachineSubnets(RouteNetlink netlink, Interfaces interfaces, VrrpListener listener) {
    this.netlink = netlink;
    this.interfaces = interfaces;
    this.listener = listener;
  }

  private record Subnet(int ifindex, InetAddress first, int length) {
    static Subnet of(int ifindex, InetAddress address, int length) {
      return new Subnet(ifindex, SubnetRoute.subnet(address, length), length);
    }
  }

  /** Looks at the subnets of these virtual addresses, before they are set. */
  public void mend(Collection<KernelObject> configured) {
    Set<Subnet> ours = new HashSet<>();
    Set<InetAddress> virtual = new HashSet<>();
    for (KernelObject object : configured) {
      if (object instanceof KernelObject.Address(String device, VirtualAddress va)
          && SubnetRoute.replaces(va)) {
        virtual.add(va.address());
        interfaces
            .byName(device)
            .filter(Link::up)
            .ifPresent(link -> ours.add(Subnet.of(link.index(), va.address(), va.prefixLength())));
      }
    }
    if (ours.isEmpty()) {
      return;
    }
    Set<Subnet> running = new HashSet<>();
    Set<Subnet> own = new HashSet<>();
    for (InterfaceAddress is : interfaces.addresses()) {
      Subnet subnet = Subnet.of(is.ifindex(), is.address(), is.prefixLength());
      if (is.ipv4()
          || !ours.contains(subnet)
          || (is.flags() & InterfaceAddress.NOPREFIXROUTE) != 0) {
        continue;
      }
      boolean lasting = is.validSeconds() == InterfaceAddress.FOREVER;
      if (is.protocol() == KernelRequestBuilder.MARK || virtual.contains(is.address())) {
        running.addAll(lasting ? List.of() : List.of(subnet));
      } else if (lasting) {
        own.add(subnet);
      }
    }
    for (Subnet subnet : own) {
      // A route may run out whose virtual address is gone already: nothing tells of that one.
      restore(subnet, running.contains(subnet) || !reached(subnet));
    }
  }

  /** Whether the kernel sends there directly: asked for an address that nobody has. */
  private boolean reached(Subnet subnet) {
    byte[] last = subnet.first().getAddress();
    for (int bit = subnet.length(); bit < 8 * last.length; bit++) {
      last[bit / 8] |= (byte) (0x80 >> bit % 8);
    }
    return netlink
        .routeTo(Addresses.of(last), subnet.ifindex())
        .filter(route -> route.gateway() == null && route.outInterface() == subnet.ifindex())
        .isPresent();
  }

  private void restore(Subnet subnet, boolean tell) {
    RouteRequest route =
        RouteRequest.to(subnet.first(), subnet.length())
            .type(Route.UNICAST)
            .table(interfaces.table(subnet.ifindex()))
            .protocol(KERNEL)
            .metric(METRIC)
            .hop(RouteRequest.Hop.of(null, subnet.ifindex()))
            .build();
    // Where it is there still, the kernel only takes its end away.
    List<RouteBatch.Outcome> outcomes =
        netlink.batch().add(route, RouteBatch.Insertion.PREPEND).send();
    if (tell && outcomes.getFirst().ok()) {
      listener.on(
          new VrrpEvent.Warning(
              "",
              "the machine's route to "
                  + Addresses.text(subnet.first())
                  + "/"
                  + subnet.length()
                  + " on "
                  + interfaces.name(subnet.ifindex())
                  + " was about to expire or was missing, which an earlier version of sluice can cause; it was restored"));
    }
  }
}
