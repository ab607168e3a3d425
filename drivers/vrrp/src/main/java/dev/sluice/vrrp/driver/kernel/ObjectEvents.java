package dev.sluice.vrrp.driver.kernel;

import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpListener;
import dev.sluice.vrrp.driver.kernel.HeldObjects.Holding;
import dev.sluice.vrrp.objects.KernelObject;

/** Reports what happens to addresses, routes and rules. */
final class ObjectEvents {
  private final VrrpListener listener;

  ObjectEvents(VrrpListener listener) {
    this.listener = listener;
  }

  /** Reports why an object is not there, once for each reason. */
  void failed(Holding holding, KernelObject object, String text) {
    if (!holding.failure.equals(text)) {
      holding.failure = text;
      failed(holding.owner, object, text);
    }
  }

  /** Reports that the kernel refused a request. */
  void failed(String owner, KernelObject object, String text) {
    listener.on(
        object instanceof KernelObject.Address(String device, VirtualAddress va)
            ? new VrrpEvent.AddressFailed(owner, va.address(), device, text)
            : new VrrpEvent.ObjectFailed(owner, object.words(), text));
  }

  /** Reports that an object is gone. */
  void gone(String owner, KernelObject object, String cause) {
    listener.on(
        object instanceof KernelObject.Address(String device, VirtualAddress va)
            ? new VrrpEvent.AddressRemoved(owner, va.address(), device, cause)
            : new VrrpEvent.ObjectChanged(owner, object.words(), false, cause));
  }
}
