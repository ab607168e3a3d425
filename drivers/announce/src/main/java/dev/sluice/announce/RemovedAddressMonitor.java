package dev.sluice.announce;

import dev.sluice.linux.Addresses;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.RtnetlinkEvent;
import dev.sluice.linux.netlink.RtnetlinkMonitor;
import java.net.InetAddress;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Works around a bug in FRR by detecting when an announced VIP is removed from another device, for
 * example when VRRP releases it. If one address has two connected routes, the zebra daemon of FRR
 * 8.4 deletes the newer route, whichever device lost the address. {@link LeasedAddresses} then
 * deletes the announced address and adds it again, which restores its route.
 *
 * <p>The monitor subscribes to netlink events, because polling once a second would miss an address
 * that is back by then. Not thread-safe; {@link RouteAnnouncer} uses it under its lock.
 */
final class RemovedAddressMonitor implements AutoCloseable {
  private @Nullable RtnetlinkMonitor monitor;

  /** The kernel reports a removal only once, so it is kept here until the route is restored. */
  private final Set<InetAddress> lost = new HashSet<>();

  /**
   * Returns the announced addresses that other devices have lost since the last call of {@link
   * #onRestored}. The first call subscribes.
   *
   * @param classDevices the indexes of the devices of the classes
   */
  Set<InetAddress> poll(Set<InetAddress> announced, Collection<Integer> classDevices) {
    if (monitor == null) {
      monitor = RtnetlinkMonitor.open(Set.of(RtnetlinkMonitor.Topic.ADDRESSES));
    }
    boolean empty = false;
    while (!empty) {
      empty =
          monitor.drain(event -> {
            if (event instanceof RtnetlinkEvent.Overrun) {
              lost.addAll(announced);
            } else if (event instanceof RtnetlinkEvent.AddressRemoved(InterfaceAddress a)
                && a.prefixLength() == Addresses.width(a.address())
                && !classDevices.contains(a.ifindex())
                && announced.contains(a.address())) {
              lost.add(a.address());
            }
          });
    }
    return Set.copyOf(lost);
  }

  /** Records that the addresses from the last {@link #poll} have been added again. */
  void onRestored() {
    lost.clear();
  }

  /** Ends the subscription, until the next {@link #poll}. */
  @Override
  public void close() {
    if (monitor != null) {
      monitor.close();
      monitor = null;
    }
  }
}
