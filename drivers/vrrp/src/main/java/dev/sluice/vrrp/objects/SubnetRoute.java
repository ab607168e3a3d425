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
 * Builds the route to the subnet of an IPv6 virtual address, which sluice adds itself instead of
 * leaving it to the kernel.
 *
 * <p>The kernel keeps one prefix route for all addresses of a subnet on an interface. If one of
 * these addresses gets a finite lifetime, as a leased virtual address does, the route gets that
 * lifetime too (modify_prefix_route in net/ipv6/addrconf.c). When it expires, the host loses the
 * route to its own subnet.
 *
 * <p>Virtual addresses are therefore added with IFA_F_NOPREFIXROUTE, and get a separate route with
 * a metric that other routes are unlikely to use. The route goes into the same table as the
 * kernel's would: that of the device's VRF, or the main table.
 */
public final class SubnetRoute {
  /**
   * The route's metric. It ranks after the kernel's prefix route for the host's own address (256),
   * and before a route without a metric (1024), just as the kernel's route for the virtual address
   * would.
   */
  static final long METRIC = 512;

  /**
   * The route's protocol field (RTPROT_…). sluice uses VRRP's IP protocol number, as it does to
   * mark its addresses.
   */
  private static final int PROTOCOL = 112;

  private SubnetRoute() {}

  /**
   * Returns whether sluice must suppress the kernel's prefix route for this address, because other
   * addresses might share that route.
   */
  public static boolean replacesPrefixRoute(VirtualAddress address) {
    return address.address() instanceof Inet6Address
        && address.prefixLength() < 128
        && address.peer().address() == null;
  }

  /**
   * Returns the subnet route for an address. Returns empty if the address needs none, or if {@code
   * no_prefix_route} forbids it.
   */
  static Optional<KernelObject> of(KernelObject.Address object) {
    VirtualAddress address = object.config();
    if (!replacesPrefixRoute(address)
        || address.flags().noPrefixRoute()
        || object.device().isEmpty()) {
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

  /** Returns the network address of the subnet, that is, the address with its host bits cleared. */
  public static InetAddress subnet(InetAddress address, int length) {
    byte[] bytes = address.getAddress();
    for (int bit = length; bit < 8 * bytes.length; bit++) {
      bytes[bit / 8] &= (byte) ~(0x80 >> bit % 8);
    }
    return Addresses.of(bytes);
  }

  /**
   * Returns whether the key is that of a route or rule from the configuration, as opposed to an
   * address or a subnet route. Only subnet routes have the placeholder {@link
   * KernelObject#TABLE_OF_DEVICE} as their table.
   */
  public static boolean isConfiguredRouteOrRule(KernelObject.Key key) {
    return switch (key) {
      case KernelObject.Key.OfAddress _ -> false;
      case KernelObject.Key.OfRoute(var identity, var _) ->
          identity.table() != KernelObject.TABLE_OF_DEVICE;
      case KernelObject.Key.OfRule _ -> true;
    };
  }
}
