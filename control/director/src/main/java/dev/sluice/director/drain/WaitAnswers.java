package dev.sluice.director.drain;

import dev.sluice.api.Failure;
import dev.sluice.api.maintenance.ServerWaitAnswer;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.sync.ServerUse.Admission;
import dev.sluice.sync.ServerUse.Row;
import dev.sluice.sync.ServerUse.ServerId;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/** Says in sentences how far the servers are that an operator waits for. */
final class WaitAnswers {
  /** The most sentences of a kind: a server may be in ten thousand services. */
  private static final int MOST = 5;

  private final PeerUse peers;
  private final NameLookup names;
  private final Set<String> waitingFor = new LinkedHashSet<>();
  private final Set<String> notes = new LinkedHashSet<>();

  WaitAnswers(PeerUse peers, NameLookup names) {
    this.peers = peers;
    this.names = names;
  }

  private String label(ServerId id) {
    return names.label(id.service(), id.server()) + " of " + names.label(id.service());
  }

  /** Whether no director has a connection to them. */
  ServerWaitAnswer drained(List<WatchedServer> servers, boolean sharesChanges) {
    for (WatchedServer server : servers) {
      if (server.admin() == null) {
        return new ServerWaitAnswer(
            /* done= */ false,
            /* futile= */ true,
            0,
            0,
            List.of(label(server.id) + ServerWaitAnswer.NOT_DRAINED + "this director"),
            List.of(),
            Failure.Code.NOT_DRAINED);
      }
    }
    long cutOff = servers.stream().mapToLong(s -> s.cutOff).sum();
    // The connections that the deadline has ended stay in the count for a moment.
    long left = servers.stream().mapToLong(s -> Math.max(s.cutOff, s.count.connections())).sum();
    long idle = servers.stream().mapToLong(s -> s.count.idle()).sum();
    if (left > 0) {
      waitingFor.add(
          (left == 1 ? "1 connection is" : left + " connections are")
              + ServerWaitAnswer.LEFT
              + (cutOff > 0 ? " at the deadline" : ""));
    }
    for (WatchedServer server : servers) {
      if (server.count.unknown() != null) {
        waitingFor.add(server.count.unknown());
      } else if (!server.count.empty() && left == 0) {
        waitingFor.add("the last connections are closing");
      }
      notePeers(server, sharesChanges);
    }
    peers
        .unreachable()
        .forEach(peer ->
            notes.add(peer + " cannot be reached: connections that only it knows are not counted"));
    peers
        .heard()
        .older()
        .forEach(peer ->
            notes.add(
                peer
                    + " runs an older version: only the connections that it has sent here are counted"));
    if (idle > 0) {
      notes.add(notCounted(idle));
    }
    return answer(cutOff > 0, left, idle);
  }

  static String notCounted(long idle) {
    return idle
        + (idle == 1 ? " connection is" : " connections are")
        + " not counted: idle for longer than drain_idle, or closed without this director seeing it";
  }

  private void notePeers(WatchedServer server, boolean sharesChanges) {
    if (!server.serves && !peers.isShared()) {
      notes.add(
          "this director does not have the address of "
              + names.label(server.id.service())
              + ", and cannot count another director's connections without connection_sync");
    }
    for (PeerUse.Director peer : peers.reporting()) {
      Row row = peer.row(server.id);
      if (row != null
          && (row.admission() == Admission.READY || row.admission() == Admission.NOT_READY)) {
        // Without share_changes, a script drains the directors in turn, and must get to the next.
        (sharesChanges && row.serves() ? waitingFor : notes)
            .add(
                names.label(server.id.service(), server.id.server())
                    + ServerWaitAnswer.NOT_DRAINED
                    + peer.name()
                    + (row.serves()
                        ? ", which has the clients"
                        : ": a failover sends clients to it again"));
      }
    }
  }

  /** Whether they get clients, here and from each director that has the clients. */
  ServerWaitAnswer up(List<WatchedServer> servers, Predicate<ServerId> suspended) {
    for (WatchedServer server : servers) {
      boolean leftToPeers =
          server.admin() == null && suspended.test(server.id) && !server.servingPeers.isEmpty();
      if (server.admission != Admission.READY && !leftToPeers) {
        waitingFor.add(label(server.id) + " " + server.obstacle);
      } else if (!server.serves && server.servingPeers.isEmpty()) {
        withoutDirector(server);
      }
      for (PeerUse.Director peer : peers.reporting()) {
        Row row = peer.row(server.id);
        if (row == null) {
          waitingFor.add(peer.name() + " has not reported yet");
        } else if (row.admission() == Admission.OUT) {
          (row.serves() ? waitingFor : notes)
              .add(label(server.id) + " is still drained on " + peer.name());
        } else if (row.admission() == Admission.NOT_READY && row.serves()) {
          waitingFor.add(label(server.id) + " is not up on " + peer.name());
        }
      }
    }
    return answer(false, 0, 0);
  }

  /** A backup that cannot ask its master succeeds: a script undrains the directors in turn. */
  private void withoutDirector(WatchedServer server) {
    String service = names.label(server.id.service());
    if (server.unforwarded != null) {
      waitingFor.add(label(server.id) + " " + server.cannotForward());
    } else if (!peers.isShared()
        || !peers.unreachable().isEmpty()
        || !peers.heard().older().isEmpty()) {
      notes.add(
          "this director does not serve " + service + ", and cannot ask the director that does");
    } else if (peers.reporting().stream().allMatch(peer -> peer.row(server.id) != null)) {
      waitingFor.add("no director serves " + service);
    }
  }

  private ServerWaitAnswer answer(boolean futile, long left, long idle) {
    return new ServerWaitAnswer(
        waitingFor.isEmpty(),
        futile,
        left,
        idle,
        waitingFor.stream().limit(MOST).toList(),
        notes.stream().limit(MOST).toList(),
        waitingFor.stream().anyMatch(why -> why.contains(ServerWaitAnswer.NOT_DRAINED))
            ? Failure.Code.NOT_DRAINED
            : null);
  }
}
