package dev.sluice.director.handover;

import dev.sluice.api.maintenance.SwitchoverAnswer;
import java.util.List;
import java.util.Map;

/** Where a {@link Handover} stands. Each stage ends at its deadline at the latest. */
sealed interface Stage {
  long deadline();

  /** The peers are asked how their services are, and the order is judged. */
  record Judging(long question, long deadline) implements Stage {}

  /**
   * The peers stop resetting connections that they do not know, and share their handshakes. The
   * planes of releases without records reset at once, and so does one that is flooded.
   */
  record Preparing(Plan plan, long deadline) implements Stage {}

  /** The connections that {@code maglev} made needless to share are sent; millions take seconds. */
  record Flushing(Plan plan, long since, long deadline) implements Stage {}

  /**
   * VRRP moves the instances.
   *
   * @param decided when the offer of each group was taken, or taken back; by its first instance
   */
  record Moving(Plan plan, long since, long deadline, Map<String, Long> decided) implements Stage {}

  /** The order to drain is in force here, and the peers confirm one about a site. */
  record Confirming(Plan plan, List<SwitchoverAnswer> moves, long deadline) implements Stage {}

  /**
   * The routers move the clients. Only the packets prove that they have.
   *
   * @param packets counted at the last look; -1: there was none
   * @param seconds since the first look
   * @param counted whether the counters have been read for this look
   * @param deadline of this look
   */
  record Emptying(
      Plan plan,
      List<SwitchoverAnswer> moves,
      long packets,
      int seconds,
      boolean counted,
      long deadline)
      implements Stage {}
}
