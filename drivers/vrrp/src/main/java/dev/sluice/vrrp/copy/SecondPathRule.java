package dev.sluice.vrrp.copy;

import dev.sluice.vrrp.copy.AdvertCopyMessage.Fitness;
import dev.sluice.vrrp.machine.VrrpTimers;

/**
 * Decides whether an instance stays in the election while the interface of its adverts has failed,
 * and which copies from the network of its VIPs, the <em>second path</em>, it uses (V-98 and V-99
 * in docs/development/vrrp.md).
 *
 * <p>A director cannot tell from its own link whether a cable between two directors is dead, or
 * only its own port of a switch. In the first case it must serve. In the second case the peer must
 * serve, because the servers may be behind that switch. So a director without the link serves only
 * until another master shows up on the second path: one that has its link, or that cannot be asked
 * about it.
 *
 * <p>The driver keeps one rule per instance, and uses it only on the VRRP thread.
 */
public final class SecondPathRule {
  /** After this many advert intervals without a sign, another master counts as gone. */
  private static final int OTHER_MASTER_INTERVALS = 3;

  /**
   * How much later than this director a master may get the same link back. The kernel's
   * notification, a network manager and duplicate address detection each take a second or more.
   */
  private static final long LINK_GRACE_NANOS = 5_000_000_000L;

  /** What follows from the state of the interface of the adverts. */
  public enum Verdict {
    /** The interface works. */
    LINKED,
    /** The interface has failed, and the election continues on the second path. */
    CONTINUES,
    /** The interface has failed, and another master has the VIPs. The instance is in FAULT. */
    YIELDS,
    /**
     * The interface has failed, and another master might go unnoticed. The instance is in FAULT.
     */
    UNPROVEN
  }

  private boolean linkLost;

  /** The last time at which our own link was down, or may have been. */
  private long linkDownAtNanos;

  private long otherMasterUntilNanos = VrrpTimers.NONE;
  private long probeAtNanos = VrrpTimers.NONE;

  /** Creates the rule for an instance whose interface works, perhaps only since this moment. */
  public SecondPathRule(long nowNanos) {
    linkDownAtNanos = nowNanos;
  }

  /** Records whether the interface of the adverts has failed. */
  public void setLinkLost(boolean lost, long intervalNanos, long nowNanos) {
    if (lost != linkLost) {
      linkLost = lost;
      linkDownAtNanos = nowNanos;
      otherMasterUntilNanos = VrrpTimers.NONE;
      // A master that goes into FAULT for the same cable needs a moment to remove its VIPs. The
      // first probe still comes long before a backup's timer expires.
      probeAtNanos = lost ? nowNanos + intervalNanos / 2 : VrrpTimers.NONE;
    }
  }

  /**
   * Records the carrier as it was read after a master had lost its own. The two ends of a cut cable
   * are notified at different times, and the later one must not take over meanwhile.
   */
  public void onCarrierRead(boolean carrier, long nowNanos) {
    if (!carrier) {
      linkDownAtNanos = nowNanos;
    }
  }

  /**
   * Returns the fitness that this instance states in its copies.
   *
   * @param ineligible whether the director cannot serve the instance's clients
   */
  public Fitness fitness(boolean ineligible) {
    if (linkLost) {
      return Fitness.LINK_LOST;
    }
    return ineligible ? Fitness.INELIGIBLE : Fitness.FIT;
  }

  /**
   * Records a copy from the second path, and returns whether its advert counts in the election. The
   * advert of a less fit master does not, so that this director takes over as it would without a
   * second path. But a master without its link is no less fit if our own link has just been down,
   * because the two ends of a cable fail and recover at different times.
   */
  public boolean onCopy(
      Fitness sender, boolean ineligible, int priority, long intervalNanos, long nowNanos) {
    if (sender == Fitness.LINK_LOST || priority == 0) {
      otherMasterUntilNanos = VrrpTimers.NONE;
    } else {
      onOtherMaster(intervalNanos, nowNanos);
    }
    return !sender.isWorseThan(fitness(ineligible))
        || (sender == Fitness.LINK_LOST && nowNanos - linkDownAtNanos < LINK_GRACE_NANOS);
  }

  /** Records a sign of another master, such as a peer's ARP answer for the VIP. */
  public void onOtherMaster(long intervalNanos, long nowNanos) {
    if (linkLost) {
      otherMasterUntilNanos = nowNanos + OTHER_MASTER_INTERVALS * intervalNanos;
    }
  }

  /** Handles the passage of time, and returns whether an ARP probe for the VIP is due. */
  public boolean tick(long intervalNanos, long nowNanos) {
    if (otherMasterUntilNanos <= nowNanos) {
      otherMasterUntilNanos = VrrpTimers.NONE;
    }
    if (nowNanos < probeAtNanos) {
      return false;
    }
    probeAtNanos = nowNanos + intervalNanos;
    return true;
  }

  /** Returns when {@link #tick} must be called, or {@code VrrpTimers.NONE}. */
  public long deadlineNanos() {
    return Math.min(probeAtNanos, otherMasterUntilNanos);
  }

  /**
   * Returns the current verdict.
   *
   * @param proven whether each peer is known to be reachable on the second path while it runs
   */
  public Verdict verdict(boolean proven) {
    if (!linkLost) {
      return Verdict.LINKED;
    }
    if (otherMasterUntilNanos != VrrpTimers.NONE) {
      return Verdict.YIELDS;
    }
    return proven ? Verdict.CONTINUES : Verdict.UNPROVEN;
  }
}
