package dev.sluice.lvs.pool;

import dev.sluice.config.model.service.VirtualServer;
import java.util.ArrayList;
import java.util.List;

/**
 * Gives the clients to the server of a drained machine when they would otherwise all fail. The rule
 * begins to apply when no other server takes clients and one of them has failed, so an operator who
 * drains all other servers gets what was asked for. It applies until another server takes clients.
 * {@link ServicePool} applies this pure function after each input.
 */
final class LastResortRule {
  private LastResortRule() {}

  /**
   * Returns the members with this rule's selection taken back, as the other rules must see them.
   */
  static List<PoolMember> undo(List<PoolMember> members, long nowNanos) {
    return members.stream().noneMatch(LastResortRule::isSelected)
        ? members
        : members.stream()
            .map(m -> isSelected(m) ? m.withSelection(Selection.AS_CHECKED, nowNanos) : m)
            .toList();
  }

  /**
   * Returns the members with the last resorts selected, if they are needed.
   *
   * @param before the members before the current input
   */
  static List<PoolMember> apply(
      VirtualServer.Key service,
      List<PoolMember> before,
      List<PoolMember> members,
      List<PoolEvent> events,
      long nowNanos) {
    if (members.stream().noneMatch(m -> m.config().lastResort())) {
      return members;
    }
    boolean needed =
        members.stream().noneMatch(PoolMember::takesClients)
            && (before.stream().anyMatch(LastResortRule::isSelected)
                || members.stream().anyMatch(m -> m.config().admin() == null && m.hasFailed()));
    List<PoolMember> next = new ArrayList<>();
    for (PoolMember m : members) {
      boolean selected = needed && m.config().lastResort() && m.isAlive() && !m.isPresumedAlive();
      next.add(selected ? m.withSelection(Selection.LAST_RESORT, nowNanos) : m);
      if (selected
          != before.stream().anyMatch(old -> isSelected(old) && old.key().equals(m.key()))) {
        int weight = m.config().weight();
        events.add(
            selected
                ? new PoolEvent.WeightChanged(service, m.key(), 0, weight, "it is the last resort")
                : new PoolEvent.WeightChanged(service, m.key(), weight, 0, "it is drained"));
      }
    }
    return next;
  }

  private static boolean isSelected(PoolMember m) {
    return m.selection() == Selection.LAST_RESORT;
  }
}
