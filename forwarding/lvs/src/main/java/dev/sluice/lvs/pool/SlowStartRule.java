package dev.sluice.lvs.pool;

import dev.sluice.config.model.service.PoolPolicy;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Decides which servers begin a {@code slow_start} in one step of a {@link ServicePool}. During
 * slow start, a server's weight ramps up from a tenth to its full value, so that the server is not
 * flooded with new clients. The rule is a pure function.
 *
 * <p>A server starts slowly when it begins to get clients while other servers already have some. It
 * does not matter what kept the clients away before: a failure, a drain, its agent, a weight of 0,
 * or not being in the service. A server that had failed starts slowly even if it is alone, so that
 * servers which recover one after the other share the clients evenly.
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
      return alreadyServing.stream().anyMatch(other -> other.addedNanos() < after.addedNanos());
    }
    return before.hasFailed() || !alreadyServing.isEmpty();
  }

  /**
   * Returns whether the server is down only because its {@code alpha} check or its BFD session has
   * no result yet.
   */
  private static boolean awaitsFirstResult(PoolMember server, long nowNanos) {
    return server.unusableReason() != null
        ? nowNanos - server.addedNanos() < BFD_STARTUP_NANOS
        : !server.isAlive() && !server.hasFailed() && !server.isOnProbation();
  }
}
