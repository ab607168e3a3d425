package dev.sluice.sim.invariant;

import dev.sluice.director.port.DirectorInput;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.plane.MemoryPlane;
import dev.sluice.sim.scenario.ClusterLayout.Option;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.scenario.FaultScenario;
import dev.sluice.sim.world.SimulatedClientConnection;
import dev.sluice.sim.world.SimulatedWorld;
import dev.sluice.sim.world.SimulationWatcher;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the sync record of each new connection on its way from one director's data plane into a
 * peer's. A sync record is the description of a new connection that the data plane itself sends to
 * the peers by UDP.
 *
 * <p>A director that has the record, or should have it, has no excuse for not knowing the
 * connection. {@link ClientInvariant} creates the tracker, and the simulation's thread calls it.
 */
final class SyncRecordTracker extends AbstractChecker implements SimulationWatcher {

  /** By the connection's number. */
  private final Map<Integer, Handshake> handshakes = new HashMap<>();

  /** By the client's port, the oldest first. */
  private final Map<Integer, List<Arrival>> arrivals = new HashMap<>();

  /** The state of a connection's last record at one receiving director. */
  enum DeliveryState {
    /**
     * The record was not sent, did not arrive, was discarded, or was lost with the data plane, and
     * the scenario explains why.
     */
    MISSING,
    /** The record is missing, although nothing in the scenario prevented its delivery. */
    EXPECTED,
    /** The record has arrived, but the daemon has not entered it into the connection table yet. */
    QUEUED,
    ENTERED
  }

  /**
   * A handshake to which a server has responded.
   *
   * @param passedBy the director that saw all packets needed to send a record, or null if none did
   */
  private record Handshake(@Nullable SimulatedHost passedBy, long at) {}

  private static final class Arrival {
    final SimulatedHost at;
    final SyncedConnection record;
    DeliveryState state = DeliveryState.QUEUED;
    @Nullable MemoryPlane plane;

    Arrival(SimulatedHost at, SyncedConnection record) {
      this.at = at;
      this.record = record;
    }
  }

  SyncRecordTracker(SimulatedWorld world) {
    super(world);
  }

  @Override
  public void forwarded(SimulatedClientConnection connection, SimulatedHost by) {
    boolean whole = connection.replyDirector() == null || connection.replyDirector() == by;
    handshakes.putIfAbsent(connection.number(), new Handshake(whole ? by : null, world.now()));
  }

  @Override
  public void recordArrived(SimulatedHost at, SyncedConnection record) {
    arrivals
        .computeIfAbsent(record.clientPort(), _ -> new ArrayList<>())
        .add(new Arrival(at, record));
  }

  @Override
  public void recordRead(SimulatedHost at, SyncedConnection record, boolean entered) {
    for (Arrival arrival : arrivals.getOrDefault(record.clientPort(), List.of())) {
      if (arrival.at == at
          && arrival.state == DeliveryState.QUEUED
          && arrival.record.equals(record)) {
        MemoryPlane plane = at.plane();
        boolean usable = plane != null && plane.service(record.server().service()) != null;
        arrival.state =
            entered
                ? DeliveryState.ENTERED
                : usable ? DeliveryState.EXPECTED : DeliveryState.MISSING;
        arrival.plane = plane;
        return;
      }
    }
  }

  /** A new daemon does not have the queue of the last one. */
  @Override
  public void input(SimulatedHost host, DirectorInput input) {
    if (input instanceof DirectorInput.Restored) {
      arrivals.values().stream()
          .flatMap(List::stream)
          .filter(arrival -> arrival.at == host && arrival.state == DeliveryState.QUEUED)
          .forEach(arrival -> arrival.state = DeliveryState.MISSING);
    }
  }

  /** A record counts only if it names the server that has accepted the connection. */
  DeliveryState of(SimulatedClientConnection connection, SimulatedHost at) {
    DeliveryState state = observed(connection, at);
    return state == DeliveryState.EXPECTED && !isDue(connection, at)
        ? DeliveryState.MISSING
        : state;
  }

  private DeliveryState observed(SimulatedClientConnection connection, SimulatedHost at) {
    for (Arrival last : arrivals.getOrDefault(connection.clientPort(), List.of()).reversed()) {
      if (last.at == at && connection.isDescribedBy(last.record)) {
        boolean kept = last.state == DeliveryState.QUEUED ? at.runs() : last.plane == at.plane();
        return kept && last.record.server().real().equals(connection.server())
            ? last.state
            : DeliveryState.MISSING;
      }
    }
    return DeliveryState.EXPECTED;
  }

  /** Whether the story lets a connection's record reach a director's plane by now. */
  private boolean isDue(SimulatedClientConnection connection, SimulatedHost at) {
    Handshake handshake = handshakes.get(connection.number());
    SimulatedHost from = handshake == null ? null : handshake.passedBy;
    return handshake != null
        && from != null
        && from != at
        && world.now() > handshake.at + windows.margin
        // The options do not describe given files.
        && layout.given() == null
        && layout.has(Option.CONNECTION_SYNC)
        && !layout.has(Option.NO_RECORDS)
        && !layout.usesIpvs(from.index())
        && !layout.usesIpvs(at.index())
        && !connection.isUdp()
        && !layout.has(Option.SCHEDULE_ICMP)
        && layout.siteOf(from.index()).equals(layout.siteOf(at.index()))
        && hadChannel(from.index(), at.index(), handshake.at);
  }

  /** A plane keeps the recipients that it had when its daemon was killed or frozen. */
  private boolean hadChannel(int sender, int receiver, long sentAt) {
    Optional<Fault> unattended =
        scenario.faults().stream()
            .filter(fault -> fault.is(Kind.KILL, sender) || fault.is(Kind.FREEZE, sender))
            .filter(fault -> fault.overlaps(sentAt, sentAt))
            .findFirst();
    // The request needs a link, a plane and the end of a round.
    long since =
        unattended.map(Fault::from).orElse(sentAt)
            - ConnectivityOracle.RECONNECT
            - windows.start
            - windows.notice;
    return since >= FaultScenario.STARTUP_WINDOW_NANOS
        && !connectivity.awaitsPlane(sender, since, sentAt)
        && !connectivity.awaitsPlane(receiver, since, world.now())
        && !scenario.any(
            since,
            world.now(),
            fault ->
                !unattended.equals(Optional.of(fault))
                    && (fault.from() <= sentAt || fault.director() == receiver)
                    && (ConnectivityOracle.stopsSync(fault, sender, receiver)
                        || fault.is(Kind.SYNC_SLOW, receiver)
                        || fault.is(Kind.NO_ROOM, receiver)));
  }

  boolean isMissing(SimulatedClientConnection connection, SimulatedHost at) {
    return of(connection, at) == DeliveryState.MISSING;
  }
}
