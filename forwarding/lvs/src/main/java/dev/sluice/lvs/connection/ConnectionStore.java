package dev.sluice.lvs.connection;

import dev.sluice.config.model.service.VirtualServer;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/**
 * A plane's connections, for other directors: those that changed since the last message, and a way
 * in for theirs. Half open connections are not among them, but in {@link #halfOpen}.
 *
 * <p>Looks are numbered from 1. A peer that knows everything up to one look needs only the changes
 * after it, so the store remembers nothing about its peers. Connections of other directors are not
 * changes here, as their own director reports them; they become changes when their packets come
 * here.
 *
 * <p>{@link #enter} belongs to the thread that owns the plane, and {@link #enterRecords} to a
 * thread of its own; all else to others, one at a time.
 */
public interface ConnectionStore {
  /**
   * Identifies the tables. Another number means other tables, perhaps of another plane: then looks
   * are numbered from 1 again.
   */
  long table();

  /**
   * Another number when connections that were entered may be missing: then all have to be taken
   * again.
   */
  default long holding() {
    return table();
  }

  /** The size of the table, for any thread; 0: unknown. */
  default long slots() {
    return 0;
  }

  /**
   * Another number when a full table has evicted a live connection, ours or another director's. It
   * may change only once in a clock tick.
   */
  default int lastEviction() {
    return 0;
  }

  /** Finds what has changed. Returns this look's number. */
  long look();

  /**
   * The same, but a new connection of these services may be withheld while it goes to the server
   * that the service's {@code maglev} table has for its client. It becomes a change at the first
   * look at which that is no longer so, or its service is not named.
   */
  default long look(Set<VirtualServer.Key> byTable) {
    return look();
  }

  /**
   * The same, but connections of the services in {@code elsewhere} may be ignored. They are found
   * by the first look that no longer names their service.
   */
  default long look(Set<VirtualServer.Key> byTable, Set<VirtualServer.Key> elsewhere) {
    return look(byTable);
  }

  /** Whether a look would find nothing that cannot wait for a second. Cheaper than a look. */
  default boolean isQuiet() {
    return false;
  }

  /**
   * Connections that changed after a look, each as it is now; a page at a time.
   *
   * @param after 0: all connections
   * @param from where the page before ended; 0: the first one
   */
  Page changed(long after, long from);

  /**
   * Servers that were removed after a look, whether or not they have connections; those of long ago
   * may be left out.
   *
   * @param after 0: none
   */
  default List<SharedConnection.Server> removed(long after) {
    return List.of();
  }

  /**
   * Connections whose handshake is under way, begun within the last seconds. Directors tell each
   * other of them only while addresses change hands.
   */
  default List<SharedConnection> halfOpen() {
    return List.of();
  }

  /**
   * Like {@link #halfOpen}, without those that a peer has sent and that no packet has continued.
   */
  default List<SharedConnection> ownHalfOpen() {
    return halfOpen();
  }

  /**
   * Takes connections of other directors. One that is here with a newer packet stays as it is. A
   * half-open one changes no established one, and implies its client's template. A server that is
   * not here is remembered as if it had been removed.
   */
  Entered enter(List<SharedConnection> connections);

  /**
   * The same if other directors serve these services. An entry of theirs may have ended unseen, so
   * it gives its local port up to a newer connection.
   */
  default Entered enter(List<SharedConnection> connections, Set<VirtualServer.Key> elsewhere) {
    return enter(connections);
  }

  /**
   * Enters half-open connections without waiting for the thread that owns the plane. One other
   * thread may call it, at any time.
   *
   * @return those that need the owner, for {@link #enter}; for example, their server is not in use
   */
  default List<SharedConnection> enterRecords(List<SharedConnection> handshakes) {
    return enterRecords(handshakes, Set.of());
  }

  /** The same if other directors serve these services, as in {@link #enter(List, Set)}. */
  default List<SharedConnection> enterRecords(
      List<SharedConnection> handshakes, Set<VirtualServer.Key> elsewhere) {
    return handshakes;
  }

  /**
   * Keeps the TCP handshakes whose last packet is between these ages for as long as established
   * connections, as the director that could say how they went is gone. They count as inactive until
   * a packet shows that they live. On the thread of {@link #enter}.
   */
  default void keepOrphans(Duration youngest, Duration oldest) {}

  /**
   * Some connections, perhaps none.
   *
   * @param next where the next page begins; -1: this is the last one
   */
  record Page(List<SharedConnection> connections, long next) {
    public Page {
      connections = List.copyOf(connections);
    }
  }

  /**
   * The result of entering connections.
   *
   * @param taken in the table now, or already there
   * @param unknown those of services that are not here
   * @param homeless live ones that found no room, or displaced another live one
   * @param clashed those of full NAT that are lost, because another connection has their local
   *     address and port here; one that was counted before may be left out
   * @param recycled those of {@code taken} that evicted the longest idle of the UDP flows or
   *     templates that fill the table; a sender whose table is no larger evicts such entries, too
   */
  record Entered(int taken, int unknown, int homeless, int clashed, int recycled) {

    /** Without clashes. */
    public Entered(int taken, int unknown, int homeless) {
      this(taken, unknown, homeless, 0, 0);
    }
  }
}
