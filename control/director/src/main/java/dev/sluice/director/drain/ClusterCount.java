package dev.sluice.director.drain;

import dev.sluice.sync.ServerUse.Row;
import dev.sluice.sync.ServerUse.Traffic;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The connections that a server has in the whole cluster. Those directors count that serve its
 * service; each has the others' connections as well, so the highest number is taken, not the sum.
 *
 * @param empty no connection is left that a drain waits for
 * @param idle connections that it does not wait for
 * @param unknown why nobody can tell; null: the number is known
 */
record ClusterCount(boolean empty, long connections, long idle, @Nullable String unknown) {
  static final ClusterCount UNCOUNTED =
      new ClusterCount(false, 0, 0, "the connections are being counted");

  /**
   * Counts.
   *
   * @param stranded the address left this director while the server had connections
   */
  static ClusterCount of(Row own, PeerUse peers, boolean stranded) {
    var all = new ArrayList<Row>(List.of(own));
    String unknown = null;
    for (PeerUse.Director peer : peers.reporting()) {
      Row its = peer.row(own.id());
      if (its == null) {
        unknown = peer.name() + " has not counted its connections yet";
      } else {
        all.add(its);
      }
    }
    List<Row> serving = new ArrayList<>(all.stream().filter(Row::serves).toList());
    if (serving.isEmpty() && unknown == null) {
      unknown = withoutServing(peers, stranded);
    }
    List<Row> counted = serving.isEmpty() ? all : serving;
    counted.addAll(peers.inOtherServices(own.id().server()));
    boolean active = counted.stream().anyMatch(row -> row.traffic() == Traffic.ACTIVE);
    return new ClusterCount(
        !active && unknown == null,
        most(counted, Traffic.ACTIVE),
        active ? 0 : most(counted, Traffic.IDLE),
        unknown);
  }

  /** Why the copies that are left do not tell; null: they do. */
  private static @Nullable String withoutServing(PeerUse peers, boolean stranded) {
    if (!peers.unreachable().isEmpty()) {
      return "this director does not have the address, and "
          + String.join(", ", peers.unreachable())
          + " cannot be asked for its connections";
    }
    if (peers.isCatchingUp()) {
      return "this director is still receiving its peers' connections";
    }
    return stranded && !peers.isShared()
        ? "the address has moved to another director, whose connections are unknown without connection_sync"
        : null;
  }

  private static long most(List<Row> rows, Traffic kind) {
    return rows.stream()
        .filter(row -> row.traffic() == kind)
        .mapToLong(Row::connections)
        .max()
        .orElse(0);
  }
}
