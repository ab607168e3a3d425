package dev.sluice.vrrp.lifecycle;

import dev.sluice.vrrp.VrrpListener;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus;
import dev.sluice.vrrp.VrrpTakeoverHolds;
import dev.sluice.vrrp.machine.EffectivePriority.Source;
import dev.sluice.vrrp.machine.VrrpMachine;
import dev.sluice.vrrp.machine.VrrpMachineEvent;
import dev.sluice.vrrp.machine.VrrpPhase;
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
 * Runs all VRRP instances of one daemon, from startup through reloads to the stop. It is the entry
 * point of this package.
 *
 * <p>The class has no clock and does no I/O. A host, which is the Linux driver or the simulator,
 * supplies both through {@link InstanceHost}, {@link KernelObjectInstaller} and {@link
 * LastAdvertStore}. The host passes in configurations, adverts, tracker changes and commands, calls
 * {@link #tick} at {@link #deadlineNanos}, and ends each iteration of its event loop with {@link
 * #publishStatus}.
 *
 * <p>This class is not thread-safe. In the daemon, only the VRRP thread uses it.
 *
 * <p>The type parameter is the host's subclass of {@link ManagedInstance}.
 */
public final class VrrpLifecycle<I extends ManagedInstance> {
  private final InstanceHost<I> host;
  private final VrrpEventDispatcher<I> dispatcher;
  private final VrrpRouter router;
  private final Map<String, I> instances;
  private final TrackerStateForwarder<I> trackers;
  private final LeftoverAddressAdopter<I> adoptions;
  private final VrrpInstanceReconciler<I> reconciler;

  /**
   * A buffer that {@link #tick} reuses for the names of the instances whose timers have expired.
   */
  private final List<String> expiredInstances = new ArrayList<>();

  /** The stop in progress, or null until the daemon stops. */
  private @Nullable GracefulStop<I> gracefulStop;

  /**
   * Creates a life cycle without instances. The constructor calls no method of its arguments, so
   * they need not be fully initialized yet. The listener receives the status and the dual-master
   * notifications.
   */
  public VrrpLifecycle(
      InstanceHost<I> host,
      KernelObjectInstaller<I> objects,
      LastAdvertStore<I> lastAdverts,
      VrrpListener listener) {
    this.host = host;
    dispatcher = new VrrpEventDispatcher<>(host, objects, lastAdverts, listener);
    router = dispatcher.router;
    instances = Collections.unmodifiableMap(dispatcher.instances);
    trackers = new TrackerStateForwarder<>(dispatcher);
    adoptions = new LeftoverAddressAdopter<>(instances.values(), router, objects);
    reconciler = new VrrpInstanceReconciler<>(dispatcher, trackers, adoptions);
  }

  /** Returns a live, unmodifiable view of the instances by name, in configuration order. */
  public Map<String, I> instances() {
    return instances;
  }

  /** Returns the router that holds the state machines. Callers must only read from it. */
  public VrrpRouter router() {
    return router;
  }

  /**
   * Sets which of the instances that the next plan creates start on standby, and so do not preempt,
   * and when each standby began.
   */
  public void startOnStandby(Map<String, Instant> since) {
    reconciler.standbySince(since);
  }

  /**
   * Starts or reloads the instances. New instances start no earlier than {@code earliestNanos}.
   * Does nothing once the daemon is stopping.
   */
  public void apply(VrrpInstancesPlan plan, long earliestNanos) {
    if (gracefulStop == null) {
      dispatcher.status.reconfigure(() -> reconciler.apply(plan, earliestNanos));
    }
  }

  /**
   * Replaces the holds, the conditions outside VRRP that keep instances from taking over. They also
   * apply to the instances of later plans.
   */
  public void setHolds(VrrpTakeoverHolds holds) {
    trackers.setHolds(holds);
  }

  public VrrpTakeoverHolds holds() {
    return trackers.holds();
  }

  /** Passes a tracker's new {@link InstanceHost#reading} to the instances that use the tracker. */
  public void onTrackerChanged(Source source, String name) {
    for (I instance : instances.values()) {
      trackers.update(
          instance, tracker -> tracker.source() == source && tracker.name().equals(name));
      trackers.dropResumedPriorityIfReady(instance);
    }
  }

  /** Passes the current state of its tracked interfaces to an instance. */
  public void updateTrackedInterfaces(I instance) {
    trackers.update(instance, tracker -> tracker.source() == Source.INTERFACE);
  }

  /**
   * Sets the source address of an instance's adverts. The host must already be able to send from
   * that address.
   */
  public void setSource(I instance, InetAddress source) {
    if (!source.equals(instance.sourceAddress)) {
      instance.sourceAddress = source;
      dispatcher.dispatch(instance, new VrrpMachineEvent.SourceAddressChanged(source));
    }
  }

  /**
   * Passes an event to an instance's state machine, such as a fault or a change of its priority.
   */
  public void dispatch(I instance, VrrpMachineEvent event) {
    dispatcher.dispatch(instance, event);
  }

  /** Returns whether an instance takes part in the election, which it does as BACKUP or MASTER. */
  public boolean isInElection(I instance) {
    VrrpState state = dispatcher.state(instance).kind();
    return state != VrrpState.INIT && state != VrrpState.FAULT;
  }

  /**
   * Handles a valid advert.
   *
   * @param receivedNanos the time at which the kernel received the advert
   */
  public void onAdvert(I instance, VrrpMachineEvent.AdvertReceived advert, long receivedNanos) {
    if (!isInElection(instance)) {
      // The instance is in INIT or FAULT and ignores the advert. But the sender is master, so any
      // addresses that the instance still keeps from a killed daemon must be removed.
      if (advert.priority() != 0) {
        adoptions.onOtherMaster(instance);
      }
    } else if (gracefulStop != null) {
      gracefulStop.onAdvert(instance, advert.priority(), host.nowNanos());
    } else {
      // A BACKUP measures the master's silence from the kernel's receive time, however late this
      // thread reads the advert.
      dispatcher.dispatch(
          instance, advert, dispatcher.isMaster(instance) ? host.nowNanos() : receivedNanos);
      if (!advert.source().equals(instance.sourceAddress)) {
        onOtherRouter(instance);
      }
    }
  }

  private void onOtherRouter(I instance) {
    if (!dispatcher.isMaster(instance)) {
      adoptions.onOtherMaster(instance);
    }
    // Now that a peer can take over, the addresses get a finite lifetime (a lease).
    if (!instance.hasSeenPeer) {
      instance.hasSeenPeer = true;
      dispatcher.objects.onLeaseChanged(instance);
    }
  }

  /**
   * Handles a BFD session that timed out at {@code atNanos}, after {@code silenceNanos} without a
   * packet. Backups that use the session and whose master is that neighbor take over early.
   */
  public void onNeighborLost(
      String session, InetAddress neighbor, long silenceNanos, long atNanos) {
    for (I instance : instances.values()) {
      if (instance.failsOverOnBfdSession(session)) {
        // Queued adverts come first: they may show that the master has just changed, or has already
        // responded.
        host.readAdverts(instance);
        dispatcher.dispatch(
            instance, new VrrpMachineEvent.NeighborLost(neighbor, silenceNanos), atNanos);
      }
    }
  }

  /**
   * Handles a neighbor that reports by BFD that it no longer receives this host's packets. The
   * neighbor may be a backup that is about to take over, so every MASTER whose adverts reach it
   * sends one at once.
   */
  public void onNeighborReportsDown(InetAddress neighbor) {
    for (I instance : instances.values()) {
      if (instance.advertisesTo(neighbor)) {
        dispatcher.dispatch(instance, new VrrpMachineEvent.AdvertRequested());
      }
    }
  }

  /**
   * Puts an instance and its sync group on standby at an operator's command. A MASTER resigns, and
   * the instances do not preempt until {@link #exitStandby} is called.
   */
  public void enterStandby(String name, Instant now) {
    I target = instances.get(name);
    if (gracefulStop == null && target != null) {
      dispatcher.perform(router.enterStandby(name, host.nowNanos()));
      for (I instance : instances.values()) {
        if (instance.movesWith(target)) {
          instance.standbyRequestedAt = now;
          dispatcher.status.refresh(instance.name());
        }
      }
    }
  }

  /** Ends the standby of an instance and its sync group; see {@link VrrpRouter#exitStandby}. */
  public void exitStandby(String name) {
    if (gracefulStop == null) {
      dispatcher.perform(router.exitStandby(name, host.nowNanos()));
    }
  }

  /**
   * Makes a MASTER that cannot forward resign, without putting it on standby; see {@link
   * VrrpRouter#stepDown}.
   */
  public void stepDown(String name) {
    if (gracefulStop == null) {
      dispatcher.perform(router.stepDown(name, host.nowNanos()));
    }
  }

  /**
   * Detects whether this thread has stalled, so that backups do not mistake their own stall for the
   * master's silence. The host must call this method before it reads any packet.
   */
  public void checkForStall() {
    if (gracefulStop != null) {
      return;
    }
    long now = host.nowNanos();
    long earliestDeadline = router.deadlineNanos();
    List<VrrpRouter.Effect> effects = router.checkForStall(now);
    if (!effects.isEmpty()) {
      host.onTimerFired(now - earliestDeadline);
      dispatcher.perform(effects);
    }
  }

  /**
   * Returns whether a MASTER has stalled, and does not know yet whether another router has taken
   * over. During that time it must not send gratuitous ARP, for example for an address whose lease
   * has expired, because that would attract the new master's clients.
   */
  public boolean isRecoveringFromStall(I instance) {
    return dispatcher.state(instance).phase() instanceof VrrpPhase.Master master
        && (master.listeningAfterStall()
            || host.nowNanos() - master.advertAtNanos()
                > instance.plan().settings().advertIntervalNanos());
  }

  /**
   * Returns the time at which {@link #tick} must be called next, or {@code VrrpTimers.NONE} if no
   * timer runs.
   */
  public long deadlineNanos() {
    return Math.min(
        gracefulStop == null ? router.deadlineNanos() : gracefulStop.deadlineNanos(),
        adoptions.deadlineNanos());
  }

  /** Handles all timers that have expired. */
  public void tick(long nowNanos) {
    if (gracefulStop == null) {
      checkForStall();
      expiredInstances.clear();
      router.collectExpired(nowNanos, expiredInstances);
      for (int i = 0; i < expiredInstances.size(); i++) {
        onTimer(Objects.requireNonNull(instances.get(expiredInstances.get(i))), nowNanos);
      }
    } else {
      gracefulStop.tick(nowNanos);
    }
    adoptions.tick(nowNanos);
  }

  private void onTimer(I instance, long nowNanos) {
    long deadline = dispatcher.state(instance).phase().deadlineNanos();
    if (deadline > nowNanos) {
      return;
    }
    long lateNanos = nowNanos - deadline;
    host.onTimerFired(lateNanos);
    if (!dispatcher.isMaster(instance)
        || lateNanos > instance.plan().settings().advertIntervalNanos()) {
      // After a stall, other routers' adverts may be queued in the socket. They are read first, so
      // that this thread's lateness does not decide the election.
      host.readAdverts(instance);
    }
    dispatcher.dispatch(
        instance,
        host.mayHaveLostAdverts(instance, nowNanos)
            ? VrrpMachine.advertsLost()
            : VrrpMachine.tick());
  }

  /**
   * Sets the revision of the status, a number by which the caller recognizes that its earlier calls
   * have taken effect. Forces the next status to be published even if nothing else has changed.
   */
  public void setRevision(long revision) {
    dispatcher.status.revision(revision);
  }

  /** Sets {@link VrrpStatus#unrepaired} for the following statuses. */
  public void setUnrepaired(Map<String, VrrpStatus.Unrepaired> unrepaired) {
    dispatcher.status.unrepaired(unrepaired);
  }

  /** Sets {@link VrrpStatus.Instance#onlyCopies} for the following statuses. */
  public void setOnlyCopies(ManagedInstance instance, boolean onlyCopies) {
    if (instance.onlyCopies != onlyCopies) {
      instance.onlyCopies = onlyCopies;
      dispatcher.status.refresh(instance.name());
    }
  }

  /** Publishes the status to the listener if it has changed. */
  public void publishStatus() {
    dispatcher.status.publish();
  }

  /**
   * Begins the daemon's stop. Every MASTER resigns by sending priority 0. With {@code
   * fast_release}, a backup takes over at once, so the master keeps its addresses for the moment
   * until that successor's advert arrives.
   *
   * @param successorTimeoutNanos how long the addresses wait for a successor's advert even without
   *     {@code fast_release}
   * @param onFinished runs when all addresses have been released; the host must then call {@link
   *     #stopAll}
   */
  public void beginGracefulStop(long successorTimeoutNanos, Runnable onFinished) {
    if (gracefulStop == null) {
      gracefulStop = new GracefulStop<>(dispatcher, successorTimeoutNanos, onFinished);
      gracefulStop.begin(host.nowNanos());
    }
  }

  /**
   * Makes the backups wait for the next daemon (V-70a). Every MASTER sends an advert with a longer
   * interval, which any version 3 router adopts until the next advert. The caller must then end the
   * daemon without a stop.
   *
   * @return whether any instance is MASTER
   */
  public boolean announceRestart() {
    boolean announced = false;
    for (I instance : instances.values()) {
      if (gracefulStop == null
          && dispatcher.isMaster(instance)
          && !dispatcher.state(instance).isResigning()) {
        instance.restarting = true;
        host.onRestartPlanned(instance);
        dispatcher.dispatch(instance, new VrrpMachineEvent.AdvertRequested());
        announced = true;
      }
    }
    return announced;
  }

  /** Returns whether {@link #beginGracefulStop} has been called. */
  public boolean isStopping() {
    return gracefulStop != null;
  }

  /**
   * Stops every instance. A MASTER sends priority 0 unless it has already done so, and all
   * addresses are removed.
   */
  public void stopAll() {
    dispatcher.status.reconfigure(reconciler::stopAll);
  }
}
