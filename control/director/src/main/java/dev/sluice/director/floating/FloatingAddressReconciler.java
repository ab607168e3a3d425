package dev.sluice.director.floating;

import dev.sluice.announce.provider.FloatingIpOperation;
import dev.sluice.announce.provider.FloatingIpResponse;
import dev.sluice.announce.provider.FloatingIpResponse.Holder;
import dev.sluice.announce.provider.FloatingIpResponse.Refused;
import dev.sluice.api.status.FloatingReport;
import dev.sluice.api.status.FloatingState;
import dev.sluice.config.model.address.FloatingAddress;
import dev.sluice.director.event.FloatingIpEvent;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.port.ClockReading;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.EffectOutbox;
import dev.sluice.linux.Addresses;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus;
import java.net.InetAddress;
import java.util.List;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one floating IP assigned to the VRRP master, through the cloud provider's API.
 *
 * <p>This is a control loop with at most one call in progress. Each call is a {@link
 * DirectorEffect.CallProvider}, whose result comes back as an input:
 *
 * <ul>
 *   <li>{@code READ} asks which host holds the address. Every director polls in this way.
 *   <li>{@code TAKE} moves the address to this director. A master calls it when another host, or
 *       none, holds the address, and then reads again to confirm the move.
 *   <li>{@code CHECK} verifies now and then that a move would be permitted ({@link
 *       CloudPermissionProbe}).
 * </ul>
 *
 * <p>A former master never releases the address, because that could undo the new master's call.
 * {@link CloudApiFailureTracker} computes the backoff after errors, {@link FloatingIpLossTracker}
 * slows down two masters that take the address from each other, and {@link FloatingStepDownPolicy}
 * decides when a master that cannot take the address steps down.
 *
 * <p>{@link FloatingAddressManager} creates the reconcilers, and {@link CloudApiCallScheduler}
 * starts their calls, on the core thread.
 */
final class FloatingAddressReconciler {
  /**
   * A time before any reading of the clock. It is only half of the minimum, so that {@code now -
   * LONG_AGO} does not overflow.
   */
  private static final long LONG_AGO = Long.MIN_VALUE / 2;

  /**
   * How long clients may still arrive after the API has reported a move, because a provider's
   * network may lag behind its API.
   */
  private static final long PROPAGATION_DELAY_NANOS = 2 * ClockReading.SECOND;

  /**
   * The factor by which polling slows down when the rate limit is nearly used up. The remaining
   * calls are kept for a failover.
   */
  private static final int LOW_QUOTA_SLOWDOWN = 4;

  /**
   * The maximum polling interval while the rate limit is nearly used up, unless a longer interval
   * is configured.
   */
  private static final long MAX_LOW_QUOTA_INTERVAL_NANOS = 120 * ClockReading.SECOND;

  /** This director's role in the VRRP instance that the address belongs to. */
  enum Role {
    MASTER,
    /**
     * Still MASTER, but it has sent priority 0 and waits for a successor. It does not take the
     * address.
     */
    RESIGNING,
    NOT_MASTER
  }

  final CloudApiFailureTracker failures = new CloudApiFailureTracker();
  final FloatingIpLossTracker losses = new FloatingIpLossTracker();
  final CloudPermissionProbe permissionProbe = new CloudPermissionProbe();
  final FloatingStepDownPolicy stepDownPolicy = new FloatingStepDownPolicy();
  private final EffectOutbox out;
  private FloatingAddress settings;
  private Role role = Role.NOT_MASTER;

  /**
   * How often the instance had become MASTER at its last update. Each period as MASTER is called a
   * term.
   */
  private long masterTerms;

  private @Nullable InetAddress master;

  private FloatingIpOperation plannedCall = FloatingIpOperation.READ;
  private @Nullable FloatingIpOperation runningCall;
  private long runningCallId;
  private long callCount;
  private long nextCallNanos;
  private long earliestTakeNanos = LONG_AGO;

  /** When this former master learned that another host has the address. */
  private long movedAwayNanos = LONG_AGO;

  /**
   * The number of {@code TAKE} calls since the last election, or since the address was last seen
   * here.
   */
  private int takeAttempts;

  /** Whether another director may hold the address, and no call has taken it since. */
  private boolean mayBeElsewhere;

  /** Whether a move to this director has succeeded since the last read. */
  private boolean takenSinceLastRead;

  /** When the VRRP master or the holder last changed. Polling is fastest just after that. */
  private long lastChangeNanos;

  private @Nullable Holder holder;
  private @Nullable ClockReading holderSince;
  private @Nullable ClockReading lastReadAt;
  private long moveCount;

  /**
   * Since when this master has not been confirmed as the holder. {@code ClockReading.NEVER} if it
   * is confirmed, or is not the master.
   */
  private long missingSinceNanos = ClockReading.NEVER;

  /**
   * When this director stopped being MASTER. It is reset to {@code ClockReading.NEVER} once another
   * host is known to hold the address.
   */
  private long leftMasterNanos = ClockReading.NEVER;

  FloatingAddressReconciler(FloatingAddress settings, EffectOutbox out, long now) {
    this.settings = settings;
    this.out = out;
    this.nextCallNanos = now;
    this.lastChangeNanos = now;
  }

  /**
   * Applies the settings of a reload, and retries everything at once, because operators reload
   * after they have replaced an API token.
   */
  void configure(FloatingAddress reloaded, long now) {
    if (!Objects.equals(settings.serverId(), reloaded.serverId())) {
      // The reload has changed this host's ID at the provider, and the address is still assigned to
      // the old ID. Do not count that as a loss to another master.
      missingSinceNanos = role == Role.MASTER ? now : missingSinceNanos;
      resetAfterElection(now);
    }
    settings = reloaded;
    permissionProbe.onReload();
    stepDownPolicy.onReload();
    if (losses.count() < 2) {
      earliestTakeNanos = LONG_AGO;
    }
    nextCallNanos = now;
  }

  /** Handles the state of the VRRP instance, which is null if the instance does not run. */
  void on(VrrpStatus.@Nullable Instance instance, long now) {
    Role previousRole = role;
    role =
        instance == null || instance.state() != VrrpState.MASTER
            ? Role.NOT_MASTER
            : isHandingOver(instance) ? Role.RESIGNING : Role.MASTER;
    // Updates can be skipped, so the instance may have left MASTER and returned since the last one.
    // Only the counter of terms shows that.
    boolean newTerm = instance != null && instance.masterTerms() != masterTerms;
    InetAddress currentMaster = instance == null ? null : instance.master();
    if (role == Role.MASTER && (previousRole != role || newTerm)) {
      missingSinceNanos = now;
      leftMasterNanos = ClockReading.NEVER;
      resetAfterElection(now);
    } else if (role == Role.NOT_MASTER && previousRole != role) {
      missingSinceNanos = ClockReading.NEVER;
      leftMasterNanos = now;
      stepDownPolicy.onLeftMaster(this, now);
      failures.clear(FloatingIpOperation.TAKE);
      resetAfterElection(now);
    } else if (role == Role.NOT_MASTER && !Objects.equals(currentMaster, master)) {
      resetAfterElection(now);
    }
    masterTerms = instance == null ? masterTerms : instance.masterTerms();
    if ((role == Role.NOT_MASTER && currentMaster != null)
        || (previousRole == Role.NOT_MASTER && master != null)) {
      stepDownPolicy.onOtherMaster();
    }
    master = currentMaster;
  }

  /**
   * Returns whether the master is handing its role over, and so must not take the address. A master
   * that resigns only because it cannot get the address keeps trying, because there may be no
   * backup. That exception ends when an operator's command puts the instance on standby.
   */
  private boolean isHandingOver(VrrpStatus.Instance instance) {
    return instance.resigning()
        && (stepDownPolicy.cause() == null || instance.standbySince() != null);
  }

  /**
   * Schedules an immediate read, and allows a move without backoff, because another director may
   * have been MASTER until now.
   */
  void resetAfterElection(long now) {
    losses.resetAfterElection(now);
    mayBeElsewhere = true;
    takeAttempts = 0;
    earliestTakeNanos = LONG_AGO;
    lastChangeNanos = now;
    plannedCall = FloatingIpOperation.READ;
    nextCallNanos = now;
  }

  /**
   * Returns the next call, or null while a call is in progress. Only a master takes the address; in
   * any other role it reads instead.
   */
  @Nullable FloatingIpOperation nextCall() {
    return runningCall != null
        ? null
        : plannedCall == FloatingIpOperation.TAKE && role != Role.MASTER
            ? FloatingIpOperation.READ
            : plannedCall;
  }

  /** Starts the next call. */
  void startCall(LongSupplier callIds) {
    FloatingIpOperation call = Objects.requireNonNull(nextCall());
    if (call == FloatingIpOperation.TAKE && takeAttempts++ == 0) {
      String from = holder == null || isHeldLocally() ? null : holder.holder();
      logEvent(new FloatingIpEvent.Taking(settings.address(), from));
    }
    runningCall = call;
    plannedCall = FloatingIpOperation.READ;
    nextCallNanos = ClockReading.NEVER;
    runningCallId = callIds.getAsLong();
    callCount++;
    out.add(new DirectorEffect.CallProvider(runningCallId, settings, call));
  }

  long nextDeadline() {
    return runningCall != null ? ClockReading.NEVER : nextCallNanos;
  }

  void on(DirectorInput.ProviderResponded input, ClockReading time) {
    FloatingIpOperation call = runningCall;
    if (call == null || input.callId() != runningCallId) {
      return;
    }
    runningCall = null;
    long nextNanos =
        switch (input.response()) {
          case Holder read -> onHolder(read, time);
          case FloatingIpResponse.Done _ -> onDone(call, time.nanos());
          case Refused refused -> onRefused(call, refused, time.nanos());
        };
    nextCallNanos = Math.min(nextCallNanos, nextNanos);
  }

  /** Handles the result of a read, and returns the time of the next call. */
  private long onHolder(Holder read, ClockReading time) {
    long now = time.nanos();
    failures.clear(FloatingIpOperation.READ);
    recordHolder(read, time);
    takenSinceLastRead = false;
    stepDownPolicy.onHolderKnown();
    mayBeElsewhere = !isHeldLocally();
    if (isHeldLocally()) {
      stepDownPolicy.onAddressAcquired();
      missingSinceNanos = ClockReading.NEVER;
      takeAttempts = 0;
      earliestTakeNanos = LONG_AGO;
      failures.clear(FloatingIpOperation.TAKE);
    } else if (role == Role.MASTER) {
      if (missingSinceNanos == ClockReading.NEVER) {
        missingSinceNanos = now;
        earliestTakeNanos = losses.recordLoss(read.holder(), intervalNanos(), now);
      }
      plannedCall = now >= earliestTakeNanos ? FloatingIpOperation.TAKE : FloatingIpOperation.READ;
      return Math.clamp(earliestTakeNanos, now, nextPollNanos(now));
    } else if (read.holder() != null && leftMasterNanos != ClockReading.NEVER) {
      movedAwayNanos = now;
      leftMasterNanos = ClockReading.NEVER;
    }
    // Probe the permission, unless an election or a reload during this call has scheduled another
    // read, which goes first.
    if (permissionProbe.shouldProbe(read.scarce(), now) && nextCallNanos == ClockReading.NEVER) {
      plannedCall = FloatingIpOperation.CHECK;
      return now;
    }
    return nextPollNanos(now);
  }

  private void recordHolder(Holder read, ClockReading time) {
    Holder before = holder;
    holder = read;
    lastReadAt = time;
    if (before == null || !Objects.equals(before.holder(), read.holder())) {
      holderSince = time;
      lastChangeNanos = time.nanos();
      moveCount += before == null ? 0 : 1;
      logEvent(
          new FloatingIpEvent.HolderChanged(
              settings.address(),
              before == null ? null : before.holder(),
              read.holder(),
              isHeldLocally()));
    }
  }

  /** Handles a successful move or permission check, and returns the time of the next call. */
  private long onDone(FloatingIpOperation call, long now) {
    failures.clear(call);
    if (call == FloatingIpOperation.CHECK) {
      permissionProbe.onPassed(now);
      return nextPollNanos(now);
    }
    permissionProbe.onMoved();
    stepDownPolicy.onAddressAcquired();
    takenSinceLastRead = true;
    // An election during the call has reset takeAttempts to 0. Another director may then have taken
    // the address after this move, so mayBeElsewhere stays true in that case.
    mayBeElsewhere &= takeAttempts == 0;
    // Back off before another move: reads may lag behind, and each needless move counts against the
    // provider's rate limit.
    delayTake(now + Math.min(ClockReading.SECOND << Math.min(takeAttempts, 12), intervalNanos()));
    return now;
  }

  /** Handles a failed call, and returns the time of the next call. */
  private long onRefused(FloatingIpOperation call, Refused refused, long now) {
    boolean urgent = missingSinceNanos != ClockReading.NEVER || isAwaitingMove(now);
    long retryAt = failures.recordFailure(call, refused, intervalNanos(), urgent, now);
    permissionProbe.onRefused(call, refused, retryAt);
    switch (call) {
      case READ -> {
        // Take the address without knowing its holder. Reads have their own rate limits and
        // permissions, and a needless move does no harm.
        if (role == Role.MASTER && mayBeElsewhere && now >= earliestTakeNanos) {
          plannedCall = FloatingIpOperation.TAKE;
          return now;
        }
        return retryAt;
      }
      case TAKE -> {
        if (role == Role.NOT_MASTER) {
          // This director left MASTER during the call, so no later move would clear this failure.
          failures.clear(call);
        }
        delayTake(retryAt);
        // Retry the move directly. A read in between would use up the next call that the rate limit
        // allows.
        if (refused.reason() == FloatingIpResponse.Reason.RATE_LIMITED && takeAttempts > 0) {
          plannedCall = FloatingIpOperation.TAKE;
          return retryAt;
        }
      }
      case CHECK -> {}
    }
    return Math.min(retryAt, nextPollNanos(now));
  }

  private void delayTake(long until) {
    // No backoff applies if an election during the call has reset the attempts.
    if (takeAttempts > 0) {
      earliestTakeNanos = until;
    }
  }

  /**
   * Returns the time of the next read. Polling is fast after a change, because a slow call of the
   * previous master may still take effect, and then slows down to the configured interval.
   */
  private long nextPollNanos(long now) {
    int slowdown = holder != null && holder.scarce() ? LOW_QUOTA_SLOWDOWN : 1;
    long maxInterval =
        slowdown == 1 ? intervalNanos() : Math.max(intervalNanos(), MAX_LOW_QUOTA_INTERVAL_NANOS);
    return now
        + (isAwaitingMove(now)
            ? ClockReading.SECOND / 2 * slowdown
            : Math.clamp(
                (now - lastChangeNanos) / 4 * slowdown,
                ClockReading.SECOND * slowdown,
                maxInterval));
  }

  private long intervalNanos() {
    return settings.interval().toNanos();
  }

  private void logEvent(FloatingIpEvent event) {
    out.addEvent(new JournalEvent.Floating(event));
  }

  /** Returns whether the provider's last response named this director as the holder. */
  boolean isHeldLocally() {
    return holder != null && holder.self().equals(holder.holder());
  }

  /**
   * Returns whether this former master still waits for the address to move away, which it does for
   * at most {@code switchover_wait}.
   */
  boolean isAwaitingMove(long now) {
    return leftMasterNanos != ClockReading.NEVER
        && now - leftMasterNanos < settings.switchoverWait().toNanos();
  }

  /**
   * Returns whether clients may still come to this former master: the address has not moved away
   * yet, or has only just moved.
   */
  boolean mayStillGetClients(long now) {
    return isAwaitingMove(now)
        || (role == Role.NOT_MASTER && now - movedAwayNanos < PROPAGATION_DELAY_NANOS);
  }

  /**
   * Returns whether the provider may deliver the address here: its holder is unknown, or is this
   * director, or a move has succeeded since the last read.
   */
  boolean mayBeHeldLocally() {
    return holder == null || isHeldLocally() || takenSinceLastRead;
  }

  /**
   * Returns whether the address must stay configured in the kernel, which may be the case even
   * after the instance has left MASTER.
   */
  boolean isNeeded(long now) {
    return role != Role.NOT_MASTER
        || mayStillGetClients(now)
        || (leftMasterNanos != ClockReading.NEVER && mayBeHeldLocally());
  }

  /**
   * Returns since when the provider has not confirmed the move for this director's last change of
   * role, or {@code ClockReading.NEVER} if it has.
   */
  long unconfirmedSince() {
    return Math.min(leftMasterNanos, missingSinceNanos);
  }

  FloatingAddress settings() {
    return settings;
  }

  boolean mayBeHeldElsewhere() {
    return mayBeElsewhere;
  }

  Role role() {
    return role;
  }

  /** Returns the result of the last successful read, or null if there has been none. */
  @Nullable Holder holder() {
    return holder;
  }

  @Nullable ClockReading holderSince() {
    return holderSince;
  }

  FloatingReport report(List<String> problems) {
    FloatingState state =
        unconfirmedSince() != ClockReading.NEVER
            ? FloatingState.MOVING
            : holder == null
                ? FloatingState.UNKNOWN
                : holder.holder() == null
                    ? FloatingState.UNASSIGNED
                    : isHeldLocally() ? FloatingState.HERE : FloatingState.ELSEWHERE;
    return new FloatingReport(
        Addresses.text(settings.address()),
        settings.provider().keyword(),
        settings.instance(),
        state,
        holder == null ? null : holder.holder(),
        holder == null ? settings.serverId() : holder.self(),
        holderSince == null ? null : holderSince.instant().toString(),
        lastReadAt == null ? null : lastReadAt.instant().toString(),
        problems,
        moveCount,
        callCount,
        failures.total());
  }
}
