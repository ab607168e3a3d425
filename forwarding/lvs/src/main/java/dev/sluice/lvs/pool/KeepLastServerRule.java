package dev.sluice.lvs.pool;

import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Keeps health checks with the option {@code advisory} from taking the last server out of a
 * service. If no server would be left, this rule ignores the advisory failures of one server. That
 * server then counts as alive, also for the quorum (the total weight of alive servers that the
 * service needs). A failing advisory check therefore never moves or withdraws a VIP.
 *
 * <p>{@link ServicePool} applies this pure function after each input, such as a check result,
 * before it evaluates the quorum.
 */
final class KeepLastServerRule {
  private KeepLastServerRule() {}

  /**
   * Returns the members, with the advisory failures of at most one of them ignored. Returns the
   * same list if no member has an advisory check.
   *
   * @param before the members before the current input
   */
  static List<PoolMember> apply(List<PoolMember> before, List<PoolMember> members, long nowNanos) {
    if (members.stream().noneMatch(KeepLastServerRule::hasAdvisoryCheck)) {
      return members;
    }
    RealKey keptServer =
        members.stream().anyMatch(m -> isServing(m.withAdvisoryFailuresIgnored(false, nowNanos)))
            ? null
            : chooseServerToKeep(before, members, nowNanos);
    return members.stream()
        .map(m -> m.withAdvisoryFailuresIgnored(m.key().equals(keptServer), nowNanos))
        .toList();
  }

  /**
   * Chooses among the servers that only advisory checks keep down. Prefers a server that was
   * serving before the current input, and then the one that failed last. Returns null if there is
   * no such server.
   */
  private static @Nullable RealKey chooseServerToKeep(
      List<PoolMember> before, List<PoolMember> members, long nowNanos) {
    Set<RealKey> previouslyServing =
        before.stream()
            .filter(KeepLastServerRule::isServing)
            .map(PoolMember::key)
            .collect(Collectors.toSet());
    return members.stream()
        .filter(m -> isServing(m.withAdvisoryFailuresIgnored(true, nowNanos)))
        .max(
            Comparator.<PoolMember, Boolean>comparing(m -> previouslyServing.contains(m.key()))
                .thenComparingLong(PoolMember::stateSinceNanos))
        .map(PoolMember::key)
        .orElse(null);
  }

  private static boolean hasAdvisoryCheck(PoolMember m) {
    for (ServerCheckState c : m.checks()) {
      if (c.checker().isAdvisory()) {
        return true;
      }
    }
    return false;
  }

  private static boolean isServing(PoolMember m) {
    return m.isAlive() && m.checkedWeight() > 0;
  }
}
