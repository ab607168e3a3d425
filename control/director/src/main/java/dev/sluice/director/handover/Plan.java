package dev.sluice.director.handover;

import dev.sluice.api.maintenance.DirectorAnswer.Announced;
import dev.sluice.director.port.Effect.MoveInstances.Move;
import dev.sluice.vrrp.VrrpStatus.Instance;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What a handover is to do, once its order has been judged.
 *
 * @param direction whether addresses leave this director or come back
 * @param preparation what the peers do first
 * @param groups the instances that are moved, as they move together
 * @param reported those of them that the answer is about
 * @param drain what is drained, or no longer
 * @param connections what happens to them, in a sentence; null: all go on
 * @param addresses the announced ones that move
 */
record Plan(
    Direction direction,
    Preparation preparation,
    List<Group> groups,
    List<Group> reported,
    Drain drain,
    @Nullable String connections,
    List<Announced> addresses) {

  /** Where addresses go, and why. */
  enum Direction {
    LEAVE,
    /** Without an order, because this director cannot serve. */
    GIVE_WAY,
    COME_BACK
  }

  /** What the peers do before addresses move. */
  sealed interface Preparation {}

  /** Nothing. */
  record Unprepared() implements Preparation {}

  /**
   * These peers stop resetting unknown connections, and get the withheld ones.
   *
   * @param required whether the order is refused if one does not
   */
  record Followers(List<InetAddress> peers, boolean required) implements Preparation {}

  /** The order that gives announced addresses the class drain. */
  sealed interface Drain {}

  /** None: only VRRP's addresses move. */
  record NoDrain() implements Drain {}

  /** {@code drain director}. */
  record OfDirector() implements Drain {}

  /** {@code drain site}. */
  record OfSite(String name) implements Drain {}

  /** The same as {@link OfDirector}, but it ends with the daemon. */
  record ForStop() implements Drain {}

  /** Of VRRP's instances alone. */
  static Plan of(Direction direction, Preparation preparation, Group group, @Nullable String fate) {
    return new Plan(
        direction, preparation, List.of(group), List.of(group), new NoDrain(), fate, List.of());
  }

  /** Whether its drain concerns this director, which is in that site. */
  boolean drainsDirectorOf(@Nullable String site) {
    return switch (drain) {
      case NoDrain _ -> false;
      case OfDirector _, ForStop _ -> true;
      case OfSite(String name) -> name.equals(site);
    };
  }

  boolean hasElected(List<Instance> now) {
    return withElected(Group.byRouterId(now)).reported.size() > reported.size();
  }

  /**
   * With the groups that were elected after the order was judged, and so have to hand over, too.
   */
  Plan withElected(Map<Integer, List<Instance>> states) {
    if (direction != Direction.LEAVE) {
      return this;
    }
    Set<Group> known = Set.copyOf(reported);
    List<Group> serving =
        groups.stream().filter(g -> known.contains(g) || g.in(states).terms() > g.terms()).toList();
    return new Plan(direction, preparation, groups, serving, drain, connections, addresses);
  }

  /** The longest advert interval of its instances, in nanoseconds. */
  long longestInterval() {
    return groups.stream()
        .flatMap(group -> group.members().stream())
        .mapToLong(member -> member.advertInterval().toNanos())
        .max()
        .orElse(0);
  }

  /** An instance of each group, by its present name. */
  List<String> namesIn(List<Instance> now) {
    var states = Group.byRouterId(now);
    return groups.stream().flatMap(group -> group.in(states).names().stream().limit(1)).toList();
  }

  Move move() {
    return switch (direction) {
      case LEAVE -> Move.LEAVE;
      case GIVE_WAY -> Move.GIVE_WAY;
      case COME_BACK -> Move.COME_BACK;
    };
  }

  boolean comesBack() {
    return direction == Direction.COME_BACK;
  }
}
