package dev.sluice.vrrp.driver;

import dev.sluice.config.model.vrrp.VrrpDefs;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.process.MissedDeadlines;
import dev.sluice.vrrp.DesiredVrrpConfig;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.driver.kernel.KernelObjectManager;
import dev.sluice.vrrp.lifecycle.InstanceHost;
import dev.sluice.vrrp.lifecycle.VrrpInstancesPlan;
import dev.sluice.vrrp.machine.TrackerReading;
import dev.sluice.vrrp.machine.TrackerSpec;
import dev.sluice.vrrp.machine.VrrpAction;
import dev.sluice.vrrp.objects.DesiredKernelObjects;
import dev.sluice.vrrp.objects.KernelObject;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The Linux implementation of {@link InstanceHost}, through which the I/O-free VRRP lifecycle
 * reaches the real system. It gives instances their virtual MAC devices, sockets and firewall
 * rules, and forwards adverts, actions and events to the parts of {@link VrrpEventLoop}.
 *
 * <p>{@link #apply} also installs the static addresses, routes and rules, which belong to the
 * daemon and not to an instance. With the first configuration, it cleans up after a killed daemon.
 * Used only on the VRRP thread.
 */
final class LinuxInstanceHost implements InstanceHost<RunningInstance> {
  private final VrrpEventLoop engine;
  private DesiredVrrpConfig desired = DesiredVrrpConfig.empty();
  private boolean firstApply = true;

  LinuxInstanceHost(VrrpEventLoop engine) {
    this.engine = engine;
  }

  boolean isConfigured() {
    return !firstApply;
  }

  /** Applies a configuration, at startup or on a reload. */
  void apply(DesiredVrrpConfig newConfig) {
    desired = newConfig;
    VrrpInstancesPlan plan = VrrpInstancesPlan.of(desired);
    engine.trackerStates.configure(
        desired.scripts(),
        plan.instances().stream().flatMap(planned -> planned.trackers().stream()).toList());
    // The loop's clock counts from boot, so the delay after boot is already a point in time.
    long earliestStartNanos =
        Math.max(
            engine.startedNanos + desired.startupDelay().toNanos(),
            desired.global().vrrp().delayAfterBoot().toNanos());
    engine.lifecycle.apply(plan, earliestStartNanos);
    applyStaticObjects();
    engine.kernelObjects.restoreUntracked();
    recordRoutesAndRules();
    if (firstApply) {
      firstApply = false;
      List<KernelObject> configured =
          new ArrayList<>(engine.kernelObjects.desiredBy(KernelObjectManager.DAEMON_OWNER));
      engine.instances.values().forEach(running -> configured.addAll(running.objects()));
      engine.kernelObjects.removeStaleAddresses(
          configured, engine.ownerCallbacks.policy.leftBehind());
      cleanUp(engine.vmacs::findLeftovers);
      for (InterfaceAddress address : engine.interfaces.addresses()) {
        engine.promoteSecondaries.onAddressAdded(address, engine.kernelObjects::isManaged);
      }
    }
  }

  /** Runs a clean-up after a killed daemon. VRRP works without it, so a failure is a warning. */
  private void cleanUp(Runnable step) {
    try {
      step.run();
    } catch (SyscallException e) {
      String text = "what a killed daemon may have left was not cleaned up: " + e.getMessage();
      engine.listener.on(new VrrpEvent.Warning("", text));
    }
  }

  /**
   * Makes the static objects the daemon's desired state. Those that are already in the kernel, as
   * after a kill, are adopted first, that is, recorded as this daemon's own.
   */
  private void applyStaticObjects() {
    List<KernelObject> objects =
        DesiredKernelObjects.of(
            desired.statics(), desired.global().vrrp().interfaces().defaultInterface());
    boolean _ =
        engine.kernelObjects.adopt(
            KernelObjectManager.DAEMON_OWNER,
            firstApply ? objects : LinuxKernelObjectInstaller.routesAndRules(objects),
            null);
    engine.kernelObjects.setDesired(
        KernelObjectManager.DAEMON_OWNER, objects, false, "no longer configured");
  }

  /** Stores the configured routes and rules in a file, so that they can be found after a kill. */
  private void recordRoutesAndRules() {
    if (engine.routeRecords != null) {
      Map<String, List<KernelObject>> byOwner = new LinkedHashMap<>();
      engine.instances.forEach((name, running) -> byOwner.put(name, running.objects()));
      byOwner.put(
          KernelObjectManager.DAEMON_OWNER,
          engine.kernelObjects.desiredBy(KernelObjectManager.DAEMON_OWNER));
      engine.routeRecords.configure(byOwner, !firstApply);
    }
  }

  @Override
  public long nowNanos() {
    return engine.loop.nowNanos();
  }

  @Override
  public RunningInstance create(VrrpInstancesPlan.Instance plan) {
    VrrpInstance config = plan.config();
    RunningInstance running = new RunningInstance(plan);
    LastAdvertFile lastAdverts = engine.lastAdverts;
    if (lastAdverts != null) {
      running.lastAdvertSlot = lastAdverts.allocateSlot(lastAdverts.key(config));
    }
    assignDevices(running);
    engine.interfaceFaults.registerVips(running);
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
    engine.interfaceFaults.unregisterVips(running);
    running.reconfigure(engine.advertTransport.hmacKeysOf(running));
    if (!VmacManager.needSameDevices(before, running.config())) {
      engine.vmacs.release(running);
      assignDevices(running);
    }
    LastAdvertFile lastAdverts = engine.lastAdverts;
    if (lastAdverts != null) {
      running.lastAdvertSlot =
          lastAdverts.moveSlot(running.lastAdvertSlot, lastAdverts.key(running.config()));
    }
    engine.interfaceFaults.registerVips(running);
  }

  @Override
  public void onReconfigured(RunningInstance running, VrrpInstance before) {
    engine.extraGarps.reschedule(running, engine.router.state(running.name()).kind(), nowNanos());
    // If the virtual MAC devices change, the refresh that creates them comes later, after the
    // firewall has rules that keep the new devices silent.
    if (VmacManager.needSameDevices(before, running.config())) {
      refresh(running);
    }
  }

  @Override
  public void beforeStart() {
    VrrpDefs.Firewall firewall = desired.global().vrrp().firewall();
    engine.firewall.configure(
        firewall.nftablesTable(),
        firewall.nftablesPriority(),
        firewall.nftablesCounters(),
        engine.vmacs.names());
  }

  @Override
  public void onRenamed(Map<String, String> names) {
    engine.kernelObjects.rename(names);
    engine.vmacs.rename(names);
  }

  @Override
  public void onRestartPlanned(RunningInstance running) {
    engine.kernelObjects.renewLeases();
    running.packets.advertiseInterval(running.advertisedIntervalNanos());
    running.rebuildPackets();
  }

  @Override
  public void onRemoved(RunningInstance running) {
    engine.garpSender.cancel(running);
    engine.advertTransport.detach(running);
    engine.copyTransport.attach(running); // Without an advert socket, this detaches all peers.
    engine.copyTransport.secondPath.detach(running);
    engine.interfaceFaults.unregisterVips(running);
    engine.vmacs.release(running);
    if (engine.lastAdverts != null) {
      engine.lastAdverts.releaseSlot(running.lastAdvertSlot);
    }
  }

  @Override
  public void refresh(RunningInstance running) {
    engine.interfaceFaults.refresh(running);
  }

  @Override
  public TrackerReading reading(TrackerSpec tracked) {
    return engine.trackerStates.readingOf(tracked);
  }

  @Override
  public boolean send(RunningInstance running, int priority) {
    return engine.advertTransport.send(running, priority);
  }

  @Override
  public void readAdverts(RunningInstance running) {
    AdvertSocket socket = running.socket;
    if (socket != null) {
      engine.advertTransport.drain(socket);
      engine.copyTransport.drain(running);
    }
  }

  @Override
  public boolean mayHaveLostAdverts(RunningInstance running, long nowNanos) {
    boolean lost =
        engine.advertTransport.mayHaveLostAdverts(
            running, engine.router.state(running.name()), nowNanos);
    if (lost) {
      running.lossGraceUsed();
    }
    return lost;
  }

  @Override
  public void onTimerFired(long lateNanos) {
    engine.timerLatency.add(lateNanos);
    engine.recentDelays.add(Math.max(MissedDeadlines.take(), lateNanos), nowNanos());
  }

  @Override
  public void onAction(RunningInstance running, VrrpAction action) {
    engine.actionExecutor.execute(running, action);
  }

  @Override
  public void report(VrrpEvent event) {
    engine.publishEvent(event);
  }
}
