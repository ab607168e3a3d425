package dev.sluice.vrrp.machine;

import dev.sluice.vrrp.VrrpState;
import java.net.InetAddress;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The VRRP state of an instance ({@link Init}, {@link Backup}, {@link Master} or {@link Fault}),
 * together with the timers and the data that exist only in that state.
 *
 * <p>A phase is the central part of an {@link InstanceState}. All records here are immutable, and
 * {@link VrrpMachine} replaces them as events arrive. All times are nanoseconds of the monotonic
 * clock, and {@link VrrpTimers#NONE} means that a timer is off.
 */
public sealed interface VrrpPhase {
  /** Returns the VRRP state that this phase represents. */
  VrrpState kind();

  /**
   * Returns the time at which the instance needs its next {@link VrrpMachineEvent.TimerExpired}.
   */
  long deadlineNanos();

  /**
   * The instance has not started yet. It waits until {@code startAtNanos} or, if that is {@link
   * VrrpTimers#NONE}, for the first results of its scripts and programs.
   */
  record Init(long startAtNanos) implements VrrpPhase {
    @Override
    public VrrpState kind() {
      return VrrpState.INIT;
    }

    @Override
    public long deadlineNanos() {
      return startAtNanos;
    }
  }

  /**
   * Another router is master, or no master is known yet.
   *
   * @param downAtNanos when the Master_Down_Timer expires
   * @param masterIntervalNanos the master's advert interval (Master_Adver_Interval)
   * @param lastAdvert the last advert that was not ignored, or null if there was none
   * @param takeover the state of a takeover in progress
   * @param delays the waits before a live master with a lower priority is preempted
   * @param stallCheck the state of the check that this router has not stalled while the master is
   *     silent
   * @param bfdLoss set while BFD has lost contact with the master, and null otherwise
   * @param yieldsToOwner whether this address owner has yielded to another router that also claims
   *     to be the owner
   */
  record Backup(
      long downAtNanos,
      long masterIntervalNanos,
      @Nullable LastAdvert lastAdvert,
      Takeover takeover,
      PreemptDelays delays,
      StallCheck stallCheck,
      @Nullable BfdLoss bfdLoss,
      boolean yieldsToOwner)
      implements VrrpPhase {

    /** Creates the phase of a BACKUP that has not received any advert yet. */
    Backup(long downAtNanos, long masterIntervalNanos) {
      this(
          downAtNanos,
          masterIntervalNanos,
          /* lastAdvert= */ null,
          Takeover.NONE,
          PreemptDelays.NONE,
          StallCheck.UNKNOWN,
          /* bfdLoss= */ null,
          /* yieldsToOwner= */ false);
    }

    /** Returns the sender of the last advert, or null if there was none. */
    public @Nullable InetAddress master() {
      return lastAdvert == null ? null : lastAdvert.address();
    }

    /** Returns the priority in the last advert, or 0 if the master has resigned or is unknown. */
    public int masterPriority() {
      return lastAdvert == null ? 0 : lastAdvert.priority();
    }

    @Nullable PreemptDecision preemptDecision() {
      return lastAdvert == null ? null : lastAdvert.decision();
    }

    /** Returns whether the Master_Down_Timer has expired, but the sync group is not ready yet. */
    public boolean wantsMaster() {
      return takeover.awaitsGroup();
    }

    /**
     * Returns the end of {@code preempt_delay}, or {@link VrrpTimers#NONE} if that delay has not
     * started.
     */
    public long preemptAtNanos() {
      return delays.preemptAtNanos();
    }

    /**
     * Returns whether a live master sends adverts, and this router has decided not to preempt it.
     */
    boolean followsLiveMaster() {
      return masterPriority() > 0
          && preemptDecision() != null
          && preemptDecision() != PreemptDecision.PREEMPT;
    }

    /** Returns whether the master has resigned with priority 0. */
    public boolean masterResigned() {
      return lastAdvert != null && lastAdvert.priority() == 0;
    }

    @Override
    public VrrpState kind() {
      return VrrpState.BACKUP;
    }

    /**
     * Returns the time at which the master counts as dead: the Master_Down_Timer, extended by any
     * wait after a stall.
     */
    public long silenceEndsNanos() {
      // A master that has resigned is gone, however long this router has stalled.
      return masterResigned() ? downAtNanos : Math.max(downAtNanos, stallCheck.listenUntilNanos());
    }

    @Override
    public long deadlineNanos() {
      return Math.min(silenceEndsNanos(), stallCheck.nextCheckAtNanos());
    }

    Backup withDownAt(long nanos) {
      return new Backup(
          nanos,
          masterIntervalNanos,
          lastAdvert,
          takeover,
          delays,
          stallCheck,
          bfdLoss,
          yieldsToOwner);
    }

    Backup withMasterInterval(long nanos) {
      return new Backup(
          downAtNanos, nanos, lastAdvert, takeover, delays, stallCheck, bfdLoss, yieldsToOwner);
    }

    Backup withLastAdvert(LastAdvert advert) {
      return new Backup(
          downAtNanos,
          masterIntervalNanos,
          advert,
          takeover,
          delays,
          stallCheck,
          bfdLoss,
          yieldsToOwner);
    }

    Backup with(Takeover next) {
      return new Backup(
          downAtNanos,
          masterIntervalNanos,
          lastAdvert,
          next,
          delays,
          stallCheck,
          bfdLoss,
          yieldsToOwner);
    }

    Backup with(PreemptDelays next) {
      return new Backup(
          downAtNanos,
          masterIntervalNanos,
          lastAdvert,
          takeover,
          next,
          stallCheck,
          bfdLoss,
          yieldsToOwner);
    }

    Backup with(StallCheck next) {
      return new Backup(
          downAtNanos,
          masterIntervalNanos,
          lastAdvert,
          takeover,
          delays,
          next,
          bfdLoss,
          yieldsToOwner);
    }

    Backup withBfdLoss(@Nullable BfdLoss loss) {
      return new Backup(
          downAtNanos,
          masterIntervalNanos,
          lastAdvert,
          takeover,
          delays,
          stallCheck,
          loss,
          yieldsToOwner);
    }

    Backup yieldsToOwner(boolean value) {
      return new Backup(
          downAtNanos,
          masterIntervalNanos,
          lastAdvert,
          takeover,
          delays,
          stallCheck,
          bfdLoss,
          value);
    }
  }

  /**
   * What a BACKUP decides from the master's advert. Only {@link #PREEMPT} leads to a preemption.
   * Every other constant is a reason to leave the master in place, which its description explains.
   * {@link #INELIGIBLE} means that this host cannot forward the instance's traffic, and {@link
   * #BLOCKED} that the daemon forbids the preemption for another reason.
   */
  enum PreemptDecision {
    HIGHER("has the higher priority"),
    EQUAL("has our priority and was there first"),
    NOPREEMPT("has the lower priority, and stays because of nopreempt"),
    STANDBY("has the lower priority, and stays because this router is drained (switchover)"),
    INELIGIBLE("has the lower priority, and stays because "),
    BLOCKED("has the lower priority, and stays because "),
    DELAYED("has the lower priority: we take over after preempt_delay"),
    AWAITING_SYNC(
        "has the lower priority: we take over once its connections are in sync and"
            + " dead servers have been rechecked"),
    PREEMPT("has the lower priority: we take over when the timer expires");

    /**
     * The phrase that follows the master's address in a recorded decision. For {@code INELIGIBLE}
     * and {@code BLOCKED}, the specific reason is appended.
     */
    final String description;

    PreemptDecision(String description) {
      this.description = description;
    }
  }

  /**
   * The last advert that a BACKUP has received from a master.
   *
   * @param priority the master's priority, or 0 if it has resigned
   * @param decision what the backup decided from the advert; null if the advert had priority 0, or
   *     is the one that made this router BACKUP
   */
  record LastAdvert(
      InetAddress address, int priority, long atNanos, @Nullable PreemptDecision decision) {}

  /**
   * The state of a takeover in progress.
   *
   * @param fastPreempt whether the timer was shortened because the master's priority has fallen
   *     below the local one
   * @param awaitsGroup whether the timer has expired, but the sync group is not ready yet
   * @param awaitsPlane whether the timer has expired while the data plane was loading, so that the
   *     takeover happens when the load ends
   */
  record Takeover(boolean fastPreempt, boolean awaitsGroup, boolean awaitsPlane) {
    static final Takeover NONE = new Takeover(false, false, false);

    Takeover withFastPreempt(boolean value) {
      return new Takeover(value, awaitsGroup, awaitsPlane);
    }

    Takeover withAwaitsGroup(boolean value) {
      return new Takeover(fastPreempt, value, awaitsPlane);
    }

    Takeover withAwaitsPlane(boolean value) {
      return new Takeover(fastPreempt, awaitsGroup, value);
    }
  }

  /**
   * The deadlines before which a live master with a lower priority is not preempted. Each is {@link
   * VrrpTimers#NONE} until its wait starts.
   *
   * @param preemptAtNanos the end of {@code preempt_delay}
   * @param connectionsAtNanos the end of the wait for the master's connections to be replicated to
   *     this host
   * @param caughtUpAtNanos the end of the minimum wait for those connections after this router has
   *     stalled as master and found a successor
   */
  record PreemptDelays(long preemptAtNanos, long connectionsAtNanos, long caughtUpAtNanos) {
    static final PreemptDelays NONE =
        new PreemptDelays(VrrpTimers.NONE, VrrpTimers.NONE, VrrpTimers.NONE);

    boolean isCatchingUp(long now) {
      return caughtUpAtNanos != VrrpTimers.NONE && now < caughtUpAtNanos;
    }
  }

  /**
   * The state with which a BACKUP distinguishes a silent master from a stall of its own, such as a
   * paused VM, during which it could not receive adverts.
   *
   * @param listenUntilNanos after a stall or packet loss, the time by which a live master would
   *     have sent another advert. No takeover happens before it. 0 if there was no stall or loss.
   * @param nextCheckAtNanos when the backup next checks whether it runs on time, or {@link
   *     VrrpTimers#NONE} if no check is scheduled
   * @param shortStalls how many stalls of at most one interval have postponed the takeover since
   *     the last advert
   */
  record StallCheck(long listenUntilNanos, long nextCheckAtNanos, int shortStalls) {
    static final StallCheck UNKNOWN = new StallCheck(0, VrrpTimers.NONE, 0);

    StallCheck withNextCheckAt(long nanos) {
      return new StallCheck(listenUntilNanos, nanos, shortStalls);
    }
  }

  /**
   * Records that BFD has lost contact with the master.
   *
   * @param sinceNanos when the master's last BFD packet arrived
   * @param originalDownAtNanos the Master_Down_Timer before BFD shortened it, which is restored if
   *     the master responds
   */
  record BfdLoss(InetAddress master, long sinceNanos, long originalDownAtNanos) {}

  /**
   * This router is master, and owns the virtual addresses.
   *
   * @param sinceNanos when this period as MASTER began
   * @param advertAtNanos when the Adver_Timer expires
   * @param advertsSent the number of adverts sent in this period
   * @param garpTimers when gratuitous ARP is sent next
   * @param listeningAfterStall whether this router has stalled, and sends nothing until it knows
   *     whether another router has taken over
   * @param stallReported whether the operator has been warned of a stall in this period
   * @param otherMaster the other master seen most recently, or null if there was none in this
   *     period
   * @param otherOwner another router that claims to be the address owner, or null if there is none
   * @param preemptAttempts the attempts of better routers to preempt despite {@code
   *     nopreempt_strict}
   */
  record Master(
      long sinceNanos,
      long advertAtNanos,
      long advertsSent,
      GarpTimers garpTimers,
      boolean listeningAfterStall,
      boolean stallReported,
      @Nullable OtherMaster otherMaster,
      @Nullable OtherOwner otherOwner,
      PreemptAttempts preemptAttempts)
      implements VrrpPhase {

    /** Creates the phase of a MASTER that has just sent its first advert. */
    Master(long sinceNanos, long advertAtNanos, GarpTimers garpTimers) {
      this(
          sinceNanos,
          advertAtNanos,
          1,
          garpTimers,
          /* listeningAfterStall= */ false,
          /* stallReported= */ false,
          /* otherMaster= */ null,
          /* otherOwner= */ null,
          PreemptAttempts.NONE);
    }

    @Override
    public VrrpState kind() {
      return VrrpState.MASTER;
    }

    @Override
    public long deadlineNanos() {
      if (listeningAfterStall) {
        return advertAtNanos;
      }
      long repair = otherMaster == null ? VrrpTimers.NONE : otherMaster.repairAtNanos();
      return Math.min(Math.min(advertAtNanos, repair), garpTimers.earliestNanos());
    }

    /**
     * Returns a copy that counts one more advert, ends any listening, and schedules the next
     * advert.
     */
    Master withAdvertSent(long nextAtNanos) {
      return new Master(
          sinceNanos,
          nextAtNanos,
          advertsSent + 1,
          garpTimers,
          false,
          stallReported,
          otherMaster,
          otherOwner,
          preemptAttempts);
    }

    /**
     * Returns a copy that sends nothing until the given time, and notes that the stall has been
     * reported.
     */
    Master listeningUntil(long nanos) {
      return new Master(
          sinceNanos,
          nanos,
          advertsSent,
          garpTimers,
          /* listeningAfterStall= */ true,
          /* stallReported= */ true,
          otherMaster,
          otherOwner,
          preemptAttempts);
    }

    Master withAdvertAt(long nanos) {
      return new Master(
          sinceNanos,
          nanos,
          advertsSent,
          garpTimers,
          listeningAfterStall,
          stallReported,
          otherMaster,
          otherOwner,
          preemptAttempts);
    }

    Master with(GarpTimers next) {
      return new Master(
          sinceNanos,
          advertAtNanos,
          advertsSent,
          next,
          listeningAfterStall,
          stallReported,
          otherMaster,
          otherOwner,
          preemptAttempts);
    }

    Master with(OtherMaster next) {
      return new Master(
          sinceNanos,
          advertAtNanos,
          advertsSent,
          garpTimers,
          listeningAfterStall,
          stallReported,
          next,
          otherOwner,
          preemptAttempts);
    }

    Master with(PreemptAttempts next) {
      return new Master(
          sinceNanos,
          advertAtNanos,
          advertsSent,
          garpTimers,
          listeningAfterStall,
          stallReported,
          otherMaster,
          otherOwner,
          next);
    }

    Master otherOwner(@Nullable OtherOwner next) {
      return new Master(
          sinceNanos,
          advertAtNanos,
          advertsSent,
          garpTimers,
          listeningAfterStall,
          stallReported,
          otherMaster,
          next,
          preemptAttempts);
    }
  }

  /**
   * The times at which a MASTER sends further bursts of gratuitous ARP (GARP).
   *
   * @param secondBurstAtNanos the second burst after the takeover
   * @param lowerPrioBurstAtNanos the second burst after an advert with a lower priority
   * @param refreshAtNanos the next periodic burst
   */
  record GarpTimers(long secondBurstAtNanos, long lowerPrioBurstAtNanos, long refreshAtNanos) {
    long earliestNanos() {
      return Math.min(refreshAtNanos, Math.min(secondBurstAtNanos, lowerPrioBurstAtNanos));
    }

    GarpTimers withLowerPrioBurstAt(long nanos) {
      return new GarpTimers(secondBurstAtNanos, nanos, refreshAtNanos);
    }

    GarpTimers withRefreshAt(long nanos) {
      return new GarpTimers(secondBurstAtNanos, lowerPrioBurstAtNanos, nanos);
    }
  }

  /**
   * Another router that sends adverts while this router is MASTER.
   *
   * @param address the source address of its adverts
   * @param firstAdvertNanos the time of its first advert in this conflict
   * @param lastAdvertNanos the time of its last advert
   * @param losingAdverts how many of its adverts have lost the election against this router
   * @param repairAtNanos when gratuitous ARP is sent again, to repair the ARP caches that the other
   *     master may have changed
   * @param secondRepair whether that burst is the second and last one
   * @param further the conflicts with other routers that are master at the same time
   */
  record OtherMaster(
      InetAddress address,
      long firstAdvertNanos,
      long lastAdvertNanos,
      int losingAdverts,
      long repairAtNanos,
      boolean secondRepair,
      List<OtherMaster> further) {
    /** Bounds the work for each advert, however many source addresses a sender uses. */
    private static final int MAX_OTHER_MASTERS = 16;

    OtherMaster(InetAddress address, long nowNanos) {
      this(address, nowNanos, nowNanos, 0, VrrpTimers.NONE, false, List.of());
    }

    /**
     * Returns the conflict with the sender of an advert, which is new unless that sender was heard
     * within the timeout. The conflicts with other senders go on meanwhile.
     */
    OtherMaster turnTo(InetAddress sender, long nowNanos, long timeoutNanos) {
      List<OtherMaster> live =
          Stream.concat(Stream.of(withFurther(List.of())), further.stream())
              .filter(other -> nowNanos - other.lastAdvertNanos <= timeoutNanos)
              .limit(MAX_OTHER_MASTERS)
              .toList();
      return live.stream()
          .filter(other -> other.address.equals(sender))
          .findFirst()
          .orElseGet(() -> new OtherMaster(sender, nowNanos))
          .withFurther(live.stream().filter(other -> !other.address.equals(sender)).toList());
    }

    private OtherMaster withFurther(List<OtherMaster> others) {
      return new OtherMaster(
          address,
          firstAdvertNanos,
          lastAdvertNanos,
          losingAdverts,
          repairAtNanos,
          secondRepair,
          others);
    }

    OtherMaster withLastAdvertAt(long nanos) {
      return new OtherMaster(
          address, firstAdvertNanos, nanos, losingAdverts, repairAtNanos, secondRepair, further);
    }

    OtherMaster withLosingAdvert() {
      return new OtherMaster(
          address,
          firstAdvertNanos,
          lastAdvertNanos,
          losingAdverts + 1,
          repairAtNanos,
          secondRepair,
          further);
    }

    OtherMaster withRepairAt(long nanos, boolean second) {
      return new OtherMaster(
          address, firstAdvertNanos, lastAdvertNanos, losingAdverts, nanos, second, further);
    }
  }

  /**
   * Another router that also has the address owner's priority 255, which is a configuration error.
   *
   * @param yieldDeadlineNanos the time by which that router should have noticed this one and
   *     yielded
   * @param advertsSentBefore how many adverts this router had sent when it first saw the other one
   */
  record OtherOwner(InetAddress address, long yieldDeadlineNanos, long advertsSentBefore) {}

  /**
   * The combined attempts of all better routers to preempt this master despite {@code
   * nopreempt_strict}.
   *
   * @param lastAttemptNanos the time of the last such advert, or {@link VrrpTimers#NONE} if there
   *     was none
   * @param resistUntilNanos the time until which this master refuses to yield
   * @param lastResponseNanos when this master last responded with an advert
   */
  record PreemptAttempts(long lastAttemptNanos, long resistUntilNanos, long lastResponseNanos) {
    static final PreemptAttempts NONE = new PreemptAttempts(VrrpTimers.NONE, 0, 0);
  }

  /** The instance has at least one fault, and takes no part in the election. */
  record Fault() implements VrrpPhase {
    @Override
    public VrrpState kind() {
      return VrrpState.FAULT;
    }

    @Override
    public long deadlineNanos() {
      return VrrpTimers.NONE;
    }
  }
}
