package dev.sluice.vrrp.driver;

import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.LinkNetlink;
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.linux.netlink.RtnetlinkEvent;
import dev.sluice.vrrp.driver.device.InterfaceTable;
import dev.sluice.vrrp.driver.device.VmacSysctls;
import java.net.InetAddress;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Creates, sets up and deletes virtual MAC devices in the kernel, and keeps the interface table
 * current. {@link VmacManager} decides when. Every method may throw {@link SyscallException}. Used
 * only on the VRRP thread.
 */
final class VmacLinks implements AutoCloseable {
  private final InterfaceTable interfaces;
  private final VmacSysctls sysctls;

  /**
   * The interface alias that marks this daemon's devices. It distinguishes the devices of a killed
   * daemon from keepalived's devices, which are otherwise identical.
   */
  private final String alias;

  /** Both netlink sockets are null until they are first needed. */
  private @Nullable LinkNetlink linkNetlink;

  private @Nullable RtnetlinkClient routeNetlink;

  VmacLinks(InterfaceTable interfaces, VmacSysctls sysctls, String alias) {
    this.interfaces = interfaces;
    this.sysctls = sysctls;
    this.alias = alias;
  }

  /** Returns the devices that this daemon or a killed one has created. */
  List<Link> marked() {
    return routeNetlink().linksWithAlias(alias);
  }

  void delete(int ifindex) {
    boolean _ = linkNetlink().delete(ifindex);
  }

  /**
   * Queries the kernel for the device's current state, and drops a stale entry from the interface
   * table. The table may lag, because the notification that a device is down precedes the
   * notification that it is deleted.
   */
  @Nullable Link query(VmacDevice device, @Nullable Link cached) {
    Link actual = routeNetlink().link(device.name()).orElse(null);
    if (cached != null && (actual == null || actual.index() != cached.index())) {
      boolean _ = interfaces.update(new RtnetlinkEvent.LinkRemoved(cached));
    }
    return actual;
  }

  /** Creates a device, or adopts a matching one, and sets it up. */
  Link createOrAdopt(VmacDevice device, boolean ipv6, @Nullable Link existing, Link parent) {
    // A device that is down may be left from an attempt that failed before it set the alias.
    if (existing != null && device.matches(existing, parent)) {
      try {
        if (!existing.up()) {
          linkNetlink().setAlias(existing.index(), alias);
        }
        prepare(device, ipv6, existing, parent);
        return existing;
      } catch (SyscallException e) {
        if (!e.is(Errno.ENODEV)) {
          throw e;
        }
        // The device was deleted after the query.
        boolean _ = interfaces.update(new RtnetlinkEvent.LinkRemoved(existing));
      }
    }
    Link link = create(device, parent);
    linkNetlink().setAlias(link.index(), alias);
    prepare(device, ipv6, link, parent);
    return link;
  }

  private Link create(VmacDevice device, Link parent) {
    int group = parseGroup(device.group());
    if (device.mac() != null) {
      return linkNetlink()
          .createMacvlan(
              device.name(), parent.index(), device.mac(), LinkNetlink.MacvlanMode.PRIVATE, group);
    }
    String mode = Objects.requireNonNullElse(device.config().ipvlanMode(), "bridge");
    return linkNetlink()
        .createIpvlan(
            device.name(),
            parent.index(),
            switch (mode) {
              case "private" -> LinkNetlink.IpvlanMode.PRIVATE;
              case "vepa" -> LinkNetlink.IpvlanMode.VEPA;
              default -> LinkNetlink.IpvlanMode.BRIDGE;
            },
            group);
  }

  /**
   * Parses the number of an interface group. Anything else, such as a name that iproute2 does not
   * know, selects the default group 0.
   */
  private static int parseGroup(@Nullable String configured) {
    try {
      return configured == null ? 0 : Integer.parseInt(configured);
    } catch (NumberFormatException e) {
      return 0;
    }
  }

  /**
   * Applies the VRF, the sysctls and an ipvlan's own address to a device, and sets the device up.
   */
  private void prepare(VmacDevice device, boolean ipv6, Link link, Link parent) {
    linkNetlink().disableAddressGeneration(link.index());
    // A macvlan does not inherit the VRF of its parent interface.
    interfaces
        .byIndex(parent.masterIndex())
        .filter(master -> master.vrfTable() != 0 && link.masterIndex() == 0)
        .ifPresent(vrf -> linkNetlink().setMaster(link.index(), vrf.index()));
    sysctls.disableRpFilter(link.name());
    if (device.mac() != null) {
      sysctls.configureDevice(link.name(), ipv6);
      sysctls.configureParent(parent.name());
    }
    String ipvlanAddress = device.config().ipvlanAddress();
    interfaces
        .byIndex(device.effectiveParentIndex(parent))
        .filter(lower -> lower.index() != parent.index())
        .ifPresent(lower -> sysctls.configureParent(lower.name()));
    if (device.mac() == null && ipvlanAddress != null) {
      int slash = ipvlanAddress.indexOf('/');
      InetAddress address =
          InetAddress.ofLiteral(slash < 0 ? ipvlanAddress : ipvlanAddress.substring(0, slash));
      int length =
          slash < 0
              ? 8 * address.getAddress().length
              : Integer.parseInt(ipvlanAddress.substring(slash + 1));
      boolean _ =
          routeNetlink().addAddress(InterfaceAddress.virtual(link.index(), address, length));
    }
    routeNetlink().setUp(link.index(), true);
    Link up = routeNetlink().link(link.index()).orElse(link);
    boolean _ = interfaces.update(new RtnetlinkEvent.LinkChanged(up));
  }

  private LinkNetlink linkNetlink() {
    LinkNetlink netlink = linkNetlink;
    if (netlink == null) {
      netlink = LinkNetlink.open();
      linkNetlink = netlink;
    }
    return netlink;
  }

  private RtnetlinkClient routeNetlink() {
    RtnetlinkClient netlink = routeNetlink;
    if (netlink == null) {
      netlink = RtnetlinkClient.open();
      routeNetlink = netlink;
    }
    return netlink;
  }

  @Override
  public void close() {
    if (linkNetlink != null) {
      linkNetlink.close();
    }
    if (routeNetlink != null) {
      routeNetlink.close();
    }
  }
}
