package dev.sluice.lvs.pool;

import dev.sluice.config.model.service.PoolPolicy;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Decides which servers begin a {@code slow_start}. During slow start, a server's weight ramps up
 * from a tenth to its full value, so that the server is not flooded with new clients. {@link
 * ServicePool} applies this pure function after each input, such as a check result, and passes it
 * the servers before and after that input.
 *
 * <p>A server starts slowly when it begins to get clients while other servers already have some. It
 * does not matter what kept the clients away before: a failure, an operator's drain, the server's
 * own weight report, a weight of 0, or not being in the service.
 *
 * <p>A server that had failed starts slowly even if it is alone. It then gets all clients anyway,
 * so the ramp matters only when the next server recovers. If the first server had its full weight
 * by then, and the second a tenth, the first would keep getting ten times as many clients. With
 * both ramping up, they share the clients evenly.
 *
 * <p>The servers with which a service starts are exempt. They pass their first checks one after the
 * other, but other directors may have been sending them clients all along.
 */
final class SlowStartRule {
  /**
   * How long a BFD session may take to come up for the first time. Coming up within this time does
   * not count as a recovery.
   */
  private static final long BFD_STARTUP_NANOS = 10_000_000_000L;

  private SlowStartRule() {}

  /**
   * Returns the members of {@code after}, with slow start begun for those that begin to get
   * clients.
   */
  static List<PoolMember> apply(
      VirtualServer config, List<PoolMember> before, List<PoolMember> after, long nowNanos) {
    PoolPolicy policy = config.pool().policy();
    if (policy == null || policy.slowStart().isZero()) {
      return after;
    }
    Map<RealKey, PoolMember> earlier = new HashMap<>();
    before.forEach(server -> earlier.put(server.key(), server));
    List<PoolMember> alreadyServing =
        after.stream().filter(m -> m.takesClients() && tookClients(earlier.get(m.key()))).toList();
    return after.stream()
        .map(m ->
            shouldStartSlowly(earlier.get(m.key()), m, alreadyServing, nowNanos)
                ? m.beginSlowStart(nowNanos)
                : m)
        .toList();
  }

  private static boolean tookClients(@Nullable PoolMember before) {
    return before != null && before.takesClients();
  }

  private static boolean shouldStartSlowly(
      @Nullable PoolMember before,
      PoolMember after,
      List<PoolMember> alreadyServing,
      long nowNanos) {
    if (tookClients(before) || !after.takesClients()) {
      return false;
    }
    if (before == null) {
      return !alreadyServing.isEmpty();
    }
    if (awaitsFirstResult(before, nowNanos)) {
      // Start slowly only beside an older server, so that servers that were added together are
      // exempt.
      return alreadyServing.stream().anyMatch(other -> other.addedNanos() < after.addedNanos());
    }
    return before.hasFailed() || !alreadyServing.isEmpty();
  }

  /**
   * Returns whether the server is down only because it has no first result yet. That is so while
   * its {@code alpha} check, which counts as down until it has passed once, has not finished, or
   * while its BFD session is still coming up.
   */
  private static boolean awaitsFirstResult(PoolMember server, long nowNanos) {
    // A BFD session that is not up makes its server unusable. Shortly after the server was added,
    // any unusable server is taken to be waiting for its session. A server on probation, which
    // waits for a new check after a drain or after being added, is excluded.
    return server.unusableReason() != null
        ? nowNanos - server.addedNanos() < BFD_STARTUP_NANOS
        : !server.isAlive() && !server.hasFailed() && !server.isOnProbation();
  }
}
