package dev.sluice.vrrp.driver.kernel;

import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.RouteRequest;
import dev.sluice.linux.netlink.RtnetlinkBatch;
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpListener;
import dev.sluice.vrrp.driver.device.InterfaceTable;
import dev.sluice.vrrp.objects.KernelObject;
import dev.sluice.vrrp.objects.SubnetRoute;
import java.net.InetAddress;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Restores the host's own IPv6 subnet routes, which earlier versions of sluice could damage. The
 * kernel gave a subnet's route the finite lifetime of a virtual address in that subnet ({@link
 * SubnetRoute} explains how), so the route may be about to expire, or may already be gone.
 *
 * <p>{@code LinuxInstanceHost} runs the repair once, on the VRRP thread, when the first
 * configuration is applied.
 */
public final class SubnetRouteRepairer {
  private final RtnetlinkClient netlink;
  private final InterfaceTable interfaces;
  private final VrrpListener listener;

  public SubnetRouteRepairer(
      RtnetlinkClient netlink, InterfaceTable interfaces, VrrpListener listener) {
    this.netlink = netlink;
    this.interfaces = interfaces;
    this.listener = listener;
  }

  private record Subnet(int ifindex, InetAddress network, int length) {
    static Subnet of(int ifindex, InetAddress address, int length) {
      return new Subnet(ifindex, SubnetRoute.subnet(address, length), length);
    }
  }

  /**
   * Restores the route of each IPv6 subnet that contains both a configured virtual address and a
   * permanent address of the host. Must run before the virtual addresses are installed.
   */
  public void repair(Collection<KernelObject> configured) {
    Set<Subnet> vipSubnets = new HashSet<>();
    Set<InetAddress> vips = new HashSet<>();
    for (KernelObject object : configured) {
      if (object instanceof KernelObject.Address(String device, VirtualAddress vip)
          && SubnetRoute.replacesPrefixRoute(vip)) {
        vips.add(vip.address());
        interfaces
            .byName(device)
            .filter(Link::up)
            .ifPresent(
                link -> vipSubnets.add(Subnet.of(link.index(), vip.address(), vip.prefixLength())));
      }
    }
    if (vipSubnets.isEmpty()) {
      return;
    }
    Set<Subnet> expiringSubnets = new HashSet<>();
    Set<Subnet> hostSubnets = new HashSet<>();
    for (InterfaceAddress existing : interfaces.addresses()) {
      Subnet subnet = Subnet.of(existing.ifindex(), existing.address(), existing.prefixLength());
      if (existing.ipv4()
          || !vipSubnets.contains(subnet)
          || (existing.flags() & InterfaceAddress.NOPREFIXROUTE) != 0) {
        continue;
      }
      boolean permanent = existing.validSeconds() == InterfaceAddress.FOREVER;
      if (existing.protocol() == KernelRequestBuilder.ADDRESS_MARK
          || vips.contains(existing.address())) {
        // A virtual address with a finite lifetime has passed that lifetime on to the route.
        expiringSubnets.addAll(permanent ? List.of() : List.of(subnet));
      } else if (permanent) {
        hostSubnets.add(subnet);
      }
    }
    for (Subnet subnet : hostSubnets) {
      // Always restore the route, because it may be expiring even though the virtual address that
      // caused this is gone, and nothing reveals that case. Warn only if there is evidence of
      // damage.
      restore(subnet, expiringSubnets.contains(subnet) || !isOnLink(subnet));
    }
  }

  /**
   * Returns whether the kernel routes the subnet directly through its interface. The lookup uses
   * the subnet's last address, which is presumably unused.
   */
  private boolean isOnLink(Subnet subnet) {
    byte[] lastAddress = subnet.network().getAddress();
    for (int bit = subnet.length(); bit < 8 * lastAddress.length; bit++) {
      lastAddress[bit / 8] |= (byte) (0x80 >> bit % 8);
    }
    return netlink
        .routeTo(Addresses.of(lastAddress), subnet.ifindex())
        .filter(route -> route.gateway() == null && route.outInterface() == subnet.ifindex())
        .isPresent();
  }

  private void restore(Subnet subnet, boolean report) {
    RouteRequest route =
        KernelRequestBuilder.prefixRoute(
            subnet.network(), subnet.length(), subnet.ifindex(), interfaces);
    // If the route still exists, the kernel only removes its expiry time.
    List<RtnetlinkBatch.Outcome> outcomes =
        netlink.batch().add(route, RtnetlinkBatch.Insertion.PREPEND).send();
    if (report && outcomes.getFirst().ok()) {
      listener.on(
          new VrrpEvent.Warning(
              "",
              "the machine's route to "
                  + Addresses.text(subnet.network())
                  + "/"
                  + subnet.length()
                  + " on "
                  + interfaces.name(subnet.ifindex())
                  + " was about to expire or was missing, which an earlier version of sluice can cause; it was restored"));
    }
  }
}
