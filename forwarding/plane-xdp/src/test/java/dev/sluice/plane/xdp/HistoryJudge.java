package dev.sluice.plane.xdp;

import static dev.sluice.plane.xdp.EventQueue.MILLI;
import static dev.sluice.plane.xdp.HistoryPast.TRANSIT_NANOS;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.lvs.DataPlane.Connection;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.plane.xdp.HistoryPast.ClientEnd;
import dev.sluice.plane.xdp.HistoryPast.Move;
import dev.sluice.plane.xdp.HistoryPast.Period;
import dev.sluice.plane.xdp.ModelConnection.Ending;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides from what the clients of a {@link History} saw whether the directors have failed them.
 */
final class HistoryJudge {
  /** A flow is sent to the peer after half a second, with its next datagram. */
  private static final long YOUNG_NANOS = 2_000 * MILLI;

  /** The excuses that count as findings, for a search of their cases. */
  private static final String REFUSED = System.getProperty("sluice.histories.refuse", "");

  /** A failure that the manual documents as a limit. */
  enum Excuse {
    /** Neither the record nor a copy had reached the backup when the master failed. */
    LOST_RECORD_BEFORE_A_CRASH,
    CLIENT_LEAVES_A_DRAINED_SERVER,
    NEW_CLIENT_AT_BOTH_DIRECTORS,
    YOUNG_UDP_FLOW_IN_A_TAKEOVER,
    ENTRY_OF_A_CUT_OFF_DIRECTOR,
    /** In a split brain, both masters have used the client's port, or the same local port. */
    PORT_AT_BOTH_MASTERS,
    /** After a move, a segment has met the open entry of its port's previous connection. */
    SEGMENT_BEFORE_ITS_RECORD,
    /** The SYN went to one director, and its retransmission to the other, which had no record. */
    HANDSHAKE_AT_BOTH_DIRECTORS,
    /** Connections from one client port to several ports of a service share their entry. */
    ENTRY_SHARED_BY_MANY_PORTS,
    /** A repeated SYN or SYN-ACK was taken for a new connection, whose entry then lacks a FIN. */
    FIN_BESIDE_A_REPEATED_HANDSHAKE
  }

  final List<String> findings = new ArrayList<>();
  final Map<Excuse, Integer> excused = new TreeMap<>();
  final HistoryPast events;

  /** A UDP flow as its server sees it. */
  private record Flow(int server, int port, long since, long last) {}

  private final Map<String, Flow> flows = new HashMap<>();
  private final EventQueue time;
  private final boolean persistent;
  private final boolean proxied;
  private final boolean seesReplies;
  private final List<ModelConnection> connections = new ArrayList<>();

  HistoryJudge(EventQueue time, HistorySetup setup) {
    this.time = time;
    persistent = setup.has(HistorySetup.Trait.PERSISTENCE);
    proxied = setup.hasSynProxy();
    seesReplies = setup.method.translates();
    events = new HistoryPast(time);
  }

  int connections() {
    return connections.size();
  }

  void onOpened(ModelConnection connection) {
    connections.add(connection);
  }

  Optional<ModelConnection> lastConnection(ClientEnd port) {
    return connections.reversed().stream().filter(c -> c.clientEnd().equals(port)).findFirst();
  }

  private void report(String finding, @Nullable Excuse excuse) {
    if (excuse == null || REFUSED.contains(excuse.name())) {
      findings.add(finding);
    } else {
      excused.merge(excuse, 1, Integer::sum);
    }
  }

  private String now() {
    return "%.4f s".formatted((double) time.now() / EventQueue.SECOND);
  }

  void onDatagram(String client, int server, int port) {
    long now = time.now();
    Flow before = flows.get(client);
    boolean same = before != null && before.server == server && before.port == port;
    flows.put(client, new Flow(server, port, same ? before.since : now, now));
    if (before != null && !same) {
      // A flow whose copy found no local port has been judged for that.
      report(
          "other flow: %s went to %d instead of %d at %s"
              .formatted(client, server, before.server, now()),
          events.rivalsOf(new ClientEnd(client, 4000, Protocol.UDP)).isEmpty()
              ? excuseChange(before)
              : Excuse.YOUNG_UDP_FLOW_IN_A_TAKEOVER);
    }
  }

  private @Nullable Excuse excuseChange(Flow flow) {
    if (events.wasDrained(flow.server, flow.last, time.now())) {
      return Excuse.CLIENT_LEAVES_A_DRAINED_SERVER;
    }
    long sentBy = flow.since + YOUNG_NANOS;
    return events.moves.stream()
                .anyMatch(m -> m.at() > flow.since - TRANSIT_NANOS && m.at() < sentBy)
            || events.isInSplit(flow.since)
            || events.cutOffs.stream().anyMatch(m -> m.at() > flow.since && m.copiedUpTo() < sentBy)
        ? Excuse.YOUNG_UDP_FLOW_IN_A_TAKEOVER
        : null;
  }

  /**
   * Judges a copy that has found no local port.
   *
   * @param reported whether the director says that a failover would break connections
   */
  void onRejectedCopy(HistoryDirector director, ClientEnd client, boolean reported) {
    Excuse excuse =
        events.hadConflictInSplit(client, new Period(0, time.now()))
            ? Excuse.PORT_AT_BOTH_MASTERS
            : excuseConflict(director);
    events.onPortConflict(client, client);
    if (reported) {
      report("no room: the copy of %s was rejected at %s".formatted(client, now()), excuse);
    }
  }

  /** Returns why the directors may now have taken one slot for two connections, if they may. */
  @Nullable Excuse excuseConflict(HistoryDirector director) {
    if (events.splits.stream()
        .anyMatch(
            split -> split.overlaps(director.copiedUpTo, time.now()) && director.copiedUpTo >= 0)) {
      return Excuse.PORT_AT_BOTH_MASTERS;
    }
    return !flows.isEmpty()
            && events.moves.stream().anyMatch(m -> time.now() < m.at() + YOUNG_NANOS)
        ? Excuse.YOUNG_UDP_FLOW_IN_A_TAKEOVER
        : null;
  }

  void judge(HistoryDirector a, HistoryDirector b) {
    for (ModelConnection c : connections) {
      if (c.failure != null) {
        report("failed: " + c + ", " + c.failure, excuseFailure(c));
      }
    }
    if (persistent) {
      judgePersistence();
    }
    List<Connection> atA = a.plane().connections(Integer.MAX_VALUE);
    List<Connection> atB = b.plane().connections(Integer.MAX_VALUE);
    judgeConnections(a, atA);
    judgeConnections(b, atB);
    judgeAgreement(copies(a), copies(b));
    if (!templates(atA).equals(templates(atB))) {
      report("templates: %s at a, but %s at b".formatted(templates(atA), templates(atB)), null);
    }
  }

  private @Nullable Excuse excuseFailure(ModelConnection c) {
    if (ModelConnection.WRONG_ANSWER.equals(c.failure)) {
      return null;
    } else if (events.cutOffs.stream()
        .anyMatch(m -> (isUnprotected(c, m) || isLostBySecondCrash(c, m)) && c.endedAt > m.at())) {
      return Excuse.LOST_RECORD_BEFORE_A_CRASH;
    } else if (isAnsweredTwice(c)) {
      return Excuse.HANDSHAKE_AT_BOTH_DIRECTORS;
    } else if (sharesPortInSplit(c)) {
      return Excuse.PORT_AT_BOTH_MASTERS;
    } else if (events.moves.stream().anyMatch(move -> hasMetPredecessor(c, move))) {
      return Excuse.SEGMENT_BEFORE_ITS_RECORD;
    } else if ((c.server == 0 && isBlocked(c))
        || (Math.min(c.establishedAt, c.endedAt) - c.openedAt > EventQueue.SECOND
            && sharesEntry(c, c.openedAt))) {
      return Excuse.ENTRY_SHARED_BY_MANY_PORTS;
    }
    return events.cutOffs.stream().anyMatch(cutOff -> sharesPortAfterCrash(c, cutOff))
        ? Excuse.LOST_RECORD_BEFORE_A_CRASH
        : null;
  }

  /** Returns the earlier connections from the same port, from the last one backward. */
  private Stream<ModelConnection> predecessors(ModelConnection c) {
    return connections.reversed().stream()
        .filter(o -> o.clientEnd().equals(c.clientEnd()) && o.openedAt < c.openedAt);
  }

  /** Returns the predecessors whose entry the director that serves may still have as open. */
  private Stream<ModelConnection> stalePredecessors(ModelConnection c) {
    return predecessors(c).takeWhile(o -> o.isBroken() || hasEndedUnseen(o));
  }

  private boolean hasEndedUnseen(ModelConnection c) {
    return isUnseen(c.closedAt);
  }

  private boolean isUnseen(long at) {
    return events.isInSplit(at)
        || events.cutOffs.stream().anyMatch(m -> m.lacksCopyOf(at) && at < m.at() + TRANSIT_NANOS);
  }

  /**
   * Returns whether the other director got the connection's handshake, and was cut off before it
   * could tell of it. A segment waits for a late record only if it finds no entry. And a record
   * does not replace an established entry that its sender has never had.
   */
  private boolean isUnprotected(ModelConnection c, Move cutOff) {
    Set<String> self = Set.of(cutOff.plane());
    long needed =
        predecessors(c).findAny().isEmpty()
            ? Math.min(c.endedAt, c.serverResetAt)
            : c.firstSegments.getOrDefault(cutOff.plane(), c.endedAt);
    return !(isOpenedOnlyAt(c, cutOff) && c.firstSegments.keySet().equals(self) && !spansMove(c))
        && lacksCopy(c, cutOff)
        && (events.missesRecord(c, cutOff.plane(), needed)
            || stalePredecessors(c)
                .anyMatch(o -> o.isBroken() && o.openers.containsKey(cutOff.plane())));
  }

  /** The new master had only the record, and failed before it would have kept that as an orphan. */
  private boolean isLostBySecondCrash(ModelConnection c, Move second) {
    return events.missesRecord(c, second.plane(), c.endedAt)
        && events.cutOffs.stream()
            .filter(
                first -> first.at() < second.at() && second.copiedUpTo() < first.at() + YOUNG_NANOS)
            .anyMatch(first ->
                lacksCopy(c, first)
                    && c.firstSegments.getOrDefault(first.plane(), Long.MAX_VALUE) > second.at());
  }

  private static boolean isOpenedOnlyAt(ModelConnection c, Move move) {
    return c.openers.keySet().equals(Set.of(move.plane()));
  }

  private boolean spansMove(ModelConnection c) {
    return events.moves.stream()
        .anyMatch(m -> m.at() > c.openedAt - TRANSIT_NANOS && m.at() < c.establishedAt);
  }

  /** A plane that had only the record reports the connection after its own first segment. */
  private static boolean lacksCopy(ModelConnection c, Move move) {
    long reportedFrom =
        c.firstSegments.entrySet().stream()
            .filter(first -> !c.openers.containsKey(move.plane()) && first.getValue() < move.at())
            .filter(first -> !first.getKey().equals(move.plane()))
            .map(Map.Entry::getValue)
            .reduce(c.acknowledgedAt, Math::max);
    return c.openedAt < move.at() + TRANSIT_NANOS && move.lacksCopyOf(reportedFrom);
  }

  private boolean isAnsweredTwice(ModelConnection c) {
    return c.openers.size() > 1
        && (events.splitsWithHandshakeOf(c).findAny().isPresent()
            || Stream.concat(events.cutOffs.stream(), events.moves.stream())
                .filter(m -> m.at() > c.openedAt && m.at() < Math.min(c.establishedAt, c.endedAt))
                .anyMatch(m -> events.missesRecord(c, m.plane(), m.at())));
  }

  /** The new director knew neither of the previous connection's end, nor of the new connection. */
  private boolean hasMetPredecessor(ModelConnection c, Move move) {
    Long metAt = c.firstSegments.get(move.plane());
    // The SYN proxy has nothing to record until its cookie has returned.
    boolean hasOnlyCookie =
        proxied && !c.openers.containsKey(move.plane()) && c.acknowledgedAt > move.at();
    return (hasOnlyCookie || (metAt != null && events.missesRecord(c, move.plane(), metAt)))
        && move.at() < c.endedAt
        && lacksCopy(c, move)
        && predecessors(c).limit(1).anyMatch(o -> o.closedAt > move.copiedUpTo());
  }

  /** The end of a connection to another port of the service was not reported. */
  private boolean isBlocked(ModelConnection c) {
    return stalePredecessors(c).anyMatch(o -> o.toPort != c.toPort && hasEndedUnseen(o));
  }

  /** The new master has given the local port of an unknown connection to another one. */
  private boolean sharesPortAfterCrash(ModelConnection c, Move cutOff) {
    List<ClientEnd> rivals = events.rivalsOf(c.clientEnd());
    return !rivals.isEmpty()
        && connections.stream()
            .filter(o -> o.equals(c) || rivals.contains(o.clientEnd()))
            .anyMatch(
                o -> lacksCopy(o, cutOff) && events.missesRecord(o, cutOff.plane(), cutOff.at()));
  }

  private boolean sharesPortInSplit(ModelConnection c) {
    return events.hadConflictInSplit(c.clientEnd(), new Period(c.openedAt, c.endedAt))
        || events
            .splitsWithHandshakeOf(c)
            .anyMatch(split -> predecessors(c).anyMatch(o -> o.lastSentAt > split.from()));
  }

  private boolean sharesEntry(ModelConnection c) {
    return sharesEntry(c, c.acknowledgedAt);
  }

  /** A late segment of an earlier connection to another port changes the entry. */
  private boolean sharesEntry(ModelConnection c, long since) {
    return predecessors(c).anyMatch(o -> o.toPort != c.toPort && o.lastSentAt > since);
  }

  /** A SYN on an open entry keeps its server, because it may be forged. */
  private boolean inheritsStaleEntry(ModelConnection c) {
    return stalePredecessors(c).anyMatch(o -> o.server == c.server || o.server == 0);
  }

  private void judgePersistence() {
    Map<String, List<ModelConnection>> firstAtServer = new HashMap<>();
    Map<String, ModelConnection> previous = new HashMap<>();
    for (ModelConnection c :
        connections.stream()
            .filter(c -> c.server != 0)
            .sorted(
                Comparator.comparing(c -> c.scheduledAt.getOrDefault(c.server, c.establishedAt)))
            .toList()) {
      ModelConnection before = previous.put(c.client, c);
      if (before != null && before.server != c.server) {
        report(
            "other server: %s went to %d instead of %d".formatted(c, c.server, before.server),
            excuseChange(firstAtServer.get(c.client), before, c));
      }
      if (before == null || before.server != c.server) {
        firstAtServer.computeIfAbsent(c.client, _ -> new ArrayList<>()).add(c);
      }
    }
  }

  /**
   * Judges a client's change of its server.
   *
   * @param firsts the client's first connection, and the first after each earlier change
   */
  private @Nullable Excuse excuseChange(
      List<ModelConnection> firsts, ModelConnection before, ModelConnection c) {
    ModelConnection first = firsts.getLast();
    ModelConnection earliest = c.openedAt < first.openedAt ? c : first;
    long since = Math.min(before.openedAt, c.openedAt);
    long until = Math.max(before.answeredAt, c.answeredAt);
    if (events.wasDrained(before.server, since, until)) {
      return Excuse.CLIENT_LEAVES_A_DRAINED_SERVER;
    } else if (Stream.of(first, c)
            .flatMap(events::splitsWithHandshakeOf)
            .anyMatch(
                s -> firsts.stream().flatMap(events::splitsWithHandshakeOf).anyMatch(s::equals))
        || events.moves.stream().anyMatch(move -> cameDuring(move, earliest, c.establishedAt))
        || returnsAfterMove(firsts, c)) {
      return Excuse.NEW_CLIENT_AT_BOTH_DIRECTORS;
    } else if (inheritsStaleEntry(c) || inheritsStaleEntry(before)) {
      return Excuse.ENTRY_OF_A_CUT_OFF_DIRECTOR;
    }
    boolean wasMoved = firsts.size() > 1;
    if (wasMoved && (sharesEntry(c, c.openedAt) || sharesEntry(before, before.openedAt))) {
      return Excuse.ENTRY_SHARED_BY_MANY_PORTS;
    }
    // A record makes a client's first template, but replaces none.
    return events.cutOffs.stream()
            .filter(m -> m.at() < c.answeredAt)
            .filter(m -> lacksCopy(first, m) || (lacksCopy(c, m) && !isOpenedOnlyAt(c, m)))
            .anyMatch(m -> wasMoved || events.missesRecord(first, m.plane(), c.openedAt))
        ? Excuse.LOST_RECORD_BEFORE_A_CRASH
        : null;
  }

  /** The client got a server during a move, lost it until the copy arrived, and now has it back. */
  private boolean returnsAfterMove(List<ModelConnection> firsts, ModelConnection c) {
    ModelConnection chosen = firsts.get(Math.max(0, firsts.size() - 2));
    return chosen.server == c.server
        && events.moves.stream()
            .anyMatch(m ->
                chosen.openedAt > m.copiedUpTo()
                    && chosen.openedAt < m.at()
                    && events.missesRecord(chosen, m.plane(), firsts.getLast().establishedAt));
  }

  /** A slow link prolongs a move for a connection whose record is lost. */
  private boolean cameDuring(Move move, ModelConnection c, long deadline) {
    return Math.abs(move.at() - c.openedAt) < TRANSIT_NANOS
        || (c.openedAt > move.copiedUpTo()
            && c.openedAt < move.at()
            && events.missesRecord(c, move.plane(), deadline));
  }

  private static int serverOf(Connection entry) {
    return entry.real().address().getAddress()[3];
  }

  private static Map<String, Integer> templates(List<Connection> entries) {
    Map<String, Integer> servers = new TreeMap<>();
    entries.stream()
        .filter(entry -> entry.clientPort() == 0)
        .forEach(entry -> servers.put(entry.client().getHostAddress(), serverOf(entry)));
    return servers;
  }

  /** Returns the TCP and UDP entries as a peer would get them. */
  private static Map<ClientEnd, SyncedConnection> copies(HistoryDirector director) {
    director.host.enter();
    return FullNatTakeoverTest.shared(director.plane().connectionStore()).stream()
        .filter(c -> !c.state().isTemplate())
        .collect(Collectors.toMap(History::endOf, c -> c, (_, later) -> later));
  }

  /** Either director would send the next packet of a live connection in the same form. */
  private void judgeAgreement(
      Map<ClientEnd, SyncedConnection> atA, Map<ClientEnd, SyncedConnection> atB) {
    Set<ClientEnd> open =
        connections.stream()
            .filter(c -> c.failure == null && c.ending == Ending.STAYS_OPEN)
            .map(ModelConnection::clientEnd)
            .collect(Collectors.toSet());
    atA.forEach((client, one) -> {
      SyncedConnection other = atB.get(client);
      if (other != null
          && (client.protocol() == Protocol.UDP || open.contains(client))
          && !translation(one).equals(translation(other))) {
        report(
            "disagreement: %s %s has %s at a, but %s at b"
                .formatted(client.protocol(), client, translation(one), translation(other)),
            null);
      }
    });
  }

  private static List<?> translation(SyncedConnection c) {
    return c.detail() instanceof SyncedConnection.LocalPort p
        ? List.of(
            c.server().real(),
            p.address(),
            p.port(),
            p.offsets().clientSequence(),
            p.offsets().replySequence())
        : List.of(c.server().real());
  }

  /** Once all is quiet, exactly the open connections are established, each at its server. */
  private void judgeConnections(HistoryDirector director, List<Connection> entries) {
    Map<ClientEnd, Connection> byClient = new HashMap<>();
    entries.stream()
        .filter(e -> e.service().protocol() == Protocol.TCP)
        .forEach(e -> byClient.put(new ClientEnd(e.client().getHostAddress(), e.clientPort()), e));
    Map<ClientEnd, ModelConnection> lastByPort = new LinkedHashMap<>();
    connections.forEach(c -> lastByPort.put(c.clientEnd(), c));
    lastByPort.forEach((client, c) -> {
      Connection entry = byClient.get(client);
      boolean established = entry != null && entry.state().equals("ESTABLISHED");
      boolean halfClosed =
          seesReplies && entry != null && Set.of("FIN_WAIT", "CLOSE_WAIT").contains(entry.state());
      boolean atServer = entry != null && serverOf(entry) == c.server;
      if (c.failure == null && c.ending == Ending.STAYS_OPEN && !(established && atServer)) {
        report(
            "unknown: %s is open, but not at %s".formatted(c, director),
            (atServer || entry == null) && sharesEntry(c, c.openedAt)
                ? Excuse.ENTRY_SHARED_BY_MANY_PORTS
                : null);
      } else if (c.failure == null && c.ending != Ending.STAYS_OPEN && established) {
        report(
            "stale: %s has ended, but not at %s".formatted(c, director), excuseStale(c, director));
      } else if (c.failure == null && c.ending != Ending.STAYS_OPEN && halfClosed) {
        report(
            "half closed: %s has ended, but not at %s".formatted(c, director),
            excuseHalfClosed(c, director));
      }
    });
  }

  private @Nullable Excuse excuseHalfClosed(ModelConnection c, HistoryDirector director) {
    if (hasLostLastFin(c, director)) {
      return Excuse.ENTRY_OF_A_CUT_OFF_DIRECTOR;
    }
    return c.establishedAt - c.openedAt >= EventQueue.SECOND
        ? Excuse.FIN_BESIDE_A_REPEATED_HANDSHAKE
        : excuseStale(c, director);
  }

  private boolean hasLostLastFin(ModelConnection c, HistoryDirector director) {
    return LongStream.of(c.endedAt, c.lastSentAt)
        .anyMatch(at -> isUnseen(at) || events.wasAbsent(director.life(), at));
  }

  private @Nullable Excuse excuseStale(ModelConnection c, HistoryDirector director) {
    if (hasEndedUnseen(c) || events.wasAbsent(director.life(), c.closedAt)) {
      return Excuse.ENTRY_OF_A_CUT_OFF_DIRECTOR;
    } else if (events.cutOffs.stream()
        .anyMatch(m ->
            isUnprotected(c, m) || (lacksCopy(c, m) && events.missesLastRecord(c, m.plane())))) {
      return Excuse.LOST_RECORD_BEFORE_A_CRASH;
    } else if (c.lastSynAckAt >= c.closedAt) {
      return Excuse.FIN_BESIDE_A_REPEATED_HANDSHAKE;
    } else if (events.hadConflictInSplit(c.clientEnd(), new Period(c.openedAt, time.now()))) {
      return Excuse.PORT_AT_BOTH_MASTERS;
    }
    return sharesEntry(c) ? Excuse.ENTRY_SHARED_BY_MANY_PORTS : null;
  }
}
