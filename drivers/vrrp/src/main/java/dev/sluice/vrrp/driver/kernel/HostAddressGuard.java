package dev.sluice.vrrp.driver.kernel;

import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpListener;
import dev.sluice.vrrp.objects.KernelObject;

/**
 * Protects the host's own addresses when they are also configured as virtual addresses. Removing
 * such an address at a failover would make the host unreachable, and leave VRRP without a source
 * address. The address is therefore recorded as installed, but is never changed or removed.
 *
 * <p>{@link KernelObjectManager} and {@link LeftoverKernelObjects} consult this class on the VRRP
 * thread.
 */
final class HostAddressGuard {
  private final ManagedObjectTable managedObjects;
  private final VrrpListener listener;
  private final KernelObjectManager.OwnerCallbacks owners;

  HostAddressGuard(
      ManagedObjectTable managedObjects,
      VrrpListener listener,
      KernelObjectManager.OwnerCallbacks owners) {
    this.managedObjects = managedObjects;
    this.listener = listener;
    this.owners = owners;
  }

  /**
   * Returns whether an existing address is the host's own: adverts are sent from it, and it lacks
   * sluice's mark, the protocol number (IFA_PROTO) with which sluice adds addresses.
   *
   * <p>The two tests rule out leftover virtual addresses. One that a killed sluice daemon left has
   * the mark. One that another VRRP daemon left is not the source of adverts, because that daemon
   * needed another address on the interface to send from, which sluice then prefers too.
   */
  boolean isHostAddress(InterfaceAddress existing) {
    return existing.protocol() != KernelRequestBuilder.ADDRESS_MARK
        && owners.isAdvertSource(existing.address());
  }

  /**
   * Records a host address as installed without sending any request, and warns the operator once.
   * Even setting a lifetime is avoided, because the request would put sluice's mark on the address.
   */
  void markHostOwned(
      ManagedObjectTable.ManagedObject managed,
      KernelObject.Address address,
      InterfaceAddress existing) {
    boolean alreadyReported = managed.hostOwned;
    managed.object = address;
    managed.installed = true;
    managed.hostOwned = true;
    managed.adopted = false;
    managed.removedExternally = false;
    managed.ifindex = existing.ifindex();
    managed.leaseSeconds = 0;
    managed.failure = "";
    managedObjects.indexAddress(address.key(), address.config(), existing.ifindex());
    if (!alreadyReported) {
      listener.on(
          new VrrpEvent.Warning(
              managed.owner,
              address.description()
                  + " is the machine's own address, and stays here in every state; to let it fail"
                  + " over, give the interface another source address"));
    }
  }
}
