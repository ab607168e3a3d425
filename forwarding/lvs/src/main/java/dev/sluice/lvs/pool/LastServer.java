package dev.sluice.lvs.pool;

import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * {@code advisory} checks never leave a service without a server. One server then counts as alive,
 * also for the quorum, so that such a check moves or withdraws no address. Pure.
 */
final class LastServer {
  private LastServer() {}

  /**
   * The members, of which at most one is spared; the same list if none has an advisory check.
   *
   * @param before the members before this step
   */
  static List<Member> apply(List<Member> before, List<Member> members, long nowNanos) {
    if (members.stream().noneMatch(LastServer::hasAdvisoryCheck)) {
      return members;
    }
    RealKey last =
        members.stream().anyMatch(m -> serves(m.sparing(false, nowNanos)))
            ? null
            : choose(before, members, nowNanos);
    return members.stream().map(m -> m.sparing(m.key().equals(last), nowNanos)).toList();
  }

  /** The one that served until now, or else the one that failed last. */
  private static @Nullable RealKey choose(
      List<Member> before, List<Member> members, long nowNanos) {
    Set<RealKey> served =
        before.stream().filter(LastServer::serves).map(Member::key).collect(Collectors.toSet());
    return members.stream()
        .filter(m -> serves(m.sparing(true, nowNanos)))
        .max(
            Comparator.<Member, Boolean>comparing(m -> served.contains(m.key()))
                .thenComparingLong(Member::sinceNanos))
        .map(Member::key)
        .orElse(null);
  }

  private static boolean hasAdvisoryCheck(Member m) {
    for (Check c : m.checks()) {
      if (c.checker().isAdvisory()) {
        return true;
      }
    }
    return false;
  }

  private static boolean serves(Member m) {
    return m.alive() && m.checkedWeight() > 0;
  }
}
