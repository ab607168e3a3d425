package dev.sluice.director.handover;

import static dev.sluice.director.handover.Difference.Kind.CONNECTIONS;
import static dev.sluice.director.handover.Difference.Kind.DOUBT;
import static dev.sluice.director.handover.Difference.Kind.DRAINED;
import static dev.sluice.director.handover.Difference.Kind.EVERYTHING;
import static dev.sluice.director.handover.Difference.Kind.FLOATING;
import static dev.sluice.director.handover.Difference.Kind.FORWARDING;
import static dev.sluice.director.handover.Difference.Kind.LOWERED;
import static dev.sluice.director.handover.Difference.Kind.NO_REPORT;
import static dev.sluice.director.handover.Difference.Kind.PROGRAM;
import static dev.sluice.director.handover.Difference.Kind.QUORUM;
import static dev.sluice.director.handover.Difference.Kind.REMOTE_SERVER;
import static dev.sluice.director.handover.Difference.Kind.REVISION;
import static dev.sluice.director.handover.Difference.Kind.SERVER;
import static dev.sluice.director.handover.Difference.Kind.SERVICE;
import static dev.sluice.director.handover.Difference.Kind.STANDBY;

import dev.sluice.director.handover.Difference.Kind;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/**
 * Which differences stop which kind of move: the table of docs/architecture.md#the-comparison. A
 * master that is gone has no row, as VRRP replaces it without asking.
 */
enum MoveRule {
  /** A switchover, and the way back of a VRRP instance. */
  SWITCHOVER(
      stops(FORWARDING, SERVICE, QUORUM, SERVER, REMOTE_SERVER, REVISION, CONNECTIONS),
      stops(PROGRAM, FLOATING, DRAINED, NO_REPORT)),

  /** A drain of a director or a site, and the handover of a stop. */
  DRAIN(
      stops(FORWARDING, SERVICE, QUORUM, SERVER, REMOTE_SERVER, REVISION, CONNECTIONS),
      stops(PROGRAM, FLOATING, DRAINED, STANDBY, NO_REPORT)),

  /** The way back of an announced address. */
  UNDRAIN(
      stops(FORWARDING, SERVICE, QUORUM, NO_REPORT),
      stopsUnlessGain(SERVER, REVISION, CONNECTIONS)),

  /** A backup with the higher priority preempts. {@link FloatingRules} holds it back, too. */
  PREEMPT(
      stops(FORWARDING, SERVICE, QUORUM),
      stopsUnlessGain(SERVER, REMOTE_SERVER, REVISION, CONNECTIONS),
      delays(NO_REPORT, DOUBT)),

  /** The same from a master that a tracker has lowered, which says that it does not serve. */
  RELIEVE(stops(FORWARDING), delays(NO_REPORT)),

  /** This director begins to announce an address beside a peer. */
  ANNOUNCE(
      stops(FORWARDING, SERVICE, QUORUM),
      stopsUnlessGain(SERVER, REVISION, CONNECTIONS),
      delays(NO_REPORT, DOUBT)),

  /** A master that cannot forward an address gives way to a backup that can. */
  CANNOT_FORWARD(
      stops(FORWARDING, SERVICE, QUORUM),
      stopsUnlessGain(SERVER, REMOTE_SERVER),
      delays(NO_REPORT)),

  /** The same while no director can forward all services of the address. */
  SHARED_FAULT(
      stops(FORWARDING, SERVICE, QUORUM, DRAINED, STANDBY, LOWERED), needsGainOf(FORWARDING)),

  /** A master gives way for {@code track_quorum}. */
  LOST_QUORUM(stops(FORWARDING, SERVICE, QUORUM), needsGainOf(FORWARDING, QUORUM)),

  /** A master that was elected during a split gives way to the one that it has displaced. */
  HEALED_SPLIT(
      stops(FORWARDING, SERVICE, QUORUM, REVISION, DRAINED, STANDBY, LOWERED),
      needsGainOf(SERVICE)),

  /** A master gives way to a backup with a newer file, which may have removed what that lacks. */
  OUTDATED(
      stops(FORWARDING, QUORUM, CONNECTIONS, FLOATING, DRAINED, STANDBY, LOWERED, NO_REPORT),
      needsGainOf(REVISION)),

  /** A master gives way because its provider refuses it, though clients may still come here. */
  PROVIDER_REFUSES(stops(EVERYTHING, NO_REPORT));

  private enum Column {
    STOPS,
    STOPS_UNLESS_GAIN,
    DELAYS,
    NEEDS_GAIN_OF
  }

  private record Cell(Column column, List<Kind> kinds) {}

  @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable
  private final List<Cell> cells;

  MoveRule(Cell... cells) {
    this.cells = List.of(cells);
  }

  private static Cell stops(Kind... kinds) {
    return new Cell(Column.STOPS, List.of(kinds));
  }

  /** These weigh less than a service that works only at the successor, though both have it. */
  private static Cell stopsUnlessGain(Kind... kinds) {
    return new Cell(Column.STOPS_UNLESS_GAIN, List.of(kinds));
  }

  /** The same, and only for a while, which the caller counts. */
  private static Cell delays(Kind... kinds) {
    return new Cell(Column.DELAYS, List.of(kinds));
  }

  /** The move is pointless unless the way back would be a loss of one of these kinds. */
  private static Cell needsGainOf(Kind... kinds) {
    return new Cell(Column.NEEDS_GAIN_OF, List.of(kinds));
  }

  private List<Kind> kinds(Column column) {
    return cells.stream().filter(c -> c.column == column).flatMap(c -> c.kinds.stream()).toList();
  }

  /** The differences that stop or delay this move. */
  Objections objections(Comparison found) {
    boolean gain = found.gains().contains(FORWARDING) || found.gains().contains(QUORUM);
    List<Kind> stopping = new ArrayList<>(kinds(Column.STOPS));
    stopping.addAll(gain ? List.of() : kinds(Column.STOPS_UNLESS_GAIN));
    return new Objections(
        found.only(stopping), gain ? List.of() : found.only(kinds(Column.DELAYS)));
  }

  /** The same of several moves, which all have to pass. */
  Objections objections(Stream<Comparison> each) {
    return Objections.of(each.map(this::objections));
  }

  /**
   * Whether the move goes ahead.
   *
   * @param patient whether its delay still runs
   */
  boolean allows(Comparison found, boolean patient) {
    Objections against = objections(found);
    List<Kind> needed = kinds(Column.NEEDS_GAIN_OF);
    return against.stops().isEmpty()
        && !(patient && !against.delays().isEmpty())
        && (needed.isEmpty() || !Collections.disjoint(needed, found.gains()));
  }
}
