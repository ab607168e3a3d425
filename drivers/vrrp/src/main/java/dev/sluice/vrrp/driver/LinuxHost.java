package dev.sluice.vrrp.driver;

import dev.sluice.config.model.vrrp.VrrpDefs;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.vrrp.VrrpDesired;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.driver.kernel.ObjectKeeper;
import dev.sluice.vrrp.lifecycle.InstanceHost;
import dev.sluice.vrrp.lifecycle.RouterPlan;
import dev.sluice.vrrp.machine.Action;
import dev.sluice.vrrp.machine.Tracked;
import dev.sluice.vrrp.machine.TrackerReading;
import dev.sluice.vrrp.objects.DesiredObjects;
import dev.sluice.vrrp.objects.KernelObject;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Gives instances their devices, sockets and firewall rules, and keeps the daemon's own objects.
 */
final class LinuxHost implements InstanceHost<RunningInstance> {
  private final VrrpEngine engine;
  private VrrpDesired desired = VrrpDesired.empty();
  private boolean first = true;

  LinuxHost(VrrpEngine engine) {
    this.engine = engine;
  }

  boolean isConfigured() {
    return !first;
  }

  void apply(VrrpDesired next) {
    desired = next;
    RouterPlan plan = RouterPlan.of(desired);
    engine.readings.configure(
        desired.scripts(),
        plan.instances().stream().flatMap(one -> one.trackers().stream()).toList());
    // The loop's clock counts from boot.
    long earliest =
        Math.max(
            engine.startedNanos + desired.startupDelay().toNanos(),
            desired.global().vrrp().delayAfterBoot().toNanos());
    engine.lifecycle.apply(plan, earliest);
    statics();
    engine.keeper.restoreUntracked();
    recordPaths();
    if (first) {
      first = false;
      List<KernelObject> configured = new ArrayList<>(engine.keeper.wantedBy(ObjectKeeper.DAEMON));
      engine.instances.values().forEach(running -> configured.addAll(running.objects()));
      engine.keeper.sweep(configured, engine.owners.policy.leftBehind());
      engine.subnets.mend(configured);
      engine.vmacs.findLeftovers();
      for (InterfaceAddress address : engine.interfaces.addresses()) {
        engine.promoteSecondaries.appeared(address, engine.keeper::holds);
      }
    }
  }

  private void statics() {
    List<KernelObject> objects =
        DesiredObjects.of(
            desired.statics(), desired.global().vrrp().interfaces().defaultInterface());
    boolean _ =
        engine.keeper.adopt(
            ObjectKeeper.DAEMON, first ? objects : LinuxObjects.paths(objects), null);
    engine.keeper.want(ObjectKeeper.DAEMON, objects, false, "no longer configured");
  }

  private void recordPaths() {
    if (engine.recordedPaths != null) {
      Map<String, List<KernelObject>> byOwner = new LinkedHashMap<>();
      engine.instances.forEach((name, running) -> byOwner.put(name, running.objects()));
      byOwner.put(ObjectKeeper.DAEMON, engine.keeper.wantedBy(ObjectKeeper.DAEMON));
      engine.recordedPaths.configure(byOwner, !first);
    }
  }

  @Override
  public long nowNanos() {
    return engine.loop.nowNanos();
  }

  @Override
  public RunningInstance create(RouterPlan.Instance plan) {
    VrrpInstance config = plan.config();
    RunningInstance running = new RunningInstance(plan);
    LastAdverts lastAdverts = engine.lastAdverts;
    if (lastAdverts != null) {
      running.place = lastAdverts.place(lastAdverts.key(config));
    }
    assignDevices(running);
    engine.faults.claim(running);
    UnsupportedOptions.reason(config)
        .ifPresent(reason -> engine.listener.on(new VrrpEvent.Warning(config.name(), reason)));
    return running;
  }

  private void assignDevices(RunningInstance running) {
    VrrpDefs.Interfaces names = desired.global().vrrp().interfaces();
    engine.vmacs.assign(running, names.vmacPrefix(), names.vmacAddressPrefix());
  }

  @Override
  public void reconfigure(RunningInstance running, VrrpInstance before) {
    engine.faults.unclaim(running);
    running.reconfigure();
    if (!Vmacs.sameDevices(before, running.config())) {
      engine.vmacs.release(running);
      assignDevices(running);
    }
    LastAdverts lastAdverts = engine.lastAdverts;
    if (lastAdverts != null) {
      running.place = lastAdverts.move(running.place, lastAdverts.key(running.config()));
    }
    engine.faults.claim(running);
  }

  @Override
  public void reconfigured(RunningInstance running, VrrpInstance before) {
    engine.extra.reconsider(running, engine.router.state(running.name()).kind(), nowNanos());
    // New devices are made later, when the firewall keeps them silent.
    if (Vmacs.sameDevices(before, running.config())) {
      refresh(running);
    }
  }

  @Override
  public void beforeStart() {
    VrrpDefs.Firewall firewall = desired.global().vrrp().firewall();
    engine.firewall.configure(
        desired.instances(),
        firewall.nftablesTable(),
        firewall.nftablesPriority(),
        firewall.nftablesCounters(),
        engine.vmacs.names());
  }

  @Override
  public void renamed(Map<String, String> names) {
    engine.keeper.rename(names);
    engine.vmacs.rename(names);
  }

  @Override
  public void removed(RunningInstance running) {
    engine.announcer.drop(running);
    engine.port.detach(running);
    engine.copies.attach(running); // Without a socket it has no peers.
    engine.faults.unclaim(running);
    engine.vmacs.release(running);
    if (engine.lastAdverts != null) {
      engine.lastAdverts.leave(running.place);
    }
  }

  @Override
  public void refresh(RunningInstance running) {
    engine.faults.refresh(running);
  }

  @Override
  public TrackerReading reading(Tracked tracked) {
    return engine.readings.of(tracked);
  }

  @Override
  public boolean send(RunningInstance running, int priority) {
    return engine.port.send(running, priority);
  }

  @Override
  public void readAdverts(RunningInstance running) {
    AdvertSocket socket = running.socket;
    if (socket != null) {
      engine.port.drain(socket);
      engine.copies.drain(running);
    }
  }

  @Override
  public boolean lostAdverts(RunningInstance running, long nowNanos) {
    boolean lost = engine.port.lostAdverts(running, engine.router.state(running.name()), nowNanos);
    if (lost) {
      running.doubted();
    }
    return lost;
  }

  @Override
  public void timerFired(long lateNanos) {
    engine.lateness.add(lateNanos);
  }

  @Override
  public void onAction(RunningInstance running, Action action) {
    engine.executor.perform(running, action);
  }

  @Override
  public void report(VrrpEvent event) {
    engine.tell(event);
  }
}
