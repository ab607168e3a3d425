package dev.sluice.lvs.pool;

import dev.sluice.config.model.service.PoolPolicy;
import dev.sluice.config.model.service.VirtualServer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Chooses the nodes of a Kubernetes cluster that get new clients: those of the best {@link Rank}
 * that any of them has. So a node that is avoided is still better than none. Pure.
 */
final class NodeChoice {
  private NodeChoice() {}

  /** What the choice makes of a server. */
  enum Use {
    /** Its checks decide, as in any pool. */
    AS_CHECKED,
    /** It has its configured weight, whatever its checks say. */
    CHOSEN,
    /** It keeps its connections, and gets no new ones. */
    AVOIDED
  }

  /** The best first. A node is unproven without a check, a verdict, or an open health port. */
  private enum Rank {
    PASSING,
    UNPROVEN,
    PASSING_BUT_LEAVING,
    UNPROVEN_AND_LEAVING,
    PASSING_BUT_NOT_READY,
    UNPROVEN_AND_NOT_READY,
    FAILING,
    FAILING_AND_LEAVING,
    FAILING_AND_NOT_READY,
    /** An operator has taken it out, or no packet can reach it. */
    NEVER
  }

  /** The members with their {@link Use}; adds an event for each weight that this changes. */
  static List<Member> apply(
      VirtualServer config, List<Member> members, List<PoolEvent> events, long nowNanos) {
    PoolPolicy policy = config.pool().policy();
    PoolPolicy.Nodes nodes = policy == null ? null : policy.nodes();
    if (nodes == null) {
      return members.stream().allMatch(m -> m.use() == Use.AS_CHECKED)
          ? members
          : members.stream().map(m -> m.used(Use.AS_CHECKED, nowNanos)).toList();
    }
    Rank best =
        members.stream().map(m -> rank(m, nodes)).min(Comparator.naturalOrder()).orElse(Rank.NEVER);
    List<Member> next = new ArrayList<>(members.size());
    for (Member before : members) {
      Member after = before.used(use(before, nodes, best), nowNanos);
      if (after.effectiveWeight() != before.effectiveWeight()) {
        events.add(
            new PoolEvent.WeightChanged(
                config.key(),
                after.key(),
                before.effectiveWeight(),
                after.effectiveWeight(),
                null));
      }
      next.add(after);
    }
    return next;
  }

  private static Rank rank(Member m, PoolPolicy.Nodes nodes) {
    if (m.config().admin() != null || m.config().weight() == 0 || m.unusable() != null) {
      return Rank.NEVER;
    }
    boolean leaving = nodes.leaving().contains(m.key().address());
    boolean notReady = nodes.notReady().contains(m.key().address());
    if (!m.alive()) {
      return notReady
          ? Rank.FAILING_AND_NOT_READY
          : leaving ? Rank.FAILING_AND_LEAVING : Rank.FAILING;
    }
    if (m.checks().isEmpty() || m.presumed() || m.waiting() || m.hasClosedPort()) {
      return notReady
          ? Rank.UNPROVEN_AND_NOT_READY
          : leaving ? Rank.UNPROVEN_AND_LEAVING : Rank.UNPROVEN;
    }
    // On a node that joins, kube-proxy passes before it has rules and the pod network works.
    return notReady
        ? Rank.PASSING_BUT_NOT_READY
        : leaving ? Rank.PASSING_BUT_LEAVING : Rank.PASSING;
  }

  private static Use use(Member m, PoolPolicy.Nodes nodes, Rank best) {
    Rank rank = rank(m, nodes);
    if (rank == Rank.PASSING || rank == Rank.NEVER) {
      return Use.AS_CHECKED;
    }
    if (rank == best) {
      return Use.CHOSEN;
    }
    return rank == Rank.UNPROVEN_AND_NOT_READY
            || rank == Rank.PASSING_BUT_NOT_READY
            || nodes.leaving().contains(m.key().address())
        ? Use.AVOIDED
        : Use.AS_CHECKED;
  }
}
