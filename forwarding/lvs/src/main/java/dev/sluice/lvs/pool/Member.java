package dev.sluice.lvs.pool;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.check.CheckerPairing;
import dev.sluice.config.model.service.AdminState;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A real server of a pool with what is known of its checkers.
 *
 * @param key the configuration's address and port
 * @param checks one per configured checker, in order
 * @param newNanos when the service got it
 * @param sinceNanos when {@link #state} last changed
 * @param risenNanos when it last came back after a failure
 * @param tenths the part of its weight that it has: below 10 while it starts slowly
 * @param unusable why no packet can reach it, whatever its checks say; null: they can
 */
record Member(
    RealKey key,
    RealServer config,
    List<Check> checks,
    long newNanos,
    long sinceNanos,
    long risenNanos,
    int tenths,
    @Nullable Diagnosis unusable) {
  /** The whole weight. */
  static final int WHOLE = 10;

  /** So long may a new server's BFD session take to come up: that is no return. */
  private static final long BEGINNING_NANOS = 10_000_000_000L;

  Member {
    checks = List.copyOf(checks);
  }

  /**
   * The state of one checker.
   *
   * @param held alpha and no verdict yet: counts as down
   * @param resumed it began when maintenance ended
   * @param last null: never heard of
   */
  record Check(Checker checker, boolean held, boolean resumed, @Nullable Said last) {
    boolean decided() {
      return last != null && last.decided();
    }

    boolean up() {
      if (last == null || !last.decided()) {
        return !held;
      }
      return last.up();
    }

    boolean turning() {
      return last != null && last.turning();
    }
  }

  /** The part of a {@link PoolInput.Verdict} that is kept. */
  record Said(
      boolean decided,
      boolean up,
      boolean turning,
      @Nullable Integer dynamicWeight,
      String evidence) {
    static Said of(PoolInput.Verdict v) {
      return new Said(v.decided(), v.up(), v.turning(), v.dynamicWeight(), v.evidence());
    }

    /** Whether the checker has not tried yet: as if nobody had said anything. */
    boolean nothing() {
      return !decided && !turning && dynamicWeight == null && evidence.isEmpty();
    }
  }

  static Member fresh(RealServer config, long nowNanos) {
    var checks = new ArrayList<Check>();
    for (Checker c : config.checkers()) {
      checks.add(new Check(c, c.pace().alpha(), false, null));
    }
    RealKey key = new RealKey(config.address(), config.port());
    return new Member(key, config, checks, nowNanos, nowNanos, nowNanos, WHOLE, null);
  }

  /** Begins with little where it has come back after a failure, whatever brought it back. */
  Member risenFrom(Member before, long nowNanos) {
    boolean begins = before.unusable != null && nowNanos - newNanos < BEGINNING_NANOS;
    return before.failed() && !before.alive() && alive() && !begins
        ? new Member(key, config, checks, newNanos, sinceNanos, nowNanos, 1, unusable)
        : this;
  }

  /** The member with the weight that it has grown to; the same object when nothing changes. */
  Member grown(long slowStartNanos, long nowNanos) {
    if (tenths == WHOLE) {
      return this;
    }
    long elapsed = nowNanos - risenNanos;
    int now =
        slowStartNanos <= 0 || elapsed >= slowStartNanos
            ? WHOLE
            : (int) Math.max(1, WHOLE * (double) elapsed / slowStartNanos);
    return now == tenths
        ? this
        : new Member(key, config, checks, newNanos, sinceNanos, risenNanos, now, unusable);
  }

  /** Whether its weight still grows. */
  boolean growing() {
    return tenths < WHOLE && alive();
  }

  /** As in keepalived, alive when none of its checkers is down. */
  boolean alive() {
    if (unusable != null) {
      return false;
    }
    for (Check c : checks) {
      if (!c.up()) {
        return false;
      }
    }
    return true;
  }

  /** It is alive, but a check that asks the server has no verdict yet. */
  boolean presumed() {
    return alive()
        && config.admin() != AdminState.MAINTENANCE
        && checks.stream()
            .anyMatch(c -> !c.decided() && !(c.checker() instanceof Checker.FileValue));
  }

  /** Its maintenance has ended, and its checks have no verdict yet: it keeps its connections. */
  boolean returning() {
    return !failed() && checks.stream().anyMatch(c -> c.resumed() && !c.decided());
  }

  /** It is known not to serve; an alpha server that nobody asked yet is not. */
  boolean failed() {
    if (unusable != null) {
      return true;
    }
    for (Check c : checks) {
      if (c.decided() && !c.up()) {
        return true;
      }
    }
    return false;
  }

  /** Whether clients notice no difference to what it was; its configuration is the same. */
  boolean isSameToClients(Member before) {
    return alive() == before.alive()
        && failed() == before.failed()
        && effectiveWeight() == before.effectiveWeight()
        && tenths == before.tenths
        && Objects.equals(unusable, before.unusable);
  }

  /**
   * As in keepalived: configured + the sum of the checkers' differences, 0..2^31-1. 0 where an
   * operator wants no new connections.
   */
  int effectiveWeight() {
    if (config.admin() != null) {
      return 0;
    }
    long weight = config.weight();
    for (Check c : checks) {
      Said last = c.up() ? c.last() : null;
      Integer dynamic = last == null ? null : last.dynamicWeight();
      if (dynamic != null) {
        // A file's number adds to the weight; a script says what the weight shall be.
        weight += c.checker() instanceof Checker.FileValue ? dynamic : dynamic - config.weight();
      }
    }
    return Math.clamp(weight, 0, Integer.MAX_VALUE);
  }

  RealState state() {
    if (unusable != null) {
      return RealState.DOWN;
    }
    // A BFD session that is down makes it unusable: without that its BFD_CHECK has passed.
    boolean decided = !config.bfdChecks().isEmpty();
    boolean someDown = false;
    boolean allTurning = true;
    boolean someTurning = false;
    for (Check c : checks) {
      decided |= c.decided();
      if (c.decided() && !c.up()) {
        someDown = true;
        allTurning &= c.turning();
      }
      someTurning |= c.turning();
    }
    if (someDown) {
      return allTurning ? RealState.GOING_UP : RealState.DOWN;
    }
    if (someTurning && alive() && config.admin() == null) {
      return RealState.GOING_DOWN;
    }
    if (alive() && config.admin() != null) {
      return config.admin() == AdminState.MAINTENANCE ? RealState.MAINTENANCE : RealState.DRAINING;
    }
    return decided && alive() ? RealState.UP : RealState.UNCHECKED;
  }

  /** The words of the checker that decides: one that is down, else one in trouble, else any. */
  String evidence() {
    if (unusable != null) {
      return unusable.sentence();
    }
    Check best = null;
    for (Check c : checks) {
      if (c.last() != null && (best == null || rank(c) > rank(best))) {
        best = c;
      }
    }
    return best == null || best.last() == null ? "" : best.last().evidence();
  }

  private static int rank(Check c) {
    if (c.decided() && !c.up()) {
      return 2;
    }
    return c.turning() ? 1 : 0;
  }

  /** Whether packets can reach it; answers itself when nothing changes. */
  Member reached(@Nullable Diagnosis why, long nowNanos) {
    return Objects.equals(why, unusable)
        ? this
        : stamped(
            new Member(key, config, checks, newNanos, sinceNanos, risenNanos, tenths, why),
            nowNanos);
  }

  /** Takes a verdict; null when it is about nothing we know, itself when it says nothing new. */
  @Nullable Member with(PoolInput.Verdict verdict, long nowNanos) {
    int i = verdict.index();
    if (i < 0 || i >= checks.size() || !checks.get(i).checker().equals(verdict.checker())) {
      return null;
    }
    Check before = checks.get(i);
    Said said = Said.of(verdict);
    if (said.equals(before.last()) || (before.last() == null && said.nothing())) {
      return this;
    }
    var next = new ArrayList<>(checks);
    next.set(i, new Check(before.checker(), before.held(), before.resumed(), said));
    return stamped(
        new Member(key, config, next, newNanos, sinceNanos, risenNanos, tenths, unusable),
        nowNanos);
  }

  /**
   * A reload: verdicts stay with their checkers. A new alpha checker holds the server down only
   * where another checker is down already, or where nothing ever said that it is alive.
   */
  Member reconfigured(RealServer desired, long nowNanos) {
    int[] from = CheckerPairing.pair(config.checkers(), desired.checkers());
    boolean anyDown = false;
    boolean anyDecided = false;
    for (int i : from) {
      if (i >= 0 && checks.get(i).decided()) {
        anyDecided = true;
        anyDown |= !checks.get(i).up();
      }
    }
    boolean returns =
        config.admin() == AdminState.MAINTENANCE && desired.admin() != AdminState.MAINTENANCE;
    boolean hold = anyDown || (!alive() && !anyDecided);
    var next = new ArrayList<Check>();
    for (int i = 0; i < from.length; i++) {
      Checker checker = desired.checkers().get(i);
      Check old = from[i] < 0 ? null : checks.get(from[i]);
      if (old != null && (old.decided() || old.checker().equals(checker))) {
        Said last = old.last();
        boolean dynamic = checker.movesWeight();
        next.add(
            new Check(
                checker,
                old.held(),
                old.resumed(),
                last == null
                    ? null
                    : new Said(
                        last.decided(),
                        last.up(),
                        last.turning(),
                        dynamic ? last.dynamicWeight() : null,
                        last.evidence())));
      } else {
        // After maintenance nobody knows how the server is.
        next.add(new Check(checker, returns || (checker.pace().alpha() && hold), returns, null));
      }
    }
    return stamped(
        new Member(key, desired, next, newNanos, sinceNanos, risenNanos, tenths, unusable),
        nowNanos);
  }

  private Member stamped(Member next, long nowNanos) {
    return next.state() == state() && next.alive() == alive()
        ? next
        : new Member(
            next.key,
            next.config,
            next.checks,
            next.newNanos,
            nowNanos,
            next.risenNanos,
            next.tenths,
            next.unusable);
  }
}
