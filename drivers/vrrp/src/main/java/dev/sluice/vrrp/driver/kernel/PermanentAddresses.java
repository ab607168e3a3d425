package dev.sluice.vrrp.driver.kernel;

import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpListener;
import dev.sluice.vrrp.objects.KernelObject;

/**
 * Virtual addresses that are the machine's own: without them it could not be reached, nor speak
 * VRRP. They are neither changed nor removed.
 */
final class PermanentAddresses {
  private final HeldObjects holdings;
  private final VrrpListener listener;
  private final ObjectKeeper.Owners owners;

  PermanentAddresses(HeldObjects holdings, VrrpListener listener, ObjectKeeper.Owners owners) {
    this.holdings = holdings;
    this.listener = listener;
    this.owners = owners;
  }

  /**
   * Whether an address that is there is the machine's own. An address that a killed predecessor of
   * ours left has our mark, and any router that was MASTER had another address to speak from.
   */
  boolean include(InterfaceAddress is) {
    return is.protocol() != KernelRequestBuilder.MARK && owners.speaksFrom(is.address());
  }

  /** Counts an address as held. Not even a lifetime is set: the kernel would put our mark on it. */
  void hold(HeldObjects.Holding holding, KernelObject.Address address, InterfaceAddress is) {
    boolean known = holding.own;
    holding.object = address;
    holding.held = true;
    holding.own = true;
    holding.adopted = false;
    holding.stolen = false;
    holding.ifindex = is.ifindex();
    holding.leaseSeconds = 0;
    holding.failure = "";
    holdings.settled(address.key(), address.config(), is.ifindex());
    if (!known) {
      listener.on(
          new VrrpEvent.Warning(
              holding.owner,
              address.words()
                  + " is the machine's own address, and stays here in every state; to let it fail"
                  + " over, give the interface another source address"));
    }
  }
}
