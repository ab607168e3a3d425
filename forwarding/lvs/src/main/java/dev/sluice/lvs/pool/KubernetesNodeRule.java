package dev.sluice.lvs.pool;

import dev.sluice.config.model.service.PoolPolicy;
import dev.sluice.config.model.service.VirtualServer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Selects which nodes of a Kubernetes cluster get new clients, in a service whose real servers are
 * such nodes. Each node gets a {@link Rank} from its health checks and from whether Kubernetes
 * reports it as not ready or as leaving (cordoned, being deleted, or with only terminating pods).
 * The nodes with the best rank that occurs get the clients. So if no node is fully healthy, the
 * least bad nodes serve, which is better than none.
 *
 * <p>{@link ServicePool} applies this pure function after each input, such as a check result or a
 * reload. It has no effect on other services.
 */
final class KubernetesNodeRule {
  private KubernetesNodeRule() {}

  /**
   * How suitable a node is, with the best rank first. A node is unproven if it has no check, no
   * check result yet, or no open health port. A node on probation waits for a new check to finish.
   * It ranks behind the unproven nodes if it is ready and not leaving, and otherwise counts as
   * unproven.
   */
  private enum Rank {
    PASSING,
    UNPROVEN,
    ON_PROBATION,
    PASSING_BUT_LEAVING,
    UNPROVEN_AND_LEAVING,
    PASSING_BUT_NOT_READY,
    UNPROVEN_AND_NOT_READY,
    FAILING,
    FAILING_AND_LEAVING,
    FAILING_AND_NOT_READY,
    /**
     * The node is never chosen: an operator has taken it out, its weight is 0, or packets cannot
     * reach it.
     */
    NEVER
  }

  /**
   * Returns the members with their {@link Selection} set, and adds an event for each weight that
   * this changes.
   */
  static List<PoolMember> apply(
      VirtualServer config, List<PoolMember> members, List<PoolEvent> events, long nowNanos) {
    PoolPolicy policy = config.pool().policy();
    PoolPolicy.Nodes nodes = policy == null ? null : policy.nodes();
    if (nodes == null) {
      return members.stream().allMatch(m -> m.selection() == Selection.AS_CHECKED)
          ? members
          : members.stream().map(m -> m.withSelection(Selection.AS_CHECKED, nowNanos)).toList();
    }
    Rank best =
        members.stream().map(m -> rank(m, nodes)).min(Comparator.naturalOrder()).orElse(Rank.NEVER);
    List<PoolMember> next = new ArrayList<>(members.size());
    for (PoolMember before : members) {
      PoolMember after = before.withSelection(select(before, nodes, best), nowNanos);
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

  private static Rank rank(PoolMember m, PoolPolicy.Nodes nodes) {
    // admin() is not null if an operator has drained the node or taken it out in another way.
    if (m.config().admin() != null || m.config().weight() == 0 || m.unusableReason() != null) {
      return Rank.NEVER;
    }
    boolean leaving = nodes.leaving().contains(m.key().address());
    boolean notReady = nodes.notReady().contains(m.key().address());
    if (!m.isAlive()) {
      return notReady
          ? Rank.FAILING_AND_NOT_READY
          : leaving ? Rank.FAILING_AND_LEAVING : Rank.FAILING;
    }
    if (m.checks().isEmpty() || m.isPresumedAlive() || m.isOnProbation() || m.hasClosedPort()) {
      return notReady
          ? Rank.UNPROVEN_AND_NOT_READY
          : leaving
              ? Rank.UNPROVEN_AND_LEAVING
              : m.isOnProbation() ? Rank.ON_PROBATION : Rank.UNPROVEN;
    }
    // A passing check does not outrank "not ready": on a joining node, kube-proxy passes the check
    // before it has its rules and before the pod network works.
    return notReady
        ? Rank.PASSING_BUT_NOT_READY
        : leaving ? Rank.PASSING_BUT_LEAVING : Rank.PASSING;
  }

  private static Selection select(PoolMember m, PoolPolicy.Nodes nodes, Rank best) {
    Rank rank = rank(m, nodes);
    if (rank == Rank.PASSING || rank == Rank.NEVER) {
      return Selection.AS_CHECKED;
    }
    if (rank == best) {
      return Selection.CHOSEN;
    }
    return rank == Rank.UNPROVEN_AND_NOT_READY
            || rank == Rank.PASSING_BUT_NOT_READY
            || nodes.leaving().contains(m.key().address())
        ? Selection.AVOIDED
        : Selection.AS_CHECKED;
  }
}
