package dev.sluice.director.handover;

import static dev.sluice.director.handover.SuccessorShortcoming.Kind.ALL_SERVICES;
import static dev.sluice.director.handover.SuccessorShortcoming.Kind.CONNECTIONS;
import static dev.sluice.director.handover.SuccessorShortcoming.Kind.DEGRADED;
import static dev.sluice.director.handover.SuccessorShortcoming.Kind.DRAINED;
import static dev.sluice.director.handover.SuccessorShortcoming.Kind.FLOATING;
import static dev.sluice.director.handover.SuccessorShortcoming.Kind.FORWARDING;
import static dev.sluice.director.handover.SuccessorShortcoming.Kind.IMPAIRED;
import static dev.sluice.director.handover.SuccessorShortcoming.Kind.NO_REPORT;
import static dev.sluice.director.handover.SuccessorShortcoming.Kind.PROGRAM;
import static dev.sluice.director.handover.SuccessorShortcoming.Kind.QUORUM;
import static dev.sluice.director.handover.SuccessorShortcoming.Kind.REMOTE_SERVER;
import static dev.sluice.director.handover.SuccessorShortcoming.Kind.REVISION;
import static dev.sluice.director.handover.SuccessorShortcoming.Kind.SERVER;
import static dev.sluice.director.handover.SuccessorShortcoming.Kind.SERVICE;
import static dev.sluice.director.handover.SuccessorShortcoming.Kind.STANDBY;
import static dev.sluice.director.handover.SuccessorShortcoming.Kind.UNSETTLED;

import dev.sluice.director.handover.SuccessorShortcoming.Kind;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/**
 * The policy table that says, for each kind of move of VIPs between directors, which {@link
 * SuccessorShortcoming}s of the new director (the successor) block it.
 *
 * <p>Each constant is a row. A kind of shortcoming can stop the move, stop it unless the move also
 * brings a gain, or delay it. A <em>gain</em> is something that works at the successor but not at
 * the current director, such as forwarding a service. Some moves additionally need a particular
 * gain. The same table is in docs/architecture.md#the-comparison, and a test keeps the two equal.
 * There is no row for a dead master, because VRRP replaces it unconditionally.
 */
enum VipMovePolicy {
  /**
   * A switchover, or a command that lets a VRRP instance take its VIPs back after a switchover or a
   * drain.
   */
  SWITCHOVER(
      stops(FORWARDING, SERVICE, QUORUM, SERVER, REMOTE_SERVER, REVISION, CONNECTIONS),
      stops(PROGRAM, FLOATING, DRAINED, IMPAIRED, NO_REPORT)),

  /** A drain of a director or a site, or the handover before the daemon stops. */
  DRAIN(
      stops(FORWARDING, SERVICE, QUORUM, SERVER, REMOTE_SERVER, REVISION, CONNECTIONS),
      stops(PROGRAM, FLOATING, DRAINED, STANDBY, IMPAIRED, NO_REPORT)),

  /** The return of an announced address after a drain. */
  UNDRAIN(
      stops(FORWARDING, SERVICE, QUORUM, NO_REPORT),
      stopsUnlessGain(SERVER, REVISION, CONNECTIONS)),

  /**
   * A backup with a higher priority preempts the master. {@link FloatingIpHandoverRules} can also
   * hold it back.
   */
  PREEMPT(
      stops(FORWARDING, SERVICE, QUORUM),
      stopsUnlessGain(SERVER, REMOTE_SERVER, REVISION, CONNECTIONS),
      delays(NO_REPORT, UNSETTLED)),

  /**
   * A backup preempts a master whose priority a tracker has reduced. The rule is lenient, because
   * the tracker indicates that the master does not serve.
   */
  PREEMPT_DEGRADED(stops(FORWARDING), delays(NO_REPORT)),

  /** This director starts to announce a route to an address that a peer already announces. */
  ANNOUNCE(
      stops(FORWARDING, SERVICE, QUORUM),
      stopsUnlessGain(SERVER, REVISION, CONNECTIONS),
      delays(NO_REPORT, UNSETTLED)),

  /** A master that cannot forward an address steps down for a backup that can. */
  CANNOT_FORWARD(
      stops(FORWARDING, SERVICE, QUORUM),
      stopsUnlessGain(SERVER, REMOTE_SERVER),
      delays(NO_REPORT)),

  /**
   * No director can forward all services of an address, and the master steps down for a backup that
   * forwards more.
   */
  SHARED_FAULT(
      stops(FORWARDING, SERVICE, QUORUM, DRAINED, STANDBY, DEGRADED), needsGainOf(FORWARDING)),

  /** A master steps down because it has lost a quorum under {@code track_quorum}. */
  LOST_QUORUM(stops(FORWARDING, SERVICE, QUORUM, IMPAIRED), needsGainOf(FORWARDING, QUORUM)),

  /**
   * A master that was elected during a network split steps down for the master that it displaced.
   */
  HEALED_SPLIT(
      stops(FORWARDING, SERVICE, QUORUM, REVISION, DRAINED, STANDBY, DEGRADED, IMPAIRED),
      needsGainOf(SERVICE)),

  /**
   * A master steps down for a backup with a newer configuration. Missing services and servers do
   * not block this, because the newer configuration may have removed them.
   */
  OUTDATED(
      stops(
          FORWARDING,
          QUORUM,
          CONNECTIONS,
          FLOATING,
          DRAINED,
          STANDBY,
          DEGRADED,
          IMPAIRED,
          NO_REPORT),
      needsGainOf(REVISION)),
  /**
   * A master whose checks do not run steps down for a backup whose checks do. A server that is down
   * only at the backup does not block this, because the backup's result is the newer one.
   */
  STALE_CHECKS(
      stops(
          FORWARDING,
          SERVICE,
          QUORUM,
          REVISION,
          CONNECTIONS,
          PROGRAM,
          FLOATING,
          DRAINED,
          DEGRADED,
          NO_REPORT),
      needsGainOf(IMPAIRED)),
  /**
   * A master that cannot restore an address, a route or a rule steps down for a backup without that
   * fault.
   */
  MISSING_OBJECT(
      stops(FORWARDING, SERVICE, QUORUM, PROGRAM, FLOATING, DRAINED, NO_REPORT),
      needsGainOf(IMPAIRED)),

  /**
   * A master steps down because the provider refuses to move a floating address to it, although
   * clients may still arrive here.
   */
  PROVIDER_REFUSES(stops(ALL_SERVICES, NO_REPORT));

  private enum Column {
    STOPS,
    STOPS_UNLESS_GAIN,
    DELAYS,
    NEEDS_GAIN_OF
  }

  private record Cell(Column column, List<Kind> kinds) {}

  @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable
  private final List<Cell> cells;

  VipMovePolicy(Cell... cells) {
    this.cells = List.of(cells);
  }

  private static Cell stops(Kind... kinds) {
    return new Cell(Column.STOPS, List.of(kinds));
  }

  /**
   * These kinds stop the move, unless a service that both directors have works only at the
   * successor.
   */
  private static Cell stopsUnlessGain(Kind... kinds) {
    return new Cell(Column.STOPS_UNLESS_GAIN, List.of(kinds));
  }

  /**
   * Like {@link #stopsUnlessGain}, but these kinds block only until a timeout that the caller
   * tracks.
   */
  private static Cell delays(Kind... kinds) {
    return new Cell(Column.DELAYS, List.of(kinds));
  }

  /** The move is pointless, and not allowed, unless it brings a gain of one of these kinds. */
  private static Cell needsGainOf(Kind... kinds) {
    return new Cell(Column.NEEDS_GAIN_OF, List.of(kinds));
  }

  private List<Kind> kinds(Column column) {
    return cells.stream().filter(c -> c.column == column).flatMap(c -> c.kinds.stream()).toList();
  }

  /** Returns the differences that stop or delay this kind of move. */
  VipMoveBlockers blockers(DirectorComparison comparison) {
    boolean gain = comparison.gains().contains(FORWARDING) || comparison.gains().contains(QUORUM);
    List<Kind> stopping = new ArrayList<>(kinds(Column.STOPS));
    stopping.addAll(gain ? List.of() : kinds(Column.STOPS_UNLESS_GAIN));
    return new VipMoveBlockers(
        comparison.differencesOf(stopping),
        gain ? List.of() : comparison.differencesOf(kinds(Column.DELAYS)));
  }

  /** Returns the combined blockers of several moves, all of which have to be allowed. */
  VipMoveBlockers blockers(Stream<DirectorComparison> comparisons) {
    return VipMoveBlockers.merge(comparisons.map(this::blockers));
  }

  /**
   * Returns whether the move may happen at once: nothing stops or delays it, and it brings the gain
   * that it needs.
   */
  boolean allows(DirectorComparison comparison) {
    return allowsAfterDelay(comparison) && blockers(comparison).delays().isEmpty();
  }

  /** Returns whether the move may happen once the caller's timeout for delays has expired. */
  boolean allowsAfterDelay(DirectorComparison comparison) {
    List<Kind> neededGains = kinds(Column.NEEDS_GAIN_OF);
    return blockers(comparison).stops().isEmpty()
        && (neededGains.isEmpty() || !Collections.disjoint(neededGains, comparison.gains()));
  }
}
