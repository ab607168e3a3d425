package dev.sluice.vrrp.driver.kernel;

import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpListener;
import dev.sluice.vrrp.driver.kernel.ManagedObjectTable.ManagedObject;
import dev.sluice.vrrp.objects.KernelObject;

/**
 * Reports failures and removals of addresses, routes and rules to the {@link VrrpListener}.
 * Addresses have event types of their own, while routes and rules share generic ones. {@link
 * KernelObjectManager} uses this class on the VRRP thread.
 */
final class KernelObjectEventReporter {
  private final VrrpListener listener;

  KernelObjectEventReporter(VrrpListener listener) {
    this.listener = listener;
  }

  /**
   * Stores and reports why an object could not be installed. A repeat of the same message is not
   * reported.
   */
  void reportFailure(ManagedObject managed, KernelObject object, String message) {
    if (!managed.failure.equals(message)) {
      managed.failure = message;
      reportFailure(managed.owner, object, message);
    }
  }

  /**
   * Reports that a request for an object has failed. The owner is the name of the object's VRRP
   * instance, or empty for a static object.
   */
  void reportFailure(String owner, KernelObject object, String message) {
    listener.on(
        object instanceof KernelObject.Address(String device, VirtualAddress vip)
            ? new VrrpEvent.AddressFailed(owner, vip.address(), device, message)
            : new VrrpEvent.ObjectFailed(owner, object.description(), message));
  }

  /** Reports that an object has been removed from the kernel. */
  void reportRemoved(String owner, KernelObject object, String cause) {
    listener.on(
        object instanceof KernelObject.Address(String device, VirtualAddress vip)
            ? new VrrpEvent.AddressRemoved(owner, vip.address(), device, cause)
            : new VrrpEvent.ObjectChanged(owner, object.description(), false, cause));
  }
}
