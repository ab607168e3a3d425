package dev.sluice.vrrp.lifecycle;

import dev.sluice.vrrp.VrrpHolds;
import dev.sluice.vrrp.VrrpListener;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.machine.EffectivePriority.Source;
import dev.sluice.vrrp.machine.MachineEvent;
import dev.sluice.vrrp.machine.Phase;
import dev.sluice.vrrp.machine.VrrpMachine;
import dev.sluice.vrrp.machine.VrrpRouter;
import java.net.InetAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The VRRP instances of one daemon, from their start to their stop. A host passes on its inputs,
 * calls {@link #tick} at {@link #deadlineNanos}, and ends each turn with {@link #publishStatus}.
 * Used by one thread.
 *
 * @param <I> the host's kind of instance
 */
public final class VrrpLifecycle<I extends ManagedInstance> {
  private final InstanceHost<I> host;
  private final Dispatcher<I> machines;
  private final VrrpRouter router;
  private final Map<String, I> instances;
  private final TrackerFeed<I> trackers;
  private final Adoptions<I> adoptions;
  private final Reconciler<I> reconciler;
  private final List<String> due = new ArrayList<>();

  /** Null until the daemon stops. */
  private @Nullable GracefulStop<I> gracefulStop;

  /** Calls none of its arguments yet. The listener gets the status and the contests. */
  public VrrpLifecycle(
      InstanceHost<I> host,
      HostObjects<I> objects,
      AdvertRecord<I> adverts,
      VrrpListener listener) {
    this.host = host;
    machines = new Dispatcher<>(host, objects, adverts, listener);
    router = machines.router;
    instances = Collections.unmodifiableMap(machines.instances);
    trackers = new TrackerFeed<>(machines);
    adoptions = new Adoptions<>(instances.values(), router, objects);
    reconciler = new Reconciler<>(machines, trackers, adoptions);
  }

  /** A live view of the instances by name, in the order of the file. */
  public Map<String, I> instances() {
    return instances;
  }

  /** The state machines, for reading only. */
  public VrrpRouter router() {
    return router;
  }

  /** Sets which instances of the first plan do not preempt, and since when. */
  public void standingBack(Map<String, Instant> since) {
    reconciler.standingBack(since);
  }

  /** Starts or reloads; new instances begin no sooner than {@code earliestNanos}. */
  public void apply(RouterPlan plan, long earliestNanos) {
    if (gracefulStop == null) {
      machines.status.reconfigure(() -> reconciler.apply(plan, earliestNanos));
    }
  }

  /** Replaces the holds, also for the instances of later plans. */
  public void hold(VrrpHolds holds) {
    trackers.hold(holds);
  }

  public VrrpHolds holds() {
    return trackers.holds();
  }

  /** {@link InstanceHost#reading} has changed for a tracker. */
  public void onTrackerChanged(Source source, String name) {
    for (I instance : instances.values()) {
      trackers.update(
          instance, tracked -> tracked.source() == source && tracked.name().equals(name));
      trackers.settle(instance);
    }
  }

  /** Reads the interfaces that an instance tracks. */
  public void updateTrackedInterfaces(I instance) {
    trackers.update(instance, tracked -> tracked.source() == Source.INTERFACE);
  }

  /** Sets the source of an instance's adverts; the host must be ready to send from it. */
  public void setSource(I instance, InetAddress source) {
    if (!source.equals(instance.local)) {
      instance.local = source;
      machines.dispatch(instance, new MachineEvent.LocalAddressIs(source));
    }
  }

  /** Gives an instance a fault or a term of its priority. */
  public void dispatch(I instance, MachineEvent event) {
    machines.dispatch(instance, event);
  }

  /** Whether an instance takes part in the election. */
  public boolean listens(I instance) {
    VrrpState state = machines.state(instance).kind();
    return state != VrrpState.INIT && state != VrrpState.FAULT;
  }

  /** Takes a valid advert, with the time at which the kernel received it. */
  public void onAdvert(I instance, MachineEvent.AdvertSeen advert, long receivedNanos) {
    if (!listens(instance)) {
      // It has not started; but the address that a predecessor left is the sender's.
      if (advert.priority() != 0) {
        adoptions.onOtherMaster(instance);
      }
    } else if (gracefulStop != null) {
      gracefulStop.onAdvert(instance, advert.priority(), host.nowNanos());
    } else {
      // In BACKUP silence is measured from the kernel's receipt, however late we read.
      machines.dispatch(
          instance, advert, machines.isMaster(instance) ? host.nowNanos() : receivedNanos);
      if (!advert.source().equals(instance.local)) {
        onOtherRouter(instance);
      }
    }
  }

  private void onOtherRouter(I instance) {
    if (!machines.isMaster(instance)) {
      adoptions.onOtherMaster(instance);
    }
    if (!instance.heard) {
      instance.heard = true;
      machines.objects.leaseChanged(instance);
    }
  }

  /** A BFD session has timed out at {@code atNanos}. */
  public void onNeighbourLost(
      String session, InetAddress neighbour, long silenceNanos, long atNanos) {
    for (I instance : instances.values()) {
      if (instance.goesBy(session)) {
        // The master may have changed just now, or have answered already.
        host.readAdverts(instance);
        machines.dispatch(
            instance, new MachineEvent.NeighbourLost(neighbour, silenceNanos), atNanos);
      }
    }
  }

  /** A neighbour no longer hears us by BFD: all answer that it may be a backup of. */
  public void onNeighbourAsks(InetAddress neighbour) {
    for (I instance : instances.values()) {
      if (instance.speaksTo(neighbour)) {
        machines.dispatch(instance, new MachineEvent.NeighbourAsks());
      }
    }
  }

  /** Leaves an instance's mastership, and its group's, to another router. */
  public void leave(String name, Instant now) {
    I told = instances.get(name);
    if (gracefulStop == null && told != null) {
      machines.perform(router.leave(name, host.nowNanos()));
      for (I instance : instances.values()) {
        if (instance.movesWith(told)) {
          instance.toldToLeave = now;
          machines.status.refresh(instance.name());
        }
      }
    }
  }

  /** See {@link VrrpRouter#comeBack}. */
  public void comeBack(String name) {
    if (gracefulStop == null) {
      machines.perform(router.comeBack(name, host.nowNanos()));
    }
  }

  /** See {@link VrrpRouter#giveWay}. */
  public void giveWay(String name) {
    if (gracefulStop == null) {
      machines.perform(router.giveWay(name, host.nowNanos()));
    }
  }

  /** Finds out whether the thread was held up; call it before reading any packet. */
  public void woke() {
    if (gracefulStop != null) {
      return;
    }
    long now = host.nowNanos();
    long first = router.deadlineNanos();
    List<VrrpRouter.Effect> late = router.woke(now);
    if (!late.isEmpty()) {
      host.timerFired(now - first);
      machines.perform(late);
    }
  }

  /**
   * Whether a master has stood still, and does not know yet whether another one has taken over.
   * Announcing an address whose lease ran out meanwhile would draw that one's clients here.
   */
  public boolean isWaking(I instance) {
    return machines.state(instance).phase() instanceof Phase.Master master
        && (master.listening()
            || host.nowNanos() - master.advertAtNanos()
                > instance.plan().settings().advertIntervalNanos());
  }

  /** When {@link #tick} is due; {@code VrrpTimers.NONE}: never. */
  public long deadlineNanos() {
    return Math.min(
        gracefulStop == null ? router.deadlineNanos() : gracefulStop.deadlineNanos(),
        adoptions.deadlineNanos());
  }

  /** Does all that is due. */
  public void tick(long nowNanos) {
    if (gracefulStop == null) {
      woke();
      due.clear();
      router.due(nowNanos, due);
      for (int i = 0; i < due.size(); i++) {
        onTimer(Objects.requireNonNull(instances.get(due.get(i))), nowNanos);
      }
    } else {
      gracefulStop.tick(nowNanos);
    }
    adoptions.tick(nowNanos);
  }

  private void onTimer(I instance, long nowNanos) {
    long deadline = machines.state(instance).phase().deadlineNanos();
    if (deadline > nowNanos) {
      return;
    }
    long late = nowNanos - deadline;
    host.timerFired(late);
    if (!machines.isMaster(instance) || late > instance.plan().settings().advertIntervalNanos()) {
      // After a stall the others' adverts wait in the socket: they count, not our lateness.
      host.readAdverts(instance);
    }
    machines.dispatch(
        instance, host.lostAdverts(instance, nowNanos) ? VrrpMachine.lost() : VrrpMachine.tick());
  }

  /** Has the next status sent in any case, with this revision. */
  public void revision(long revision) {
    machines.status.revision(revision);
  }

  /** Sends the status if it has changed. */
  public void publishStatus() {
    machines.status.publish();
  }

  /**
   * Every MASTER sends priority 0, and keeps its addresses for a moment with {@code fast_release}.
   *
   * @param successorNanos how long the addresses stay in any case, unless a successor speaks
   * @param over is run when all addresses are released; {@link #stopAll} is to follow
   */
  public void handOver(long successorNanos, Runnable over) {
    if (gracefulStop == null) {
      gracefulStop = new GracefulStop<>(machines, successorNanos, over);
      gracefulStop.begin(host.nowNanos());
    }
  }

  /** Whether {@link #handOver} was called. */
  public boolean isStopping() {
    return gracefulStop != null;
  }

  /** Ends every instance: priority 0, no addresses. */
  public void stopAll() {
    machines.status.reconfigure(reconciler::stopAll);
  }
}
