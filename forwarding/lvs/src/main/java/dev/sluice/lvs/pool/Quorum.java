package dev.sluice.lvs.pool;

import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.service.PoolPolicy;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Whether enough servers of a pool are alive, and who gets the traffic where they are not. Without
 * a sorry server or {@code fail_open} a lost quorum only notifies: the remaining servers go on.
 *
 * @param up the alive weight reached the quorum, and has not fallen below it since
 * @param sorry the sorry server while it takes all traffic; else null
 * @param failOpen all servers get traffic, alive or not
 * @param own null: the director has no site
 * @param drainedSites the networks of other sites that are drained
 */
record Quorum(
    boolean up,
    @Nullable RealKey sorry,
    boolean failOpen,
    @Nullable OwnServers own,
    List<Net> drainedSites) {
  /** For a pool that has not begun, or has ended. */
  static final Quorum NONE = new Quorum(false, null, false, null, List.of());

  /** The same, until it is settled for these drained sites. */
  Quorum with(List<Net> drained) {
    return new Quorum(up, sorry, failOpen, own, drained);
  }

  /**
   * Compares the servers with the quorum.
   *
   * @param config as it is now; the sorry server may be another one than before
   * @param initial nothing was notified yet: a quorum that is missing counts as lost
   * @param events gets the events to report
   */
  Quorum settle(
      VirtualServer config, List<Member> members, boolean initial, List<PoolEvent> events) {
    VirtualServer.Key key = config.key();
    RealKey configured = sorryServer(config);
    RealKey in = sorry;
    if (in != null && !in.equals(configured)) {
      events.add(new PoolEvent.SorryServerOut(key, in));
      in = null;
    }
    OwnServers site = OwnServers.of(config, members, drainedSites);
    borrowing(key, site, events);
    // That a site in reserve is dark says nothing against the checks of this one.
    List<Member> used =
        site == null ? members : members.stream().filter(m -> !site.reserves(config, m)).toList();
    boolean open = failOpen(config, used, events);
    if (in != null && open) {
      events.add(new PoolEvent.SorryServerOut(key, in));
      in = null;
    }
    long weight = aliveWeight(members);
    long threshold = up ? losesBelow(config) : regainsAt(config, members);
    if (!up && weight >= threshold) {
      if (in != null) {
        events.add(new PoolEvent.SorryServerOut(key, in));
      }
      events.add(
          new PoolEvent.QuorumGained(key, initial, weight, threshold, config.notification().up()));
      return new Quorum(true, null, open, site, drainedSites);
    }
    boolean lost = up && (weight == 0 || weight < threshold);
    boolean holds = up && !lost;
    if (!holds && in == null && !open && configured != null) {
      events.add(new PoolEvent.SorryServerIn(key, configured));
      in = configured;
      lost |= initial;
    }
    if (lost) {
      events.add(
          new PoolEvent.QuorumLost(
              key, initial, weight, threshold, "below quorum", config.notification().down()));
    }
    return new Quorum(holds, in, open, site, drainedSites);
  }

  private void borrowing(VirtualServer.Key key, @Nullable OwnServers now, List<PoolEvent> events) {
    if (now != null && now.borrows() != (own != null && own.borrows())) {
      events.add(
          now.borrows()
              ? new PoolEvent.BorrowingBegan(key, now)
              : new PoolEvent.BorrowingEnded(key, now));
    }
  }

  /** Whether a server is another site's, and gets no new clients now. */
  boolean reserves(VirtualServer config, Member server) {
    return own != null && own.reserves(config, server);
  }

  /** The quorum is lost when the alive weight falls below this. */
  static long losesBelow(VirtualServer config) {
    return (long) config.pool().quorum() - config.pool().hysteresis();
  }

  /** All servers together are always enough: else the sorry server would stay for good. */
  private static long regainsAt(VirtualServer config, List<Member> members) {
    long whole = 0;
    for (Member m : members) {
      whole += m.config().weight();
    }
    long quorum = config.pool().quorum();
    return Math.clamp(whole, quorum, quorum + config.pool().hysteresis());
  }

  /** Whether all servers get traffic now. One that nobody has asked yet is no reason for it. */
  private boolean failOpen(VirtualServer config, List<Member> members, List<PoolEvent> events) {
    PoolPolicy policy = config.pool().policy();
    PoolPolicy.FailOpen rule = policy == null || members.isEmpty() ? null : policy.failOpen();
    int servers = members.size();
    int alive = (int) members.stream().filter(Member::alive).count();
    if (rule == null) {
      if (failOpen) {
        events.add(new PoolEvent.FailOpenEnded(config.key(), alive, servers));
      }
      return false;
    }
    if (failOpen) {
      boolean enough = alive >= rule.until().of(servers);
      if (enough) {
        events.add(new PoolEvent.FailOpenEnded(config.key(), alive, servers));
      }
      return !enough;
    }
    int below = rule.below().of(servers);
    boolean begins = alive < below && members.stream().allMatch(m -> m.alive() || m.failed());
    if (begins) {
      events.add(new PoolEvent.FailOpenBegan(config.key(), alive, servers, below));
    }
    return begins;
  }

  /** The sum that is compared with the quorum; what servers report is no part of it. */
  static long aliveWeight(List<Member> members) {
    long sum = 0;
    for (Member m : members) {
      sum += m.alive() ? m.checkedWeight() : 0;
    }
    return sum;
  }

  /** The configured one; null: none. */
  static @Nullable RealKey sorryServer(VirtualServer config) {
    VirtualServer.SorryServer server = config.pool().sorryServer();
    return server == null ? null : new RealKey(server.address(), server.port());
  }
}
