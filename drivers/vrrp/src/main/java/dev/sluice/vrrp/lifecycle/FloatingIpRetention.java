package dev.sluice.vrrp.lifecycle;

import java.net.InetAddress;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Removes the addresses, routes and rules of an instance that leaves MASTER, except for floating
 * IPs whose traffic may still arrive here. A floating IP is a cloud provider's address, which is
 * moved between hosts through the provider's API.
 *
 * <p>The provider needs time for that move, and delivers the traffic to the former master until
 * then. The daemon lists such addresses in {@code VrrpTakeoverHolds.keptAddresses}, and this class
 * releases each address when it disappears from that list. {@link VrrpEventDispatcher} owns this
 * class, which runs on the VRRP thread.
 */
final class FloatingIpRetention<I extends ManagedInstance> {
  private final KernelObjectInstaller<I> objects;
  private Set<InetAddress> addressesToKeep = Set.of();

  FloatingIpRetention(KernelObjectInstaller<I> objects) {
    this.objects = objects;
  }

  void setAddressesToKeep(Set<InetAddress> addresses) {
    addressesToKeep = addresses;
  }

  /** Releases the objects of an instance that leaves MASTER, except for the addresses to keep. */
  void onLeaveMaster(I instance) {
    releaseAllExcept(
        instance,
        addressesToKeep.isEmpty() ? List.of() : addressesToKeepOf(instance).toList(),
        "no longer MASTER");
  }

  /**
   * Releases the kept addresses that are no longer among the addresses to keep, or no longer in the
   * instance's configuration. Never adds an address.
   */
  void update(I instance) {
    if (instance.keepsAddresses()) {
      releaseAllExcept(
          instance,
          addressesToKeepOf(instance).filter(instance.keptAddresses::contains).toList(),
          "no longer waiting for the provider");
    }
  }

  private Stream<InetAddress> addressesToKeepOf(I instance) {
    return Stream.concat(
            instance.facts().addresses().stream(), instance.facts().excluded().stream())
        .filter(addressesToKeep::contains);
  }

  private void releaseAllExcept(I instance, List<InetAddress> addresses, String cause) {
    instance.keptAddresses = addresses;
    if (addresses.isEmpty()) {
      objects.release(instance, cause);
    } else {
      objects.keepOnly(instance, addresses, cause);
    }
  }
}
