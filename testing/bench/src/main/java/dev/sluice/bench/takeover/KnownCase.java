package dev.sluice.bench.takeover;

import dev.sluice.bench.takeover.Connection.Origin;
import dev.sluice.bench.takeover.MixedLoad.Ended;
import dev.sluice.bench.takeover.Tally.Failure;
import dev.sluice.bench.takeover.Tally.Outcome;
import dev.sluice.bench.takeover.Timeline.Condition;
import dev.sluice.bench.takeover.Timeline.Period;
import dev.sluice.lab.LenientJson;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A failure that the pairwise test accepts, because the manual documents it as a limit. The static
 * methods match a failure against the {@link Timeline} of injected events. Each case has a row with
 * its source in docs/development/pairwise.md#documented-cases.
 */
enum KnownCase {
  CONNECTION_OF_A_DEAD_SERVER,
  CLIENT_LEAVES_A_DEAD_SERVER,
  CLIENT_LEAVES_A_DRAINED_SERVER,
  DATAGRAM_IN_PACKET_LOSS,
  DATAGRAM_TO_A_DEAD_SERVER,
  DATAGRAM_WHILE_THE_VIP_MOVES,
  YOUNG_UDP_FLOW_IN_A_TAKEOVER,
  NEW_CLIENT_AT_BOTH_DIRECTORS,
  ENTRY_OF_A_CUT_OFF_DIRECTOR,
  ENTRY_OF_A_DEAD_SERVER,
  INSTANCE_FLAPPING,
  SECOND_CONNECTIONS_DROPPED;

  /** How long a packet may be under way, on a busy machine. */
  private static final long TRANSIT_NANOS = 200 * TrafficLoop.MILLISECOND;

  /** A flow is sent to the peer after half a second, with its next datagram. */
  private static final long YOUNG_NANOS = 2000 * TrafficLoop.MILLISECOND;

  /** Returns the case that explains a failed request, or empty if the failure is a finding. */
  static Optional<KnownCase> of(Failure failure, Timeline timeline) {
    var service = (Service) failure.connection().target();
    if (failure.outcome() == Outcome.WRONG_ANSWER) {
      return Optional.empty();
    }
    if (failure.outcome() == Outcome.OTHER_SERVER) {
      return ofChangedServer(service, failure, timeline);
    }
    if (service.isUdp()) {
      return ofLostDatagram(service, failure.sinceNanos(), timeline);
    }
    if (failure.outcome() == Outcome.REFUSED) {
      return Optional.empty();
    }
    boolean died =
        outages(service, failure.openedNanos() - TRANSIT_NANOS, failure.failedNanos(), timeline)
            .filter(outage -> failure.server() == 0 || failure.server() == outage.server)
            .anyMatch(outage -> failure.openedNanos() < outage.fromNanos + TRANSIT_NANOS);
    return when(died, CONNECTION_OF_A_DEAD_SERVER);
  }

  private static Optional<KnownCase> ofChangedServer(
      Service service, Failure failure, Timeline timeline) {
    long from = failure.sinceNanos();
    long to = failure.failedNanos();
    // Either server: answers that overtake each other make a move look like one in reverse.
    if (outages(service, from, to, timeline).findAny().isPresent()) {
      return Optional.of(CLIENT_LEAVES_A_DEAD_SERVER);
    }
    if (failure.connection().origin() != Origin.FTP_DATA
        && timeline.held(Condition.SERVER_DRAINED, from, to)) {
      return Optional.of(CLIENT_LEAVES_A_DRAINED_SERVER);
    }
    long first = failure.openedNanos();
    if (service.isUdp()) {
      boolean young =
          timeline.held(Condition.VIPS_MOVE, first - TRANSIT_NANOS, first + YOUNG_NANOS);
      return when(young, YOUNG_UDP_FLOW_IN_A_TAKEOVER);
    }
    boolean meanwhile =
        timeline.held(Condition.VIPS_MOVE, first - TRANSIT_NANOS, first + TRANSIT_NANOS);
    return when(meanwhile, NEW_CLIENT_AT_BOTH_DIRECTORS);
  }

  private static Optional<KnownCase> ofLostDatagram(Service service, long sent, Timeline timeline) {
    long arrived = sent + TRANSIT_NANOS;
    if (timeline.held(Condition.VIPS_MOVE, sent - TRANSIT_NANOS, arrived)) {
      return Optional.of(DATAGRAM_WHILE_THE_VIP_MOVES);
    }
    if (outages(service, sent, arrived, timeline).findAny().isPresent()) {
      return Optional.of(DATAGRAM_TO_A_DEAD_SERVER);
    }
    return when(timeline.held(Condition.PACKET_LOSS, sent, arrived), DATAGRAM_IN_PACKET_LOSS);
  }

  /** The case that explains why an ended connection still counts as established. */
  static Optional<KnownCase> ofStaleEntry(Ended ended, Timeline timeline) {
    var service = (Service) ended.connection().target();
    long end = ended.endedNanos();
    if (ended.failed()
        && outages(service, ended.openedNanos(), end, timeline).findAny().isPresent()) {
      return Optional.of(ENTRY_OF_A_DEAD_SERVER);
    }
    // What ends just before a director is cut off is not reported any more, either.
    boolean cutOff = timeline.held(Condition.DIRECTOR_CUT_OFF, end, end + 2 * TRANSIT_NANOS);
    return when(cutOff, ENTRY_OF_A_CUT_OFF_DIRECTOR);
  }

  /** The case that explains a problem in {@code status} after the traffic has ended. */
  static Optional<KnownCase> ofProblem(LenientJson problem) {
    String code = problem.get("code").text();
    if (code.equals("packets_dropped") && problem.get("summary").text().contains("(collision)")) {
      return Optional.of(SECOND_CONNECTIONS_DROPPED);
    }
    return when(code.equals("instance_flapping"), INSTANCE_FLAPPING);
  }

  private static Stream<Period> outages(Service service, long from, long to, Timeline timeline) {
    return timeline
        .during(Condition.SERVER_DOWN, from, to)
        .filter(outage -> ServerFarm.isOnDirector(outage.server) == service.isOnDirectors());
  }

  private static Optional<KnownCase> when(boolean applies, KnownCase known) {
    return applies ? Optional.of(known) : Optional.empty();
  }
}
