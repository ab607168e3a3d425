package dev.sluice.director.drain;

import dev.sluice.sync.DrainedServerUsage.Row;
import dev.sluice.sync.DrainedServerUsage.Traffic;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The number of connections that a real server has across all directors. {@link ServerDrainTracker}
 * uses it to decide whether a drain has finished.
 *
 * <p>Each director contributes one {@link Row} with its count. Only the directors to which the
 * service's clients come are counted, if there are any. Through connection sync each of them also
 * has the others' connections, so the result is the highest count and not the sum.
 *
 * @param empty whether no connection is left that a drain waits for
 * @param connections the number of active connections
 * @param idle the number of idle connections, which a drain does not wait for
 * @param unknownReason why the count may be incomplete, or null if it is reliable
 */
record ClusterConnectionCount(
    boolean empty, long connections, long idle, @Nullable String unknownReason) {
  static final ClusterConnectionCount UNCOUNTED =
      new ClusterConnectionCount(false, 0, 0, "the connections are being counted");

  /**
   * Combines this director's count for a server with the peers' reports.
   *
   * @param stranded whether the VIP left this director while the server still had connections
   */
  static ClusterConnectionCount of(Row localRow, PeerServerUsageIndex peers, boolean stranded) {
    var all = new ArrayList<Row>(List.of(localRow));
    String reason = null;
    for (PeerServerUsageIndex.ReportingPeer peer : peers.reportingPeers()) {
      Row peerRow = peer.row(localRow.id());
      if (peerRow == null) {
        reason = peer.name() + " has not counted its connections yet";
      } else {
        all.add(peerRow);
      }
    }
    List<Row> serving = new ArrayList<>(all.stream().filter(Row::servesClients).toList());
    if (serving.isEmpty() && reason == null) {
      reason = whyCopiesAreUnreliable(peers, stranded);
    }
    List<Row> counted = serving.isEmpty() ? all : serving;
    counted.addAll(peers.drainsInRemoteServices(localRow.id().server()));
    boolean active = counted.stream().anyMatch(row -> row.traffic() == Traffic.ACTIVE);
    return new ClusterConnectionCount(
        !active && reason == null,
        maxConnections(counted, Traffic.ACTIVE),
        active ? 0 : maxConnections(counted, Traffic.IDLE),
        reason);
  }

  /**
   * Returns why the synced copies of connections cannot be trusted when no known director serves
   * the service, or null if they can.
   */
  private static @Nullable String whyCopiesAreUnreliable(
      PeerServerUsageIndex peers, boolean stranded) {
    if (!peers.unreachable().isEmpty()) {
      return "this director does not have the address, and "
          + String.join(", ", peers.unreachable())
          + " cannot be asked for its connections";
    }
    if (peers.isCatchingUp()) {
      return "this director is still receiving its peers' connections";
    }
    return stranded && !peers.isSyncEnabled()
        ? "the address has moved to another director, whose connections are unknown without connection_sync"
        : null;
  }

  private static long maxConnections(List<Row> rows, Traffic kind) {
    return rows.stream()
        .filter(row -> row.traffic() == kind)
        .mapToLong(Row::connections)
        .max()
        .orElse(0);
  }
}
