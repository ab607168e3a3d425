package dev.sluice.vrrp.machine;

import dev.sluice.vrrp.VrrpState;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * An instance's VRRP state with the data that only this state has. All times are nanoseconds of the
 * monotonic clock; {@link VrrpTimers#NONE} is a timer that is off.
 */
public sealed interface Phase {
  /** The state's name. */
  VrrpState kind();

  /** The time at which {@link MachineEvent.TimerExpired} is due. */
  long deadlineNanos();

  /** Before the start, or (no deadline) waiting for the first result of scripts. */
  record Init(long startAtNanos) implements Phase {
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
   * Another router is master, or none yet.
   *
   * @param downAtNanos Master_Down_Timer
   * @param masterIntervalNanos Master_Adver_Interval
   * @param heard the last advert that counted; null: none yet
   * @param takeover the reason for a takeover that is under way, and what it waits for
   * @param delays before a living master with a lower priority is replaced
   * @param punctuality whether we are on time ourselves while the master is silent
   * @param bfdLoss set while BFD no longer hears the master
   * @param steppedDown an owner that yields to another router that claims to be owner
   */
  record Backup(
      long downAtNanos,
      long masterIntervalNanos,
      @Nullable MasterHeard heard,
      Takeover takeover,
      Delays delays,
      Punctuality punctuality,
      @Nullable BfdLoss bfdLoss,
      boolean steppedDown)
      implements Phase {

    /** BACKUP that has heard nobody yet. */
    Backup(long downAtNanos, long masterIntervalNanos) {
      this(
          downAtNanos,
          masterIntervalNanos,
          /* heard= */ null,
          Takeover.NONE,
          Delays.NONE,
          Punctuality.UNKNOWN,
          /* bfdLoss= */ null,
          /* steppedDown= */ false);
    }

    /** The router heard last; null: none. */
    public @Nullable InetAddress master() {
      return heard == null ? null : heard.address();
    }

    /** The priority of the router heard last; 0: it said that it leaves, or there is none. */
    public int masterPriority() {
      return heard == null ? 0 : heard.priority();
    }

    @Nullable Judgement judgement() {
      return heard == null ? null : heard.judgement();
    }

    /** Our timer expired, but the sync group is not ready. */
    public boolean wantsMaster() {
      return takeover.awaitsGroup();
    }

    /** End of preempt_delay; NONE: no lower advert seen yet. */
    public long preemptAtNanos() {
      return delays.preemptAtNanos();
    }

    /** Whether a living master is heard, and we leave it in place. */
    boolean follows() {
      return masterPriority() > 0 && judgement() != null && judgement() != Judgement.LOWER;
    }

    /** Whether the master that we follow said that it leaves. */
    public boolean released() {
      return heard != null && heard.priority() == 0;
    }

    @Override
    public VrrpState kind() {
      return VrrpState.BACKUP;
    }

    /** The end of the silence after which the master counts as dead. */
    public long silenceEndsNanos() {
      // A master that said that it leaves is gone, however long we slept.
      return released() ? downAtNanos : Math.max(downAtNanos, punctuality.listenUntilNanos());
    }

    @Override
    public long deadlineNanos() {
      return Math.min(silenceEndsNanos(), punctuality.lookAtNanos());
    }

    Backup downAt(long nanos) {
      return new Backup(
          nanos, masterIntervalNanos, heard, takeover, delays, punctuality, bfdLoss, steppedDown);
    }

    Backup masterInterval(long nanos) {
      return new Backup(
          downAtNanos, nanos, heard, takeover, delays, punctuality, bfdLoss, steppedDown);
    }

    Backup hearing(MasterHeard master) {
      return new Backup(
          downAtNanos,
          masterIntervalNanos,
          master,
          takeover,
          delays,
          punctuality,
          bfdLoss,
          steppedDown);
    }

    Backup with(Takeover next) {
      return new Backup(
          downAtNanos, masterIntervalNanos, heard, next, delays, punctuality, bfdLoss, steppedDown);
    }

    Backup with(Delays next) {
      return new Backup(
          downAtNanos,
          masterIntervalNanos,
          heard,
          takeover,
          next,
          punctuality,
          bfdLoss,
          steppedDown);
    }

    Backup with(Punctuality next) {
      return new Backup(
          downAtNanos, masterIntervalNanos, heard, takeover, delays, next, bfdLoss, steppedDown);
    }

    Backup lostByBfd(@Nullable BfdLoss loss) {
      return new Backup(
          downAtNanos,
          masterIntervalNanos,
          heard,
          takeover,
          delays,
          punctuality,
          loss,
          steppedDown);
    }

    Backup steppedDown(boolean yes) {
      return new Backup(
          downAtNanos, masterIntervalNanos, heard, takeover, delays, punctuality, bfdLoss, yes);
    }
  }

  /** The meaning of an advert for a BACKUP. */
  enum Judgement {
    HIGHER("has the higher priority"),
    EQUAL("has our priority and was there first"),
    NOPREEMPT("has the lower priority, and stays because of nopreempt"),
    ORDERED("has the lower priority, and stays because this router is drained (switchover)"),
    BARRED("has the lower priority, and stays because "),
    UNFIT("has the lower priority, and stays because "),
    DELAYED("has the lower priority: we take over after preempt_delay"),
    UNPREPARED(
        "has the lower priority: we take over once its connections are in sync and"
            + " dead servers have been rechecked"),
    LOWER("has the lower priority: we take over when the timer expires");

    final String words;

    Judgement(String words) {
      this.words = words;
    }
  }

  /**
   * The last advert of a master.
   *
   * @param priority 0: it said that it leaves
   * @param judgement null: not judged, as it left or made us BACKUP
   */
  record MasterHeard(
      InetAddress address, int priority, long atNanos, @Nullable Judgement judgement) {}

  /**
   * A takeover under way.
   *
   * @param relieves the master's priority has fallen below ours, and we relieve it
   * @param awaitsGroup our timer expired, but the sync group is not ready
   * @param awaitsPlane our timer expired while the plane was being loaded: MASTER when that is done
   */
  record Takeover(boolean relieves, boolean awaitsGroup, boolean awaitsPlane) {
    static final Takeover NONE = new Takeover(false, false, false);

    Takeover relieving(boolean yes) {
      return new Takeover(yes, awaitsGroup, awaitsPlane);
    }

    Takeover awaitingGroup(boolean yes) {
      return new Takeover(relieves, yes, awaitsPlane);
    }

    Takeover awaitingPlane(boolean yes) {
      return new Takeover(relieves, awaitsGroup, yes);
    }
  }

  /**
   * The time that a living master with a lower priority is left. All are NONE until such an advert
   * is seen.
   *
   * @param preemptAtNanos end of preempt_delay
   * @param connectionsAtNanos end of the wait for its connections
   * @param caughtUpAtNanos end of the wait after this router has stalled as master
   */
  record Delays(long preemptAtNanos, long connectionsAtNanos, long caughtUpAtNanos) {
    static final Delays NONE = new Delays(VrrpTimers.NONE, VrrpTimers.NONE, VrrpTimers.NONE);

    boolean isCatchingUp(long now) {
      return caughtUpAtNanos != VrrpTimers.NONE && now < caughtUpAtNanos;
    }
  }

  /**
   * Whether this router is awake enough to call its master silent.
   *
   * @param listenUntilNanos after we were held up or adverts were lost: until then a living master
   *     would have spoken
   * @param lookAtNanos when we look next whether we are on time; NONE: the master speaks, or is not
   *     known
   * @param doubts how often in this silence we were late by less than an interval, and took it for
   *     being held up
   */
  record Punctuality(long listenUntilNanos, long lookAtNanos, int doubts) {
    static final Punctuality UNKNOWN = new Punctuality(0, VrrpTimers.NONE, 0);

    Punctuality lookAt(long nanos) {
      return new Punctuality(listenUntilNanos, nanos, doubts);
    }
  }

  /**
   * A master that BFD no longer hears.
   *
   * @param sinceNanos when BFD heard it last
   * @param downAtBeforeNanos Master_Down_Timer without BFD: it counts again when the master answers
   */
  record BfdLoss(InetAddress master, long sinceNanos, long downAtBeforeNanos) {}

  /**
   * We forward for the addresses.
   *
   * @param sinceNanos the start of this period
   * @param advertAtNanos Adver_Timer
   * @param advertsSent in this period
   * @param listening we overslept, and hear first whether another speaks
   * @param oversleptReported the operator knows that we overslept
   * @param rival the other master heard last; null: none in this period
   * @param rogue another router that claims to own the addresses; null: none
   */
  record Master(
      long sinceNanos,
      long advertAtNanos,
      long advertsSent,
      Announcements announcements,
      boolean listening,
      boolean oversleptReported,
      @Nullable Rival rival,
      @Nullable RogueOwner rogue,
      Bids bids)
      implements Phase {

    /** MASTER that has just sent its first advert. */
    Master(long sinceNanos, long advertAtNanos, Announcements announcements) {
      this(
          sinceNanos,
          advertAtNanos,
          1,
          announcements,
          /* listening= */ false,
          /* oversleptReported= */ false,
          /* rival= */ null,
          /* rogue= */ null,
          Bids.NONE);
    }

    @Override
    public VrrpState kind() {
      return VrrpState.MASTER;
    }

    @Override
    public long deadlineNanos() {
      if (listening) {
        return advertAtNanos;
      }
      long repair = rival == null ? VrrpTimers.NONE : rival.repairAtNanos();
      return Math.min(Math.min(advertAtNanos, repair), announcements.firstNanos());
    }

    /** An advert was sent; the next one is due then. */
    Master spoke(long nextAtNanos) {
      return new Master(
          sinceNanos,
          nextAtNanos,
          advertsSent + 1,
          announcements,
          false,
          oversleptReported,
          rival,
          rogue,
          bids);
    }

    /** Sends nothing until then; the operator has been warned. */
    Master listeningUntil(long nanos) {
      return new Master(
          sinceNanos,
          nanos,
          advertsSent,
          announcements,
          /* listening= */ true,
          /* oversleptReported= */ true,
          rival,
          rogue,
          bids);
    }

    Master advertAt(long nanos) {
      return new Master(
          sinceNanos,
          nanos,
          advertsSent,
          announcements,
          listening,
          oversleptReported,
          rival,
          rogue,
          bids);
    }

    Master with(Announcements next) {
      return new Master(
          sinceNanos,
          advertAtNanos,
          advertsSent,
          next,
          listening,
          oversleptReported,
          rival,
          rogue,
          bids);
    }

    Master with(Rival next) {
      return new Master(
          sinceNanos,
          advertAtNanos,
          advertsSent,
          announcements,
          listening,
          oversleptReported,
          next,
          rogue,
          bids);
    }

    Master with(Bids next) {
      return new Master(
          sinceNanos,
          advertAtNanos,
          advertsSent,
          announcements,
          listening,
          oversleptReported,
          rival,
          rogue,
          next);
    }

    Master rogue(@Nullable RogueOwner next) {
      return new Master(
          sinceNanos,
          advertAtNanos,
          advertsSent,
          announcements,
          listening,
          oversleptReported,
          rival,
          next,
          bids);
    }
  }

  /**
   * The times at which a MASTER announces its addresses.
   *
   * @param secondAtNanos the second burst after the takeover
   * @param lowerAtNanos the second burst after a lower-priority advert
   * @param refreshAtNanos the periodic one
   */
  record Announcements(long secondAtNanos, long lowerAtNanos, long refreshAtNanos) {
    long firstNanos() {
      return Math.min(refreshAtNanos, Math.min(secondAtNanos, lowerAtNanos));
    }

    Announcements lowerAt(long nanos) {
      return new Announcements(secondAtNanos, nanos, refreshAtNanos);
    }

    Announcements refreshAt(long nanos) {
      return new Announcements(secondAtNanos, lowerAtNanos, nanos);
    }
  }

  /**
   * Another router that speaks as master while we are.
   *
   * @param address the sender of the adverts
   * @param firstNanos the time of the first one in this conflict
   * @param lastNanos the time of the last one
   * @param losing how many of them lost against us
   * @param repairAtNanos when the addresses are announced again because of it
   * @param secondRepair that will be the second time
   */
  record Rival(
      InetAddress address,
      long firstNanos,
      long lastNanos,
      int losing,
      long repairAtNanos,
      boolean secondRepair) {
    Rival(InetAddress address, long nowNanos) {
      this(address, nowNanos, nowNanos, 0, VrrpTimers.NONE, false);
    }

    Rival heardAt(long nanos) {
      return new Rival(address, firstNanos, nanos, losing, repairAtNanos, secondRepair);
    }

    Rival loses() {
      return new Rival(address, firstNanos, lastNanos, losing + 1, repairAtNanos, secondRepair);
    }

    Rival repairAt(long nanos, boolean second) {
      return new Rival(address, firstNanos, lastNanos, losing, nanos, second);
    }
  }

  /**
   * Another router with priority 255.
   *
   * @param patienceUntilNanos until then it may notice us and leave
   * @param advertsBefore our count of adverts when we first heard it
   */
  record RogueOwner(InetAddress address, long patienceUntilNanos, long advertsBefore) {}

  /**
   * Better routers that want to be MASTER against nopreempt_strict, all together.
   *
   * @param lastNanos the last advert of one; NONE: there was none
   * @param holdUntilNanos until then we resist
   * @param answeredNanos our last answer
   */
  record Bids(long lastNanos, long holdUntilNanos, long answeredNanos) {
    static final Bids NONE = new Bids(VrrpTimers.NONE, 0, 0);
  }

  /** At least one fault. */
  record Fault() implements Phase {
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
