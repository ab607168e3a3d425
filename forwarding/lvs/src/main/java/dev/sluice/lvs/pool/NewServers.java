package dev.sluice.lvs.pool;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.pool.Member.Probation.Reason;
import java.util.List;

/**
 * Ends the wait of new servers when the service needs them.
 *
 * <p>In a cluster, a server that a reload or a discovery adds gets no client before it has passed
 * its checks: it may be a database replica that must not get writes. That caution must not cause an
 * outage, as it would when a reload replaces all servers. So a new server waits only while the
 * other servers take clients and keep the quorum.
 */
final class NewServers {
  private NewServers() {}

  /** Returns the members, without the wait of new ones if the others are not enough. */
  static List<Member> releaseIfNeeded(VirtualServer config, List<Member> members, long nowNanos) {
    if (members.stream().noneMatch(m -> m.waitsBecause(Reason.NEW))) {
      return members;
    }
    boolean othersServe =
        members.stream().anyMatch(Member::takesClients)
            && Quorum.aliveWeight(members) >= Quorum.losesBelow(config);
    return othersServe
        ? members
        : members.stream().map(m -> m.waitsBecause(Reason.NEW) ? m.released(nowNanos) : m).toList();
  }
}
