package dev.sluice.lvs.pool;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.pool.PoolMember.Probation.Reason;
import java.util.List;

/**
 * Ends the probation of newly added servers when the service needs them. A server on probation gets
 * no new clients until its health checks have run.
 *
 * <p>On a director that is part of a cluster, a server added by a reload or by service discovery
 * starts on probation, because it may be, for example, a database replica that must not get writes.
 * A new Kubernetes node always starts on probation, because its kube-proxy may still forward to
 * deleted pods. That caution must not cause an outage, as it would when a reload replaces all
 * servers. So a new server waits only while the other servers take clients and keep the quorum,
 * which is the total weight that the service needs.
 *
 * <p>{@link ServicePool} applies this pure function after each input, such as a check result or a
 * reload.
 */
final class NewServerProbationRule {
  private NewServerProbationRule() {}

  /**
   * Returns the members, with all new servers released from probation if the other servers are not
   * enough.
   */
  static List<PoolMember> releaseIfNeeded(
      VirtualServer config, List<PoolMember> members, long nowNanos) {
    if (members.stream().noneMatch(m -> m.isOnProbationFor(Reason.NEW))) {
      return members;
    }
    boolean othersServe =
        members.stream().anyMatch(PoolMember::takesClients)
            && QuorumState.aliveWeight(members) >= QuorumState.lossThreshold(config);
    return othersServe
        ? members
        : members.stream()
            .map(m -> m.isOnProbationFor(Reason.NEW) ? m.endProbation(nowNanos) : m)
            .toList();
  }
}
