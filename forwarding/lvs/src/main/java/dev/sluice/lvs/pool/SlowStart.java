package dev.sluice.lvs.pool;

import dev.sluice.config.model.service.PoolPolicy;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Decides which servers begin a {@code slow_start} in one step of a {@link ServicePool}.
 *
 * <p>A server starts slowly when it begins to get clients beside servers that already had them,
 * whatever kept the clients away before: a failure, a drain, its agent, a weight of 0, or that it
 * was not in the service. A server that had failed starts slowly even if it is alone, so that
 * servers which recover one after the other share the clients evenly.
 *
 * <p>The servers with which a service starts are exempt. They pass their first checks one after the
 * other, but other directors may have been sending them clients all the time.
 */
final class SlowStart {
  /** A BFD session may take this long to come up at the start, which is not a recovery. */
  private static final long BFD_STARTUP_NANOS = 10_000_000_000L;

  private SlowStart() {}

  /**
   * Returns {@code after}, in which the servers that begin to get clients have a reduced weight.
   */
  static List<Member> apply(
      VirtualServer config, List<Member> before, List<Member> after, long nowNanos) {
    PoolPolicy policy = config.pool().policy();
    if (policy == null || policy.slowStart().isZero()) {
      return after;
    }
    Map<RealKey, Member> earlier = new HashMap<>();
    before.forEach(server -> earlier.put(server.key(), server));
    List<Member> warm =
        after.stream().filter(m -> m.takesClients() && tookClients(earlier.get(m.key()))).toList();
    return after.stream()
        .map(m -> begins(earlier.get(m.key()), m, warm, nowNanos) ? m.startingSlowly(nowNanos) : m)
        .toList();
  }

  private static boolean tookClients(@Nullable Member before) {
    return before != null && before.takesClients();
  }

  private static boolean begins(
      @Nullable Member before, Member after, List<Member> warm, long nowNanos) {
    if (tookClients(before) || !after.takesClients()) {
      return false;
    }
    if (before == null) {
      return !warm.isEmpty();
    }
    if (awaitsFirstResult(before, nowNanos)) {
      return warm.stream().anyMatch(other -> other.newNanos() < after.newNanos());
    }
    return before.failed() || !warm.isEmpty();
  }

  /** Whether the server is down only because {@code alpha} or a BFD session has no result yet. */
  private static boolean awaitsFirstResult(Member server, long nowNanos) {
    return server.unusable() != null
        ? nowNanos - server.newNanos() < BFD_STARTUP_NANOS
        : !server.alive() && !server.failed() && !server.waiting();
  }
}
