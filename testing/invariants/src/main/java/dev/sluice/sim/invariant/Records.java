package dev.sluice.sim.invariant;

import dev.sluice.director.port.Input;
import dev.sluice.lvs.connection.SharedConnection;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.plane.MemoryPlane;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Fault.Kind;
import dev.sluice.sim.story.Layout.Option;
import dev.sluice.sim.story.Story;
import dev.sluice.sim.world.Connection;
import dev.sluice.sim.world.Watcher;
import dev.sluice.sim.world.World;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Follows the records of new connections from one director's plane into another's. */
final class Records extends Witness implements Watcher {

  /** By the connection's number. */
  private final Map<Integer, Handshake> handshakes = new HashMap<>();

  /** By the client's port, the oldest first. */
  private final Map<Integer, List<Arrival>> arrivals = new HashMap<>();

  /** What has become of a connection's last record for a director. */
  enum Fate {
    /** It was not sent, did not arrive, was discarded, or has gone with the plane. */
    MISSING,
    /** The same, although nothing stood in its way. */
    OWED,
    /** Its daemon has yet to enter it. */
    QUEUED,
    ENTERED
  }

  /**
   * The handshake that a server has answered.
   *
   * @param passedBy the director that saw all that it takes to send a record; null: none did
   */
  private record Handshake(@Nullable Machine passedBy, long at) {}

  private static final class Arrival {
    final Machine at;
    final SharedConnection record;
    Fate fate = Fate.QUEUED;
    @Nullable MemoryPlane plane;

    Arrival(Machine at, SharedConnection record) {
      this.at = at;
      this.record = record;
    }
  }

  Records(World world) {
    super(world);
  }

  @Override
  public void forwarded(Connection connection, Machine by) {
    boolean whole = connection.back() == null || connection.back() == by;
    handshakes.putIfAbsent(connection.number(), new Handshake(whole ? by : null, world.now()));
  }

  @Override
  public void recordArrived(Machine at, SharedConnection record) {
    arrivals
        .computeIfAbsent(record.clientPort(), _ -> new ArrayList<>())
        .add(new Arrival(at, record));
  }

  @Override
  public void recordRead(Machine at, SharedConnection record, boolean entered) {
    for (Arrival arrival : arrivals.getOrDefault(record.clientPort(), List.of())) {
      if (arrival.at == at && arrival.fate == Fate.QUEUED && arrival.record.equals(record)) {
        MemoryPlane plane = at.plane();
        boolean usable = plane != null && plane.service(record.server().service()) != null;
        arrival.fate = entered ? Fate.ENTERED : usable ? Fate.OWED : Fate.MISSING;
        arrival.plane = plane;
        return;
      }
    }
  }

  /** A new daemon does not have the queue of the last one. */
  @Override
  public void input(Machine machine, Input input) {
    if (input instanceof Input.Restored) {
      arrivals.values().stream()
          .flatMap(List::stream)
          .filter(arrival -> arrival.at == machine && arrival.fate == Fate.QUEUED)
          .forEach(arrival -> arrival.fate = Fate.MISSING);
    }
  }

  /** A record counts only if it names the server that has accepted the connection. */
  Fate of(Connection connection, Machine at) {
    Fate fate = observed(connection, at);
    return fate == Fate.OWED && !isDue(connection, at) ? Fate.MISSING : fate;
  }

  private Fate observed(Connection connection, Machine at) {
    for (Arrival last : arrivals.getOrDefault(connection.clientPort(), List.of()).reversed()) {
      if (last.at == at && connection.is(last.record)) {
        boolean kept = last.fate == Fate.QUEUED ? at.runs() : last.plane == at.plane();
        return kept && last.record.server().real().equals(connection.server())
            ? last.fate
            : Fate.MISSING;
      }
    }
    return Fate.OWED;
  }

  /** Whether the story lets a connection's record reach a director's plane by now. */
  private boolean isDue(Connection connection, Machine at) {
    Handshake handshake = handshakes.get(connection.number());
    Machine from = handshake == null ? null : handshake.passedBy;
    return handshake != null
        && from != null
        && from != at
        && world.now() > handshake.at + windows.margin
        // The options do not describe given files.
        && layout.given() == null
        && layout.has(Option.CONNECTION_SYNC)
        && !layout.has(Option.NO_RECORDS)
        && !connection.isUdp()
        && !layout.has(Option.SCHEDULE_ICMP)
        && layout.siteOf(from.index()).equals(layout.siteOf(at.index()))
        && hadChannel(from.index(), at.index(), handshake.at);
  }

  /** A plane keeps the recipients that it had when its daemon was killed or frozen. */
  private boolean hadChannel(int sender, int receiver, long sentAt) {
    Optional<Fault> unattended =
        story.faults().stream()
            .filter(fault -> fault.is(Kind.KILL, sender) || fault.is(Kind.FREEZE, sender))
            .filter(fault -> fault.overlaps(sentAt, sentAt))
            .findFirst();
    // The request needs a link, a plane and the end of a round.
    long since =
        unattended.map(Fault::from).orElse(sentAt)
            - Contact.RECONNECT
            - windows.start
            - windows.notice;
    return since >= Story.STARTED
        && !contact.awaitsPlane(sender, since, sentAt)
        && !contact.awaitsPlane(receiver, since, world.now())
        && !story.any(
            since,
            world.now(),
            fault ->
                !unattended.equals(Optional.of(fault))
                    && (fault.from() <= sentAt || fault.director() == receiver)
                    && (Contact.stopsSync(fault, sender, receiver)
                        || fault.is(Kind.SYNC_SLOW, receiver)
                        || fault.is(Kind.NO_ROOM, receiver)));
  }

  boolean isMissing(Connection connection, Machine at) {
    return of(connection, at) == Fate.MISSING;
  }
}
