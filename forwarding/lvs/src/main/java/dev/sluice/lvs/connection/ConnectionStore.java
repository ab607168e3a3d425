package dev.sluice.lvs.connection;

import dev.sluice.config.model.service.VirtualServer;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Gives connection sync, which copies connections between directors, access to the connection table
 * of a data plane. The sending side reads the connections that have changed, and the receiving side
 * inserts the connections of other directors.
 *
 * <p>Changes are found by scans. A scan examines the table and notes which connections have changed
 * since the previous scan. The sender calls {@link #scan()} periodically, and then pages through
 * {@link #readChanges}. Scans are numbered from 1. A peer that has everything up to one scan needs
 * only the changes after that scan, so the store keeps no state about peers.
 *
 * <p>A connection inserted from another director does not count as a change, because that director
 * reports it. It becomes a change once its packets arrive here. Scans may omit half-open
 * connections, which {@link #halfOpen} returns.
 *
 * <p>{@link #insert} must be called on the thread that owns the data plane, and {@link
 * #insertSyncRecords} on one dedicated thread. Other threads call the remaining methods, one thread
 * at a time.
 */
public interface ConnectionStore {
  /**
   * Returns an ID of the connection tables. A different ID means different tables, possibly of
   * another data plane, and scan numbers then start from 1 again.
   */
  long table();

  /**
   * Returns an ID that changes whenever previously inserted connections may be missing. The peers
   * then have to send all of their connections again.
   */
  default long contentsId() {
    return table();
  }

  /**
   * Returns the number of slots in the connection table, or 0 if it is unknown. May be called from
   * any thread.
   */
  default long capacity() {
    return 0;
  }

  /**
   * Returns a value that changes when a full table has evicted a live connection, whether local or
   * from a peer. The value may change only once per clock tick.
   */
  default int lastEviction() {
    return 0;
  }

  /** Scans the table for changes, and returns the number of this scan. */
  long scan();

  /**
   * Scans like {@link #scan()}, but may withhold new connections that a peer can reconstruct by
   * hashing. A connection of one of the given services may be withheld while it goes to the server
   * that the service's {@code maglev} table selects for its client. It becomes a change at the
   * first scan at which that no longer holds, or at which its service is no longer in the set.
   */
  default long scan(Set<VirtualServer.Key> exemptServices) {
    return scan();
  }

  /**
   * Scans like {@link #scan(Set)}, but may ignore the connections of {@code excludedServices},
   * which other directors serve. The first scan that no longer excludes a service finds its
   * connections.
   */
  default long scan(
      Set<VirtualServer.Key> exemptServices, Set<VirtualServer.Key> excludedServices) {
    return scan(exemptServices);
  }

  /**
   * Scans like {@link #scan(Set, Set)} while VIPs move, when even the youngest connection counts.
   * Returns 0 if the scan needs more time, and the caller then repeats the call.
   */
  default long scanForHandover(Set<VirtualServer.Key> excludedServices) {
    return scan(Set.of(), excludedServices);
  }

  /** Returns how long before the call that completed it the last scan had begun. */
  default long scanAgeNanos() {
    return 0;
  }

  /**
   * Returns whether a scan would find nothing that cannot wait for a second. This is cheaper than a
   * scan.
   */
  default boolean isQuiet() {
    return false;
  }

  /**
   * Returns one page of the connections that changed after the given scan, each in its current
   * state.
   *
   * @param afterScan the number of a scan, or 0 for all connections
   * @param cursor the {@code next} value of the previous page, or 0 for the first page
   */
  Page readChanges(long afterScan, long cursor);

  /**
   * Returns the servers that were removed after the given scan, whether or not they have
   * connections. Servers that were removed long ago may be omitted.
   *
   * @param afterScan the number of a scan; for 0 the result is empty
   */
  default List<SyncedConnection.Server> removedServers(long afterScan) {
    return List.of();
  }

  /**
   * Returns the connections whose handshake began within the last few seconds and is still in
   * progress.
   */
  default List<SyncedConnection> halfOpen() {
    return List.of();
  }

  /** Returns whether VIPs are moving, so that each round of changes needs {@link #halfOpen}. */
  default boolean isInHandover() {
    return false;
  }

  /** Returns the time by the clock of {@link SyncedConnection#stamp}, or 0 if there is none. */
  default long stampClock() {
    return 0;
  }

  /**
   * Advances that clock to a peer's reading, if it is behind. A connection that begins here then
   * has a higher stamp than one that has begun there.
   */
  default void advanceStampClock(long reading) {}

  /**
   * Sets whether another director may serve clients at the same time. Full NAT then prefers this
   * director's share of the port table.
   */
  default void setShared(boolean shared) {}

  /**
   * Does what is due. The thread that scans calls it several times a second, also without peers.
   */
  default void tick() {}

  /**
   * Returns the connections without those of other sites for which the table has no spare room. The
   * caller inserts the result next, on the same thread. A table that evicts nothing, like that of
   * IPVS, has room for all.
   */
  default List<SyncedConnection> admit(
      List<SyncedConnection> connections, Predicate<SyncedConnection> ofOtherSite) {
    return connections;
  }

  /**
   * Inserts connections of other directors into the table, and merges them with the entries that it
   * has (docs/development/merge.md). A half-open connection also creates its client's persistence
   * template, the entry that keeps a persistent client on its server. A server that is unknown here
   * is recorded as a removed server.
   */
  InsertResult insert(List<SyncedConnection> connections);

  /**
   * Inserts like {@link #insert(List)}, given that other directors serve {@code excludedServices}.
   * The connection behind an entry of such a service may have ended unnoticed, so the entry yields
   * its full NAT local port to a newer connection.
   */
  default InsertResult insert(
      List<SyncedConnection> connections, Set<VirtualServer.Key> excludedServices) {
    return insert(connections);
  }

  /**
   * Inserts the half-open connections of sync records, the UDP datagrams with which a peer's data
   * plane reports each new connection at once. This method does not wait for the thread that owns
   * the data plane. A single other thread may call it, at any time.
   *
   * @param waitedNanos supplies the time since the idle times were right. It is asked after the
   *     data plane's clock, so that no stall of the thread makes a handshake look newer
   * @return the connections that only the owner thread can insert, by {@link #insert}, for example
   *     because their server is not in use here
   */
  default List<SyncedConnection> insertSyncRecords(
      List<SyncedConnection> handshakes, LongSupplier waitedNanos) {
    return insertSyncRecords(handshakes, waitedNanos, Set.of());
  }

  /**
   * Inserts like {@link #insertSyncRecords(List, LongSupplier)}, and treats {@code
   * excludedServices} as {@link #insert(List, Set)} does.
   */
  default List<SyncedConnection> insertSyncRecords(
      List<SyncedConnection> handshakes,
      LongSupplier waitedNanos,
      Set<VirtualServer.Key> excludedServices) {
    return handshakes;
  }

  /**
   * Gives orphaned TCP handshakes the timeout of established connections. A handshake is orphaned
   * when the director that could report its outcome is gone. The client may have completed it at
   * that director, so the entry must not expire as quickly as a half-open one. This applies to the
   * handshakes whose last packet is between the two ages. They count as inactive until a packet
   * shows that they are alive. Call this on the same thread as {@link #insert}.
   */
  default void keepOrphans(Duration minAge, Duration maxAge) {}

  /**
   * One page of changed connections. A page may be empty even if it is not the last.
   *
   * @param next the cursor of the next page, or -1 if this is the last page
   */
  record Page(List<SyncedConnection> connections, long next) {
    public Page {
      connections = List.copyOf(connections);
    }
  }

  /**
   * The number of connections with each outcome of an insertion.
   *
   * @param inserted the connections that are in the table now, including those that were there
   *     already
   * @param unknownService the connections whose service does not exist here
   * @param tableFull the live connections that found no free slot, or that evicted another live
   *     connection
   * @param portConflicts the full NAT connections that are lost because another connection has
   *     their local address and port here; a connection that was counted before may be omitted
   * @param recycled those of {@code inserted} that evicted the longest-idle entry from a table
   *     filled with UDP flows or templates; a sender whose table is no larger evicts such entries
   *     too
   */
  record InsertResult(
      int inserted, int unknownService, int tableFull, int portConflicts, int recycled) {

    /** Creates a result without port conflicts and recycled entries. */
    public InsertResult(int inserted, int unknownService, int tableFull) {
      this(inserted, unknownService, tableFull, 0, 0);
    }

    /**
     * Adds connections that were not passed to the table.
     *
     * @param skipped those that nobody will miss, which count as inserted
     * @param lost those that count as having found no slot
     */
    public InsertResult plus(int skipped, int lost) {
      return new InsertResult(
          inserted + skipped, unknownService, tableFull + lost, portConflicts, recycled);
    }
  }
}
