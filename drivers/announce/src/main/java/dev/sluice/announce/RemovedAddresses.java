package dev.sluice.announce;

import dev.sluice.linux.Addresses;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.RouteEvent;
import dev.sluice.linux.netlink.RouteMonitor;
import java.net.InetAddress;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds announced addresses that another device has lost, as when VRRP releases them. Of two
 * connected routes to one address, the zebra of FRR 8.4 deletes the newer one, whichever device
 * lost the address. Deleting the announced address and adding it again restores its route.
 *
 * <p>It subscribes to the kernel's events, because a comparison each second would miss an address
 * that is back by then. Not thread-safe.
 */
final class RemovedAddresses implements AutoCloseable {
  private @Nullable RouteMonitor monitor;

  /**
   * Returns the announced addresses that other devices have lost since the last call. The first
   * call subscribes.
   *
   * @param ownDevices the indexes of the devices of the classes
   */
  Set<InetAddress> poll(Set<InetAddress> announced, Collection<Integer> ownDevices) {
    if (monitor == null) {
      monitor = RouteMonitor.open(Set.of(RouteMonitor.Topic.ADDRESSES));
    }
    Set<InetAddress> lost = new HashSet<>();
    boolean empty = false;
    while (!empty) {
      empty =
          monitor.drain(event -> {
            if (event instanceof RouteEvent.Overrun) {
              lost.addAll(announced);
            } else if (event instanceof RouteEvent.AddressRemoved(InterfaceAddress a)
                && a.prefixLength() == Addresses.width(a.address())
                && !ownDevices.contains(a.ifindex())
                && announced.contains(a.address())) {
              lost.add(a.address());
            }
          });
    }
    return lost;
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
