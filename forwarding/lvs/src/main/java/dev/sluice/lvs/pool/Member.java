package dev.sluice.lvs.pool;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.check.CheckerPairing;
import dev.sluice.config.model.service.AdminState;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.Check.Said;
import dev.sluice.lvs.pool.NodeChoice.Use;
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
 * @param risenNanos when its last slow start began
 * @param tenths the part of its weight that it has: below 10 while it starts slowly
 * @param unusable why no packet can reach it, whatever its checks say; null: they can
 * @param probation null: it waits for no check
 * @param reported null: it has reported nothing of itself
 */
record Member(
    RealKey key,
    RealServer config,
    List<Check> checks,
    long newNanos,
    long sinceNanos,
    long risenNanos,
    int tenths,
    @Nullable Diagnosis unusable,
    @Nullable Probation probation,
    Use use,
    @Nullable Reported reported) {
  /** The whole weight. */
  static final int WHOLE = 10;

  Member {
    checks = List.copyOf(checks);
  }

  /**
   * A server keeps its connections and gets no new ones, until each of its checkers has ended a
   * check that began at this time or later.
   */
  record Probation(long sinceNanos, Reason reason) {
    /** Why a server waits for its checks. */
    enum Reason {
      /** An operator has added the server, or has ended its drain or maintenance. */
      OPERATOR,
      /** The master reports the server as down. */
      DOWN_ON_MASTER,
      /** A reload or a discovery has added the server in a cluster: see {@link NewServers}. */
      NEW
    }

    boolean waitsFor(Check check) {
      return (reason != Reason.NEW || !check.checker().isAdvisory())
          && (check.pending() || check.unverifiedSince(sinceNanos));
    }
  }

  static Member fresh(RealServer config, long nowNanos) {
    var checks = new ArrayList<Check>();
    for (Checker c : config.checkers()) {
      checks.add(new Check(c, c.pace().alpha()));
    }
    RealKey key = new RealKey(config.address(), config.port());
    return new Member(
        key,
        config,
        checks,
        nowNanos,
        nowNanos,
        nowNanos,
        WHOLE,
        /* unusable= */ null,
        /* probation= */ null,
        Use.AS_CHECKED,
        /* reported= */ null);
  }

  /** The member at the beginning of {@link SlowStart}, with a tenth of its weight. */
  Member startingSlowly(long nowNanos) {
    return new Member(
        key, config, checks, newNanos, sinceNanos, nowNanos, 1, unusable, probation, use, reported);
  }

  /** Whether the server is alive and has a weight for new clients. */
  boolean takesClients() {
    return alive() && effectiveWeight() > 0;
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
        : new Member(
            key,
            config,
            checks,
            newNanos,
            sinceNanos,
            risenNanos,
            now,
            unusable,
            probation,
            use,
            reported);
  }

  /** With the result of {@link NodeChoice}. */
  Member used(Use next, long nowNanos) {
    return next == use
        ? this
        : stamped(
            new Member(
                key,
                config,
                checks,
                newNanos,
                sinceNanos,
                risenNanos,
                tenths,
                unusable,
                probation,
                next,
                reported),
            nowNanos);
  }

  /** With the result of {@link ReportedWeights}. */
  Member reporting(@Nullable Reported next, long nowNanos) {
    return Objects.equals(next, reported)
        ? this
        : stamped(
            new Member(
                key,
                config,
                checks,
                newNanos,
                sinceNanos,
                risenNanos,
                tenths,
                unusable,
                probation,
                use,
                next),
            nowNanos);
  }

  /** Whether its own report keeps new clients away. */
  boolean withdrawn() {
    return reported != null && reported.withdraws();
  }

  /**
   * Whether it is {@link #withdrawn} and keeps its connections. After {@code drain} and {@code
   * maint} a failed check is expected. After {@code 0%} or {@code down} it is a failure as any
   * other: the server may have crashed, and nobody would end its drain.
   */
  boolean drainsItself() {
    return reported != null && withdrawn() && (reported.report().announcesWork() || !failed());
  }

  /** Whether a check has passed only because it tolerates a closed port. */
  boolean hasClosedPort() {
    for (Check c : checks) {
      if (c.last() != null
          && c.last().dynamicWeight() != null
          && c.up()
          && c.checker().toleratesClosedPort()) {
        return true;
      }
    }
    return false;
  }

  /** Whether its health port is closed, unlike that of other nodes: its kube-proxy has ended. */
  boolean lacksProxy() {
    return use == Use.AS_CHECKED && config.admin() == null && !waiting() && hasClosedPort();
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
        && !waiting()
        && config.admin() != AdminState.MAINTENANCE
        && checks.stream()
            .anyMatch(c -> c.pending() && !(c.checker() instanceof Checker.FileValue));
  }

  /** Whether it is on {@link Probation}. */
  boolean waiting() {
    return probation != null;
  }

  /** Whether a checker has not ended a check that began at that time or later. */
  boolean unverifiedSince(long nanos) {
    return checks.stream().anyMatch(c -> c.unverifiedSince(nanos));
  }

  /** Whether the server is on probation for this reason. */
  boolean waitsBecause(Probation.Reason reason) {
    return probation != null && probation.reason() == reason;
  }

  /** The member without its probation. */
  Member released(long nowNanos) {
    return changed(config, checks, null, nowNanos);
  }

  /** Requires new checks: what the earlier ones found may have been another program. */
  Member onProbation(Probation.Reason reason, long nowNanos) {
    List<Check> next =
        checks.stream().map(c -> new Check(c.checker(), c.held(), c.last(), Check.NEVER)).toList();
    return changed(config, next, new Probation(nowNanos, reason), nowNanos);
  }

  /** Takes the master's verdict, for the checkers that have ended no check since the return. */
  Member adopted(boolean up, long returnedNanos, long nowNanos) {
    boolean needsOwnCheck =
        config.admin() != null || (waiting() && !waitsBecause(Probation.Reason.DOWN_ON_MASTER));
    if (needsOwnCheck || !unverifiedSince(returnedNanos)) {
      return this;
    }
    if (!up) {
      return alive() && !waiting()
          ? changed(
              config,
              checks,
              new Probation(returnedNanos, Probation.Reason.DOWN_ON_MASTER),
              nowNanos)
          : this;
    }
    List<Check> next =
        checks.stream()
            .map(c ->
                !c.up() && c.unverifiedSince(returnedNanos) ? new Check(c.checker(), false) : c)
            .toList();
    return changed(config, next, null, nowNanos);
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

  /** Whether it has failed, and a passed check would bring it back. */
  boolean recoverable() {
    return unusable == null && config.admin() == null && failed();
  }

  /** Whether it is down only because its service port refuses: it may be finishing requests. */
  boolean refuses() {
    return unusable == null
        && !alive()
        && checks.stream().allMatch(c -> c.up() || c.isRefusedBy(key));
  }

  /** With the failures of its advisory checks ignored, or not; itself when nothing changes. */
  Member sparing(boolean wanted, long nowNanos) {
    List<Check> next = checks.stream().map(c -> c.sparing(wanted)).toList();
    return next.equals(checks) ? this : changed(config, next, probation, nowNanos);
  }

  /** Whether clients notice no difference to what it was; its configuration is the same. */
  boolean isSameToClients(Member before) {
    return alive() == before.alive()
        && failed() == before.failed()
        && refuses() == before.refuses()
        && waiting() == before.waiting()
        && checkedWeight() == before.checkedWeight()
        && Objects.equals(reported, before.reported)
        && tenths == before.tenths
        && Objects.equals(unusable, before.unusable);
  }

  /** The weight for new clients: {@link #checkedWeight}, as changed by its own report. */
  int effectiveWeight() {
    return reported == null ? checkedWeight() : reported.weight(checkedWeight());
  }

  /**
   * As in keepalived: configured + the sum of the checkers' differences, 0..2^31-1. 0 where an
   * operator wants no new connections, and on probation.
   */
  int checkedWeight() {
    if (use != Use.AS_CHECKED) {
      return use == Use.CHOSEN ? config.weight() : 0;
    }
    if (config.admin() != null || waiting()) {
      return 0;
    }
    long weight = config.weight();
    for (Check c : checks) {
      Integer dynamic = c.dynamicWeight();
      if (dynamic != null) {
        // A file's number adds to the weight; a script says what the weight shall be.
        weight += c.checker() instanceof Checker.FileValue ? dynamic : dynamic - config.weight();
      }
    }
    return Math.clamp(weight, 0, Integer.MAX_VALUE);
  }

  RealState state() {
    if (unusable != null || lacksProxy()) {
      return RealState.DOWN;
    }
    if (use == Use.AVOIDED) {
      return RealState.DRAINING;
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
    if (waiting()) {
      return RealState.UNCHECKED;
    }
    if (someTurning && alive() && config.admin() == null) {
      return RealState.GOING_DOWN;
    }
    if (alive() && (config.admin() != null || withdrawn())) {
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
    if (best == null || best.last() == null) {
      return "";
    }
    return best.last().evidence()
        + (best.spared() ? "; it stays in service, because no other server is up" : "");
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
            new Member(
                key,
                config,
                checks,
                newNanos,
                sinceNanos,
                risenNanos,
                tenths,
                why,
                probation,
                use,
                reported),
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
    if (before.up()
        && said.decided()
        && !said.up()
        && verdict.verifiedNanos() < verdict.returnedNanos()) {
      return this; // the fault may have been this director's, and another try is under way
    }
    // The time is kept only where it is awaited, so that a repeated verdict changes nothing.
    long awaited =
        Math.max(verdict.returnedNanos(), probation == null ? Check.NEVER : probation.sinceNanos());
    long verified =
        before.verifiedNanos() <= awaited ? verdict.verifiedNanos() : before.verifiedNanos();
    var after = new Check(before.checker(), before.held(), said, verified).sparing(before.spared());
    if (after.equals(before) || (before.last() == null && said.nothing())) {
      return this;
    }
    var next = new ArrayList<>(checks);
    next.set(i, after);
    return changed(config, next, probation, nowNanos);
  }

  /**
   * A reload: verdicts stay with their checkers. A new alpha checker holds the server down only
   * where another checker is down already, or where nothing ever said that it is alive.
   *
   * @param checked false: its checks are suspended, so the end of a drain cannot wait for them
   */
  Member reconfigured(RealServer desired, boolean checked, long nowNanos) {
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
      if (old != null && (!old.pending() || old.checker().equals(checker))) {
        Said last = old.last();
        Said kept = last == null ? null : last.keptFor(old.checker(), checker);
        next.add(new Check(checker, old.held(), kept, old.verifiedNanos()));
      } else {
        // After maintenance nobody knows how the server is.
        next.add(new Check(checker, returns || (checker.pace().alpha() && hold)));
      }
    }
    Member member = changed(desired, next, probation, nowNanos);
    boolean back = desired.admin() == null && (returns || (checked && config.admin() != null));
    return back ? member.onProbation(Probation.Reason.OPERATOR, nowNanos) : member;
  }

  /** Ends a probation that has nothing left to wait for. */
  private Member changed(
      RealServer server, List<Check> next, @Nullable Probation open, long nowNanos) {
    boolean waits =
        open != null && server.admin() == null && next.stream().anyMatch(open::waitsFor);
    return stamped(
        new Member(
            key,
            server,
            next,
            newNanos,
            sinceNanos,
            risenNanos,
            tenths,
            unusable,
            waits ? open : null,
            use,
            reported),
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
            next.unusable,
            next.probation,
            next.use,
            next.reported);
  }
}
