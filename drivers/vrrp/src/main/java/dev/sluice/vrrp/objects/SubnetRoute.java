package dev.sluice.vrrp.objects;

import dev.sluice.config.model.address.Prefix;
import dev.sluice.config.model.address.RouteSpec;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.linux.Addresses;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The route to the subnet of an IPv6 virtual address, which we add ourselves.
 *
 * <p>The kernel has one route for all addresses of a subnet on an interface. If one of them gets a
 * lifetime, so does that route (modify_prefix_route in net/ipv6/addrconf.c), and the machine loses
 * the way to its own subnet. So our addresses get none from the kernel (IFA_F_NOPREFIXROUTE), and
 * ours has a metric that hardly any other has. It is where the kernel's would be: in the table of
 * the device's VRF, or in main.
 */
public final class SubnetRoute {
  /**
   * Behind the kernel's 256, which is the machine's own; before the 1024 of a route without a
   * metric, as the kernel's for the virtual address would be.
   */
  static final long METRIC = 512;

  /** RTPROT_…: the number of VRRP's IP protocol, as on our addresses. */
  private static final int PROTOCOL = 112;

  private SubnetRoute() {}

  /** Whether the kernel would make a route that others use, too. */
  public static boolean replaces(VirtualAddress address) {
    return address.address() instanceof Inet6Address
        && address.prefixLength() < 128
        && address.peer().address() == null;
  }

  /** The route for an address; empty: it needs none, or {@code no_prefix_route} forbids it. */
  static Optional<KernelObject> of(KernelObject.Address object) {
    VirtualAddress address = object.config();
    if (!replaces(address) || address.flags().noPrefixRoute() || object.device().isEmpty()) {
      return Optional.empty();
    }
    Prefix subnet =
        new Prefix(subnet(address.address(), address.prefixLength()), address.prefixLength());
    return Optional.of(
        new KernelObject.Route(
            new RouteSpec(
                "unicast",
                new RouteSpec.Identity(6, KernelObject.TABLE_OF_DEVICE, subnet, null, 0, METRIC),
                List.of(
                    new RouteSpec.NextHop(
                        /* gateway= */ null,
                        object.device(),
                        1,
                        /* onLink= */ false,
                        /* realms= */ null,
                        "")),
                /* source= */ null,
                PROTOCOL,
                0,
                Map.of(),
                "append",
                /* tracked= */ true,
                /* trackGroup= */ null)));
  }

  /** The first address of a subnet. */
  public static InetAddress subnet(InetAddress address, int length) {
    byte[] bytes = address.getAddress();
    for (int bit = length; bit < 8 * bytes.length; bit++) {
      bytes[bit / 8] &= (byte) ~(0x80 >> bit % 8);
    }
    return Addresses.of(bytes);
  }

  /** Whether it is a route or rule of another kind, which has to come and go with its addresses. */
  public static boolean isOther(KernelObject.Key key) {
    return switch (key) {
      case KernelObject.Key.OfAddress _ -> false;
      case KernelObject.Key.OfRoute(var identity, var _) ->
          identity.table() != KernelObject.TABLE_OF_DEVICE;
      case KernelObject.Key.OfRule _ -> true;
    };
  }
}
