package dev.sluice.director.floating;

import dev.sluice.announce.provider.ProviderAnswer;
import dev.sluice.announce.provider.ProviderAnswer.Holder;
import dev.sluice.announce.provider.ProviderAnswer.Refused;
import dev.sluice.announce.provider.ProviderCall;
import dev.sluice.api.status.FloatingReport;
import dev.sluice.api.status.FloatingState;
import dev.sluice.config.model.address.FloatingAddress;
import dev.sluice.director.event.FloatingEvent;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.Moment;
import dev.sluice.director.port.Outbox;
import dev.sluice.linux.Addresses;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus;
import java.net.InetAddress;
import java.util.List;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one floating address where the master is: ask who holds it, take it if needed, ask again.
 * One call at a time. It never releases the address, which could undo the winner's call.
 */
final class AddressLoop {
  private static final long LONG_AGO = Long.MIN_VALUE / 2;

  /** A provider's network may lag behind its API. */
  private static final long GRACE_NANOS = 2 * Moment.SECOND;

  /** The last calls of a rate limit are kept for a failover. */
  private static final int SCARCE_SLOWDOWN = 4;

  /** The longest pause between reads while that reserve is all that is left. */
  private static final long SCARCE_NANOS = 120 * Moment.SECOND;

  /** This director's part, as VRRP has it. */
  enum Role {
    MASTER,
    /** A master that waits for its successor. */
    OFFERING,
    OTHER
  }

  final Failures failures = new Failures();
  final Losses losses = new Losses();
  final Probes probes = new Probes();
  final Offers offers = new Offers();
  private final Outbox out;
  private FloatingAddress settings;
  private Role role = Role.OTHER;
  private long terms;
  private @Nullable InetAddress master;

  private ProviderCall next = ProviderCall.READ;
  private @Nullable ProviderCall running;
  private long number;
  private long calls;
  private long dueAt;
  private long takeAt = LONG_AGO;
  private long goneAt = LONG_AGO;
  private int takes;

  /** Another director may hold the address, and no call has taken it since. */
  private boolean inDoubt;

  /** A move has succeeded since the last read. */
  private boolean taken;

  /** When the address last had a reason to move. */
  private long changedAt;

  private @Nullable Holder holder;
  private @Nullable Moment holderSince;
  private @Nullable Moment readAt;
  private long moves;

  /** Since when this master is not known to hold the address. */
  private long missingSince = Moment.NEVER;

  /** When it ended to be MASTER, as long as nobody else is known to hold the address. */
  private long leftAt = Moment.NEVER;

  AddressLoop(FloatingAddress settings, Outbox out, long now) {
    this.settings = settings;
    this.out = out;
    this.dueAt = now;
    this.changedAt = now;
  }

  /** A reload tries everything again: it is what people do after they have changed a token. */
  void configure(FloatingAddress reloaded, long now) {
    if (!Objects.equals(settings.serverId(), reloaded.serverId())) {
      // The old ID's address was not taken from this master.
      missingSince = role == Role.MASTER ? now : missingSince;
      settle(now);
    }
    settings = reloaded;
    probes.onReload();
    offers.onReload();
    if (losses.count() < 2) {
      takeAt = LONG_AGO;
    }
    dueAt = now;
  }

  /** Takes the state of the instance; null: it does not run. */
  void on(VrrpStatus.@Nullable Instance instance, long now) {
    Role before = role;
    role =
        instance == null || instance.state() != VrrpState.MASTER
            ? Role.OTHER
            : isLeavingRole(instance) ? Role.OFFERING : Role.MASTER;
    // A director that hears late may have missed a whole term.
    boolean newTerm = instance != null && instance.terms() != terms;
    InetAddress heard = instance == null ? null : instance.master();
    if (role == Role.MASTER && (before != role || newTerm)) {
      missingSince = now;
      leftAt = Moment.NEVER;
      settle(now);
    } else if (role == Role.OTHER && before != role) {
      missingSince = Moment.NEVER;
      leftAt = now;
      offers.onLeft(this, now);
      failures.clear(ProviderCall.TAKE);
      settle(now);
    } else if (role == Role.OTHER && !Objects.equals(heard, master)) {
      settle(now);
    }
    terms = instance == null ? terms : instance.terms();
    if ((role == Role.OTHER && heard != null) || (before == Role.OTHER && master != null)) {
      offers.onOtherMaster();
    }
    master = heard;
  }

  /** One that offers its role for lack of the address may be alone, and keeps trying. */
  private boolean isLeavingRole(VrrpStatus.Instance instance) {
    return instance.offering() && (offers.cause() == null || instance.standsBackSince() != null);
  }

  /** Another director may have been MASTER until now: looks at once, and takes without delay. */
  void settle(long now) {
    losses.settle(now);
    inDoubt = true;
    takes = 0;
    takeAt = LONG_AGO;
    changedAt = now;
    next = ProviderCall.READ;
    dueAt = now;
  }

  /** The call that comes next; null: one is running. */
  @Nullable ProviderCall nextCall() {
    return running != null
        ? null
        : next == ProviderCall.TAKE && role != Role.MASTER ? ProviderCall.READ : next;
  }

  /** Begins the next call. */
  void call(LongSupplier numbers) {
    ProviderCall call = Objects.requireNonNull(nextCall());
    if (call == ProviderCall.TAKE && takes++ == 0) {
      String from = holder == null || isHere() ? null : holder.holder();
      tell(new FloatingEvent.Taking(settings.address(), from));
    }
    running = call;
    next = ProviderCall.READ;
    dueAt = Moment.NEVER;
    number = numbers.getAsLong();
    calls++;
    out.add(new Effect.CallProvider(number, settings, call));
  }

  long nextDeadline() {
    return running != null ? Moment.NEVER : dueAt;
  }

  void on(Input.ProviderAnswered input, Moment time) {
    ProviderCall call = running;
    if (call == null || input.number() != number) {
      return;
    }
    running = null;
    long due =
        switch (input.answer()) {
          case Holder read -> onHolder(read, time);
          case ProviderAnswer.Done _ -> onDone(call, time.nanos());
          case Refused refused -> onRefused(call, refused, time.nanos());
        };
    dueAt = Math.min(dueAt, due);
  }

  private long onHolder(Holder read, Moment time) {
    long now = time.nanos();
    failures.clear(ProviderCall.READ);
    remember(read, time);
    taken = false;
    offers.onHolderKnown();
    inDoubt = !isHere();
    if (isHere()) {
      offers.end();
      missingSince = Moment.NEVER;
      takes = 0;
      takeAt = LONG_AGO;
      failures.clear(ProviderCall.TAKE);
    } else if (role == Role.MASTER) {
      if (missingSince == Moment.NEVER) {
        missingSince = now;
        takeAt = losses.add(read.holder(), interval(), now);
      }
      next = now >= takeAt ? ProviderCall.TAKE : ProviderCall.READ;
      return Math.clamp(takeAt, now, nextLook(now));
    } else if (read.holder() != null && leftAt != Moment.NEVER) {
      goneAt = now;
      leftAt = Moment.NEVER;
    }
    // A question that has come up meanwhile goes first.
    if (probes.isDue(read.scarce(), now) && dueAt == Moment.NEVER) {
      next = ProviderCall.CHECK;
      return now;
    }
    return nextLook(now);
  }

  private void remember(Holder read, Moment time) {
    Holder before = holder;
    holder = read;
    readAt = time;
    if (before == null || !Objects.equals(before.holder(), read.holder())) {
      holderSince = time;
      changedAt = time.nanos();
      moves += before == null ? 0 : 1;
      tell(
          new FloatingEvent.HolderChanged(
              settings.address(),
              before == null ? null : before.holder(),
              read.holder(),
              isHere()));
    }
  }

  private long onDone(ProviderCall call, long now) {
    failures.clear(call);
    if (call == ProviderCall.CHECK) {
      probes.onPassed(now);
      return nextLook(now);
    }
    probes.onMoved();
    offers.end();
    taken = true;
    inDoubt &= takes == 0; // VRRP may have decided anew during the call
    // Reads may lag behind, and each needless move counts against the provider's rate limit.
    delayTake(now + Math.min(Moment.SECOND << Math.min(takes, 12), interval()));
    return now;
  }

  private long onRefused(ProviderCall call, Refused refused, long now) {
    boolean urgent = missingSince != Moment.NEVER || isLeaving(now);
    long retry = failures.add(call, refused, interval(), urgent, now);
    probes.onRefused(call, refused, retry);
    switch (call) {
      case READ -> {
        // Questions have limits and permissions of their own, and a needless take does no harm.
        if (role == Role.MASTER && inDoubt && now >= takeAt) {
          next = ProviderCall.TAKE;
          return now;
        }
        return retry;
      }
      case TAKE -> {
        if (role == Role.OTHER) {
          failures.clear(call); // its term has ended meanwhile, so no later move would
        }
        delayTake(retry);
        // A question in between would use up the call that the limit allows next.
        if (refused.reason() == ProviderAnswer.Reason.RATE_LIMITED && takes > 0) {
          next = ProviderCall.TAKE;
          return retry;
        }
      }
      case CHECK -> {}
    }
    return Math.min(retry, nextLook(now));
  }

  private void delayTake(long until) {
    // Unless VRRP has decided anew during the call.
    if (takes > 0) {
      takeAt = until;
    }
  }

  /** Often after a change, because a slow call of the last master may still take effect. */
  private long nextLook(long now) {
    int slowdown = holder != null && holder.scarce() ? SCARCE_SLOWDOWN : 1;
    long longest = slowdown == 1 ? interval() : Math.max(interval(), SCARCE_NANOS);
    return now
        + (isLeaving(now)
            ? Moment.SECOND / 2 * slowdown
            : Math.clamp((now - changedAt) / 4 * slowdown, Moment.SECOND * slowdown, longest));
  }

  private long interval() {
    return settings.interval().toNanos();
  }

  private void tell(FloatingEvent event) {
    out.event(new JournalEvent.Floating(event));
  }

  /** Whether the provider's last answer named this director. */
  boolean isHere() {
    return holder != null && holder.self().equals(holder.holder());
  }

  /** Whether clients may still come to this former master; at most for {@code switchover_wait}. */
  boolean isLeaving(long now) {
    return leftAt != Moment.NEVER && now - leftAt < settings.switchoverWait().toNanos();
  }

  /** The same, or the provider has only just moved the address. */
  boolean lingers(long now) {
    return isLeaving(now) || (role == Role.OTHER && now - goneAt < GRACE_NANOS);
  }

  /** Whether the provider has not denied that it delivers the address here. */
  boolean mayBeHere() {
    return holder == null || isHere() || taken;
  }

  /** Whether the kernel needs the address, also if the instance is no longer MASTER. */
  boolean isNeeded(long now) {
    return role != Role.OTHER || lingers(now) || (leftAt != Moment.NEVER && mayBeHere());
  }

  /** Since when the provider has not followed VRRP's last change here; {@code NEVER}: it has. */
  long unconfirmedSince() {
    return Math.min(leftAt, missingSince);
  }

  FloatingAddress settings() {
    return settings;
  }

  boolean isInDoubt() {
    return inDoubt;
  }

  Role role() {
    return role;
  }

  /** Null: the provider has not answered yet. */
  @Nullable Holder holder() {
    return holder;
  }

  @Nullable Moment holderSince() {
    return holderSince;
  }

  FloatingReport report(List<String> troubles) {
    FloatingState state =
        unconfirmedSince() != Moment.NEVER
            ? FloatingState.MOVING
            : holder == null
                ? FloatingState.UNKNOWN
                : holder.holder() == null
                    ? FloatingState.UNASSIGNED
                    : isHere() ? FloatingState.HERE : FloatingState.ELSEWHERE;
    return new FloatingReport(
        Addresses.text(settings.address()),
        settings.provider().word(),
        settings.instance(),
        state,
        holder == null ? null : holder.holder(),
        holder == null ? settings.serverId() : holder.self(),
        holderSince == null ? null : holderSince.instant().toString(),
        readAt == null ? null : readAt.instant().toString(),
        troubles,
        moves,
        calls,
        failures.total());
  }
}
