package dev.sluice.vrrp.machine;

import java.net.InetAddress;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Detects when the addresses of one instance are about to move between two live routers, so that
 * this router may get the other's clients. This situation is called a dual master.
 *
 * <p>The routers replicate their connections to each other, but the other router's newest
 * connections may take seconds to arrive. Meanwhile the data plane (the kernel's forwarding code)
 * must not reset them as unknown. Shorter races need no detection, because the data plane always
 * waits briefly before it resets a connection.
 *
 * <p>The following steps of the state machine count as a dual master:
 *
 * <ul>
 *   <li>A BACKUP becomes MASTER while its master is alive.
 *   <li>A MASTER receives an advert from another master, whichever of them wins. This counts only
 *       once while that master's adverts continue.
 *   <li>A MASTER receives priority 0, because the sender was master too. This does not apply to the
 *       master that it has just replaced, which is only repeating its resignation.
 *   <li>A MASTER runs again after its host or thread has stalled. Another router may have taken
 *       over meanwhile, and this host's kernel attracts that router's clients by answering ARP
 *       requests again.
 * </ul>
 *
 * <p>Each {@link InstanceMachineEntry} has one detector, to which {@link VrrpRouter} shows every
 * step on the VRRP thread.
 */
final class DualMasterDetector {
  /** Bounds the memory that adverts from ever new source addresses can use. */
  private static final int MAX_OTHER_MASTERS = 16;

  /**
   * For each other master, the time until which its adverts belong to a dual master that is already
   * counted.
   */
  private final Map<InetAddress, Long> otherMasters = new HashMap<>();

  private @Nullable PreviousMaster previousMaster;

  /**
   * Whether the master of another sync group member has resigned since this instance's last regular
   * advert arrived.
   */
  private boolean groupMasterResigned;

  /**
   * The master that this router has replaced. Its last adverts may still arrive until {@code
   * untilNanos}.
   *
   * @param preempted true if it was preempted, false if it resigned with priority 0
   */
  private record PreviousMaster(InetAddress address, boolean preempted, long untilNanos) {}

  /** Returns whether this step of the state machine begins a dual master. */
  boolean onStep(
      InstanceSettings settings,
      InstanceState before,
      VrrpMachineEvent event,
      InstanceState after,
      long now) {
    if (before.phase() instanceof VrrpPhase.Backup backup) {
      if (after.phase() instanceof VrrpPhase.Master && !after.isResigning()) {
        return onTakeover(settings, backup, now);
      }
      if (event instanceof VrrpMachineEvent.GroupMasterResigned) {
        groupMasterResigned = true;
      } else if (event instanceof VrrpMachineEvent.AdvertReceived advert) {
        groupMasterResigned &= advert.priority() == 0;
      }
      return false;
    }
    groupMasterResigned = false;
    if (!(before.phase() instanceof VrrpPhase.Master) || before.isResigning()) {
      return false;
    }
    boolean metOtherMaster =
        event instanceof VrrpMachineEvent.AdvertReceived advert
            && !advert.source().equals(after.sourceAddress())
            && onOtherMasterAdvert(settings, advert, now);
    return metOtherMaster || (isListeningAfterStall(after) && !isListeningAfterStall(before));
  }

  private static boolean isListeningAfterStall(InstanceState state) {
    return state.phase() instanceof VrrpPhase.Master master && master.listeningAfterStall();
  }

  /**
   * Remembers the previous master, and returns whether that master is still alive and has not
   * resigned.
   */
  private boolean onTakeover(InstanceSettings settings, VrrpPhase.Backup backup, long now) {
    otherMasters.clear();
    previousMaster = null;
    VrrpPhase.LastAdvert lastAdvert = backup.lastAdvert();
    if (lastAdvert == null) {
      return false;
    }
    long interval = backup.masterIntervalNanos();
    long deadAfterNanos = settings.downTimerAdverts() * interval;
    if (backup.masterResigned() || groupMasterResigned) {
      previousMaster =
          new PreviousMaster(lastAdvert.address(), false, now + maxAdvertGapNanos(interval));
      return false;
    }
    if (backup.preemptDecision() == VrrpPhase.PreemptDecision.PREEMPT) {
      // Adverts with a lower priority did not restart the timer, so its expiry does not prove that
      // the master is dead.
      deadAfterNanos =
          VrrpTimers.masterDownNanos(settings.version(), 1, interval, settings.downTimerAdverts());
    }
    // The BFD loss may concern an earlier master, not the sender of the last advert.
    VrrpPhase.BfdLoss loss = backup.bfdLoss();
    if ((loss != null && loss.master().equals(lastAdvert.address()))
        || now - lastAdvert.atNanos() >= deadAfterNanos) {
      return false;
    }
    previousMaster = new PreviousMaster(lastAdvert.address(), true, now + interval / 2);
    return true;
  }

  /**
   * Returns whether an advert that this MASTER received begins a dual master that is not counted
   * yet.
   */
  private boolean onOtherMasterAdvert(
      InstanceSettings settings, VrrpMachineEvent.AdvertReceived advert, long now) {
    InetAddress source = advert.source();
    long interval = Math.max(settings.advertIntervalNanos(), advert.intervalNanos());
    long until = now + maxAdvertGapNanos(interval);
    PreviousMaster previous = previousMaster;
    if (previous != null && previous.address().equals(source) && now < previous.untilNanos()) {
      if (previous.preempted()) {
        return false;
      }
      if (advert.priority() == 0) {
        previousMaster = new PreviousMaster(source, false, until);
        return false;
      }
    }
    otherMasters.values().removeIf(end -> end <= now);
    if (otherMasters.size() == MAX_OTHER_MASTERS && !otherMasters.containsKey(source)) {
      return false;
    }
    return otherMasters.put(source, until) == null;
  }

  /**
   * Returns the maximum gap between two adverts of the same dual master. A single missed advert may
   * already have been a network split, during which the other router got new connections.
   */
  private static long maxAdvertGapNanos(long intervalNanos) {
    return intervalNanos * 3 / 2;
  }
}
