package dev.sluice.vrrp.driver;

import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.driver.kernel.KernelRequestBuilder;
import dev.sluice.vrrp.machine.ElectionDecision;
import dev.sluice.vrrp.machine.FaultReason;
import dev.sluice.vrrp.machine.InstanceState;
import dev.sluice.vrrp.machine.VrrpPhase;
import dev.sluice.vrrp.machine.VrrpTimers;
import dev.sluice.vrrp.objects.KernelObject;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Builds an immutable {@link VrrpSnapshot} of all instances, sync groups and tracked scripts, which
 * other threads use for status reports and metrics. It reads the mutable state of {@link
 * VrrpEventLoop}, and therefore runs on the VRRP thread.
 */
final class VrrpSnapshotBuilder {
  private VrrpSnapshotBuilder() {}

  static VrrpSnapshot build(VrrpEventLoop engine, boolean realTime) {
    List<VrrpSnapshot.Instance> instances = new ArrayList<>();
    Map<String, List<String>> members = new LinkedHashMap<>();
    for (RunningInstance running : engine.instances.values()) {
      instances.add(instance(engine, running));
      if (running.group() != null) {
        members.computeIfAbsent(running.group(), _ -> new ArrayList<>()).add(running.name());
      }
    }
    List<VrrpSnapshot.Group> groups = new ArrayList<>();
    members.forEach((name, list) ->
        groups.add(new VrrpSnapshot.Group(name, engine.router.groupState(name), list)));
    return new VrrpSnapshot(
        instances,
        groups,
        engine.trackerStates.scripts(),
        realTime,
        engine.advertTransport.unmatchedCounters(),
        engine.timerLatency.snapshot(engine.recentDelays, engine.loop.nowNanos()),
        engine.kernelObjects.missingObjects());
  }

  private static VrrpSnapshot.Instance instance(VrrpEventLoop engine, RunningInstance running) {
    InstanceState state = engine.router.state(running.name());
    Duration masterInterval =
        state.phase() instanceof VrrpPhase.Backup backup
            ? Duration.ofNanos(backup.masterIntervalNanos())
            : running.config().timing().advertInterval();
    return new VrrpSnapshot.Instance(
        running.name(),
        state.kind(),
        running.config().virtualRouterId(),
        running.config().adverts().version(),
        running.config().interfaceName() == null ? "" : running.config().interfaceName(),
        running.sourceAddress(),
        running.config().election().priority(),
        state.effectivePriority(),
        state.priority().describe(),
        addresses(engine, running, running.config().held().addresses()),
        addresses(engine, running, running.config().held().excludedAddresses()),
        state.master(),
        state.masterPriority(),
        running.config().timing().advertInterval(),
        masterInterval,
        running.config().election().preempt(),
        running.group(),
        running.stateSince,
        timeUntilDeadline(engine, state),
        running.countersCopy(),
        state.faults().stream().map(FaultReason::description).toList(),
        engine.trackerStates.trackers(running),
        election(engine, running, state),
        new VrrpSnapshot.Lease(
            running.config().held().vipLeaseSeconds(),
            state.kind() == VrrpState.MASTER
                && engine.ownerCallbacks.leaseSeconds(running.name()) > 0),
        new VrrpSnapshot.Adverts(
            running.config().unicast(),
            // An advert that has left on the second path causes no second master.
            running.secondPath.replacesLink() ? 0 : running.lastSendErrno,
            running.arrivedAdverts,
            engine.copyTransport.snapshot(running),
            Map.copyOf(running.lastDropped)));
  }

  private static VrrpSnapshot.Election election(
      VrrpEventLoop engine, RunningInstance running, InstanceState state) {
    Duration preemptIn = null;
    boolean steppedDown = false;
    if (state.phase() instanceof VrrpPhase.Backup backup) {
      steppedDown = backup.yieldsToOwner();
      if (backup.preemptAtNanos() != VrrpTimers.NONE) {
        preemptIn = Duration.ofNanos(Math.max(0, backup.preemptAtNanos() - engine.loop.nowNanos()));
      }
    }
    return new VrrpSnapshot.Election(
        preemptIn,
        state.kind() == VrrpState.BACKUP && state.wantsMaster(),
        steppedDown,
        running.history(),
        decisions(engine, state),
        state.isStandby() ? running.standbyRequestedAt() : null);
  }

  private static List<VrrpSnapshot.Decision> decisions(VrrpEventLoop engine, InstanceState state) {
    Instant now = Instant.now();
    long nowNanos = engine.loop.nowNanos();
    List<VrrpSnapshot.Decision> list = new ArrayList<>(state.decisions().size());
    for (ElectionDecision decision : state.decisions()) {
      list.add(
          new VrrpSnapshot.Decision(
              now.minusNanos(nowNanos - decision.atNanos()),
              decision.state(),
              decision.text(),
              decision.priority(),
              decision.terms(),
              decision.other(),
              decision.otherPriority(),
              decision.preemption()));
    }
    return list;
  }

  /** Returns the time until the instance's timer expires, or null in FAULT or without a timer. */
  private static @Nullable Duration timeUntilDeadline(VrrpEventLoop engine, InstanceState state) {
    long deadline =
        switch (state.phase()) {
          case VrrpPhase.Master master -> master.advertAtNanos();
          case VrrpPhase.Backup backup -> backup.silenceEndsNanos();
          case VrrpPhase.Init init -> init.deadlineNanos();
          case VrrpPhase.Fault fault -> fault.deadlineNanos();
        };
    return deadline == VrrpTimers.NONE || state.kind() == VrrpState.FAULT
        ? null
        : Duration.ofNanos(Math.max(0, deadline - engine.loop.nowNanos()));
  }

  /**
   * Describes the configured addresses. An address counts as present if the kernel has it, even if
   * another program added it.
   */
  private static List<VrrpSnapshot.Address> addresses(
      VrrpEventLoop engine, RunningInstance running, List<VirtualAddress> configured) {
    List<VrrpSnapshot.Address> list = new ArrayList<>(configured.size());
    for (VirtualAddress address : configured) {
      String device = running.deviceFor(address);
      list.add(
          new VrrpSnapshot.Address(
              address.address(),
              address.prefixLength(),
              device == null ? "" : device,
              engine.interfaces.hasAddress(
                  device, address.address(), KernelRequestBuilder.kernelPrefixLength(address)),
              engine.kernelObjects.failure(
                  new KernelObject.Address(device == null ? "" : device, address).key())));
    }
    return list;
  }
}
