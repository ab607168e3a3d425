package dev.sluice.vrrp.driver;

import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.driver.kernel.ObjectKeeper;
import dev.sluice.vrrp.machine.Phase;
import dev.sluice.vrrp.machine.VrrpRouter;
import dev.sluice.vrrp.objects.KernelObject;
import java.net.InetAddress;
import java.util.Map;

/** Answers the keeper of addresses, routes and rules about the instances that own them. */
final class InstanceOwners implements ObjectKeeper.Owners {
  private final Map<String, RunningInstance> instances;
  private final VrrpRouter router;
  private final Announcer announcer;
  private final EventLoop loop;

  InstanceOwners(
      Map<String, RunningInstance> instances,
      VrrpRouter router,
      Announcer announcer,
      EventLoop loop) {
    this.instances = instances;
    this.router = router;
    this.announcer = announcer;
    this.loop = loop;
  }

  /** Whether an owner is the daemon, a MASTER, or an instance that waits with adopted objects. */
  boolean mayServe(String owner, ObjectKeeper keeper) {
    return owner.equals(ObjectKeeper.DAEMON)
        || (instances.containsKey(owner)
            && (router.state(owner).kind() == VrrpState.MASTER || keeper.adopted(owner)));
  }

  private static int lease(VrrpInstance config) {
    return config.held().vipLeaseSeconds();
  }

  @Override
  public long leaseSeconds(String instance) {
    RunningInstance running = instances.get(instance);
    return running == null || !running.heard ? 0 : lease(running.config);
  }

  @Override
  public boolean electionWaits(String instance) {
    RunningInstance running = instances.get(instance);
    if (running == null) {
      return false;
    }
    // Members of a group wait for each other.
    return instances.values().stream()
        .filter(one -> one == running || (running.group != null && running.group.equals(one.group)))
        .map(one -> router.state(one.name()))
        .anyMatch(state -> state.kind() == VrrpState.INIT || state.awaitsPlane());
  }

  @Override
  public boolean speaksFrom(InetAddress address) {
    return instances.values().stream().anyMatch(running -> address.equals(running.local));
  }

  @Override
  public long electionNanos(String instance) {
    RunningInstance running = instances.get(instance);
    return running == null ? 0 : Reconciler.electionNanos(running.config);
  }

  @Override
  public void cameLate(
      String instance, KernelObject.Address address, int ifindex, boolean repaired) {
    RunningInstance running = instances.get(instance);
    if (running != null && !(repaired && wakes(running))) {
      announcer.announce(
          running,
          ifindex,
          address.config().address(),
          repaired ? 1 : running.config.held().garp().repeat(),
          loop.nowNanos());
    }
  }

  /**
   * Whether a master has stood still, and does not know yet whether another one has taken over.
   * Announcing an address whose lease ran out meanwhile would draw that one's clients here.
   */
  private boolean wakes(RunningInstance running) {
    long interval = running.config.timing().advertInterval().toNanos();
    return router.state(running.name()).phase() instanceof Phase.Master master
        && (master.listening() || loop.nowNanos() - master.advertAtNanos() > interval);
  }

  @Override
  public void restored(String instance) {
    RunningInstance running = instances.get(instance);
    if (running != null) {
      running.count(VrrpCounter.RESTORED);
    }
  }
}
