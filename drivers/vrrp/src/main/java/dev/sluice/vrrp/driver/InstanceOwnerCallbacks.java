package dev.sluice.vrrp.driver;

import dev.sluice.linux.loop.EventLoop;
import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.driver.kernel.KernelObjectManager;
import dev.sluice.vrrp.lifecycle.VrrpLifecycle;
import dev.sluice.vrrp.objects.KernelObject;
import java.net.InetAddress;
import java.util.Map;

/**
 * Connects {@link KernelObjectManager}, which manages addresses, routes and rules in the kernel, to
 * the VRRP instances that own those objects. It supplies each instance's source address and lease,
 * which is the finite lifetime that makes the kernel remove the addresses of a dead daemon. It also
 * queues gratuitous ARP for addresses that are added outside a takeover, and counts repairs.
 *
 * <p>{@link VrrpEventLoop} creates this object, which is used only on the VRRP thread.
 */
final class InstanceOwnerCallbacks implements KernelObjectManager.OwnerCallbacks {
  private final VrrpLifecycle<RunningInstance> lifecycle;
  private final Map<String, RunningInstance> instances;
  private final GarpSender garpSender;
  private final EventLoop loop;
  LeftoverAddressPolicy policy = new LeftoverAddressPolicy(_ -> true, false);

  InstanceOwnerCallbacks(
      VrrpLifecycle<RunningInstance> lifecycle, GarpSender garpSender, EventLoop loop) {
    this.lifecycle = lifecycle;
    this.instances = lifecycle.instances();
    this.garpSender = garpSender;
    this.loop = loop;
  }

  /**
   * Returns whether an owner may still need its kernel objects. That is true for the daemon itself,
   * which owns the static objects, and for a MASTER. It is also true for a former master that keeps
   * addresses until a cloud provider has moved them, and for an instance that keeps a killed
   * daemon's objects until the election is decided.
   */
  boolean isOrMayResumeAsMaster(String owner, KernelObjectManager kernelObjects) {
    return owner.equals(KernelObjectManager.DAEMON_OWNER)
        || (instances.containsKey(owner)
            && (lifecycle.router().state(owner).kind() == VrrpState.MASTER
                || instances.get(owner).keepsAddresses()
                || kernelObjects.hasAdopted(owner)));
  }

  @Override
  public long leaseSeconds(String instance) {
    RunningInstance running = instances.get(instance);
    if (running == null) {
      return 0;
    }
    return policy.alwaysLeased()
        ? running.config().held().vipLeaseSeconds()
        : running.leaseSeconds();
  }

  @Override
  public boolean isAdvertSource(InetAddress address) {
    return instances.values().stream().anyMatch(running -> address.equals(running.sourceAddress()));
  }

  @Override
  public void onAddedOutsideTakeover(
      String instance, KernelObject.Address address, int ifindex, boolean repaired) {
    RunningInstance running = instances.get(instance);
    // Send no GARP for a former master, or for a repair by a master that is recovering from a
    // stall. In both cases, GARP could draw clients away from the current master.
    if (running != null
        && !running.keepsAddresses()
        && !(repaired && lifecycle.isRecoveringFromStall(running))) {
      garpSender.enqueue(
          running,
          ifindex,
          address.config().address(),
          repaired ? 1 : running.config().held().garp().repeat(),
          loop.nowNanos());
    }
  }

  @Override
  public void onRestored(String instance) {
    RunningInstance running = instances.get(instance);
    if (running != null) {
      running.count(VrrpCounter.RESTORED);
    }
  }
}
