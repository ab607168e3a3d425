package dev.sluice.plane.xdp;

import static dev.sluice.plane.xdp.EventQueue.MILLI;

import dev.sluice.config.model.forwarding.Protocol;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * What has happened between the directors of a {@link History}, and so what each plane can have
 * known. A plane is named by {@link HistoryDirector#life}.
 */
final class HistoryPast {
  /** As in the pairwise test. */
  static final long TRANSIT_NANOS = 200 * MILLI;

  record ClientEnd(String address, int port, Protocol protocol) {
    ClientEnd(String address, int port) {
      this(address, port, Protocol.TCP);
    }

    @Override
    public String toString() {
      return address + ":" + port;
    }
  }

  /** From this time on, a plane has to serve with the copies that it has. */
  record Move(long at, String plane, long copiedUpTo) {
    boolean lacksCopyOf(long event) {
      return event > copiedUpTo;
    }
  }

  record Period(long from, long to) {
    boolean overlaps(long start, long end) {
      return from <= end && to >= start;
    }

    Period until(long end) {
      return new Period(from, Math.min(to, end));
    }
  }

  private record Rival(ClientEnd client, long noticedAt) {}

  private record Sent(long at, long stamp) {}

  private record Arrival(long sentAt, long stamp, long at, String plane) {}

  private record Recipient(long from, String plane) {}

  final List<Move> moves = new ArrayList<>();

  /** The moves after which the former director sent no more copies. */
  final List<Move> cutOffs = new ArrayList<>();

  /** Each lasts from the loss of the link until the directors are in sync again. */
  final List<Period> splits = new ArrayList<>();

  private final EventQueue time;
  private final Map<ClientEnd, List<Sent>> sentRecords = new HashMap<>();
  private final Map<ClientEnd, List<Arrival>> records = new HashMap<>();
  private final Map<String, List<Recipient>> recipients = new HashMap<>();
  private final Map<String, List<Period>> absences = new HashMap<>();
  private final Map<Integer, List<Period>> drains = new HashMap<>();
  private final Map<ClientEnd, List<Rival>> rivals = new HashMap<>();

  HistoryPast(EventQueue time) {
    this.time = time;
  }

  private static <K, V> List<V> listOf(Map<K, List<V>> map, K key) {
    return map.computeIfAbsent(key, _ -> new ArrayList<>());
  }

  void onMove(HistoryDirector to) {
    moves.add(new Move(time.now(), to.life(), to.copiedUpTo));
  }

  void onCutOff(HistoryDirector failed) {
    cutOffs.add(new Move(time.now(), failed.peer().life(), failed.peer().copiedUpTo));
  }

  /** The daemon that has lost the VIP in the last cut-off was dead until now. */
  void onRestart(HistoryDirector director) {
    listOf(absences, director.life()).add(new Period(cutOffs.getLast().at, time.now()));
  }

  void onSplit() {
    splits.add(new Period(time.now() - TRANSIT_NANOS, Long.MAX_VALUE));
  }

  void onHealed() {
    splits.replaceAll(split -> split.until(time.now()));
  }

  void onDrain(int server) {
    listOf(drains, server).add(new Period(time.now(), Long.MAX_VALUE));
  }

  void onUndrain(int server) {
    listOf(drains, server).replaceAll(drain -> drain.until(time.now()));
  }

  void onRecipient(String sender, String recipient) {
    listOf(recipients, sender).add(new Recipient(time.now(), recipient));
  }

  void onRecordSent(ClientEnd client, long stamp) {
    listOf(sentRecords, client).add(new Sent(time.now(), stamp));
  }

  void onRecord(ClientEnd client, long sentAt, long stamp, String plane) {
    listOf(records, client).add(new Arrival(sentAt, stamp, time.now(), plane));
  }

  /**
   * Notes that the other director has used this client's local port, or its slot, too.
   *
   * @param rival for whom, or the client itself if that is unknown
   */
  void onPortConflict(ClientEnd client, ClientEnd rival) {
    listOf(rivals, client).add(new Rival(rival, time.now()));
  }

  List<ClientEnd> rivalsOf(ClientEnd client) {
    return listOf(rivals, client).stream().map(Rival::client).toList();
  }

  /**
   * Returns whether a client's port has had a conflict since a split, and was in use between the
   * two. A conflict may show only when the split is healed.
   */
  boolean hadConflictInSplit(ClientEnd client, Period use) {
    return splits.stream()
        .anyMatch(split ->
            listOf(rivals, client).stream()
                .anyMatch(r ->
                    r.noticedAt >= split.from
                        && use.overlaps(split.from, Math.max(split.to, r.noticedAt))));
  }

  boolean wasDrained(int server, long from, long to) {
    return listOf(drains, server).stream().anyMatch(drain -> drain.overlaps(from, to));
  }

  boolean wasAbsent(String plane, long at) {
    return listOf(absences, plane).stream().anyMatch(absence -> absence.overlaps(at, at));
  }

  boolean isInSplit(long at) {
    return splits.stream().anyMatch(split -> split.overlaps(at, at));
  }

  Stream<Period> splitsWithHandshakeOf(ModelConnection c) {
    return splits.stream().filter(split -> split.overlaps(c.openedAt, handshakeEnd(c)));
  }

  private static long handshakeEnd(ModelConnection c) {
    return Math.min(c.establishedAt, c.endedAt);
  }

  /**
   * Returns whether the connection's record had not reached a plane by this time, although the
   * other plane has sent it, or had nowhere to send it.
   */
  boolean missesRecord(ModelConnection c, String plane, long deadline) {
    long lastSent = Math.min(c.answeredAt, c.endedAt);
    boolean arrived =
        listOf(records, c.clientEnd()).stream()
            .filter(r -> r.plane.equals(plane) && r.at <= deadline)
            .anyMatch(r -> r.sentAt >= c.openedAt && r.sentAt <= handshakeEnd(c));
    boolean sent =
        listOf(sentRecords, c.clientEnd()).stream()
            .anyMatch(r -> r.at >= c.openedAt && r.at <= lastSent);
    return !arrived
        && (sent
            || c.openers.entrySet().stream()
                .anyMatch(opener ->
                    !sendsRecords(opener.getKey(), plane, opener.getValue())
                        || !sendsRecords(
                            opener.getKey(), plane, Math.min(c.acknowledgedAt, c.endedAt))));
  }

  /** Each SYN gives the connection a new stamp, and a plane's end counts only for its own. */
  boolean missesLastRecord(ModelConnection c, String plane) {
    return listOf(sentRecords, c.clientEnd()).stream()
        .filter(r -> r.at >= c.openedAt && r.at <= c.answeredAt)
        .reduce((_, last) -> last)
        .filter(last ->
            listOf(records, c.clientEnd()).stream()
                .noneMatch(
                    r -> r.plane.equals(plane) && r.stamp == last.stamp && r.at < c.closedAt))
        .isPresent();
  }

  private boolean sendsRecords(String sender, String plane, long at) {
    return listOf(recipients, sender).stream()
        .filter(recipient -> recipient.from <= at)
        .reduce((_, last) -> last)
        .filter(recipient -> recipient.plane.equals(plane))
        .isPresent();
  }
}
