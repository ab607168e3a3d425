package dev.sluice.lvs.pool;

import dev.sluice.config.model.check.WeightReport;
import dev.sluice.config.model.check.WeightReport.Withdrawal;
import dev.sluice.config.model.service.PoolPolicy;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.pool.Reported.Effect;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.StringJoiner;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Applies what servers report of themselves, by {@code AGENT_CHECK} and {@code weight_header}.
 * Reports move clients between servers; they change neither who is alive nor the quorum. If all
 * servers that could serve have withdrawn, those with the mildest reason go on serving.
 *
 * <p>The result depends on the present reports and verdicts alone, not on their order, so that
 * directors choose alike. Pure.
 */
final class ReportedWeights {
  private ReportedWeights() {}

  /** The members with their {@link Reported}; adds an event for each weight that this changes. */
  static List<Member> apply(
      VirtualServer config, List<Member> members, List<PoolEvent> events, long nowNanos) {
    if (members.stream().allMatch(m -> m.reported() == null && strictest(m) == null)) {
      return members;
    }
    Predicate<Member> canServe = canServe(config, members);
    Withdrawal mildest =
        members.stream()
            .filter(canServe)
            .map(ReportedWeights::withdrawal)
            .min(Comparator.naturalOrder())
            .orElse(Withdrawal.NONE);
    List<Member> next = new ArrayList<>(members.size());
    for (Member before : members) {
      boolean spared =
          mildest != Withdrawal.NONE && withdrawal(before) == mildest && canServe.test(before);
      Member after = before.reporting(reported(before, spared), nowNanos);
      if (after.effectiveWeight() != before.effectiveWeight()) {
        events.add(
            new PoolEvent.WeightChanged(
                config.key(),
                after.key(),
                before.effectiveWeight(),
                after.effectiveWeight(),
                source(after)));
      }
      next.add(after);
    }
    return next;
  }

  /** Who would get clients without reports: with {@code fail_open}, in the end the dead ones. */
  private static Predicate<Member> canServe(VirtualServer config, List<Member> members) {
    Predicate<Member> alive = m -> m.alive() && m.checkedWeight() > 0;
    PoolPolicy policy = config.pool().policy();
    return policy == null || policy.failOpen() == null || members.stream().anyMatch(alive)
        ? alive
        : m -> m.unusable() == null && m.checkedWeight() > 0;
  }

  private static @Nullable Reported reported(Member m, boolean spared) {
    Check check = strictest(m);
    if (check == null) {
      return null;
    }
    Effect effect = isOverridden(m) ? Effect.OVERRIDDEN : spared ? Effect.SPARED : Effect.APPLIED;
    return new Reported(check.checker(), check.report(), effect);
  }

  private static Withdrawal withdrawal(Member m) {
    Check check = strictest(m);
    return check == null || isOverridden(m) ? Withdrawal.NONE : check.report().withdrawal();
  }

  private static boolean isOverridden(Member m) {
    return m.config().admin() != null || m.config().replacedWeight() != null;
  }

  /** The check whose report asks for the fewest clients; null: none has a report. */
  private static @Nullable Check strictest(Member m) {
    Check found = null;
    for (Check c : m.checks()) {
      if (!c.report().isEmpty() && (found == null || asksForLess(m, c.report(), found.report()))) {
        found = c;
      }
    }
    return found;
  }

  private static boolean asksForLess(Member m, WeightReport one, WeightReport other) {
    int base = Math.max(1, m.checkedWeight());
    return one.withdrawal() == other.withdrawal()
        ? one.servingWeight(base) < other.servingWeight(base)
        : one.withdrawal().compareTo(other.withdrawal()) > 0;
  }

  /** Where a server's weight comes from, for people; null: the configuration, or a drain. */
  static @Nullable String source(Member m) {
    Reported reported = m.reported();
    Integer replaced = m.config().replacedWeight();
    if (m.config().admin() != null || m.use() != NodeChoice.Use.AS_CHECKED) {
      return null;
    }
    var parts = new StringJoiner("; ");
    if (replaced != null) {
      parts.add("an operator's override of weight " + replaced);
    }
    for (Check c : m.checks()) {
      if (c.dynamicWeight() != null && !c.checker().toleratesClosedPort()) {
        parts.add(c.checker().keyword());
      }
    }
    if (reported != null) {
      parts.add(reported.text());
    }
    return parts.length() == 0 ? null : parts.toString();
  }
}
