package dev.sluice.sync.simulation;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.PlaneSyncSettings;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.sync.ConnectionTableAccess;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Connections in memory. The idle time holds the number of the change, so that "newer" has one
 * meaning on all directors; a connection is identified by the client's address.
 */
public final class MemoryStore implements ConnectionStore {
  /** A link adds its delay to the idle time, and no delay is as long as this. */
  private static final int IDLE_PER_CHANGE = 10_000;

  private static final SyncedConnection.Server SERVER =
      new SyncedConnection.Server(
          new VirtualServer.Key(InetAddress.ofLiteral("192.0.2.1"), 443, Protocol.TCP),
          new RealKey(InetAddress.ofLiteral("10.0.0.11"), 443),
          ForwardingMethod.DR);

  /** The size that peers are told. */
  static final int SLOTS = 1 << 20;

  private static final int PAGE = 1_000;

  public final AtomicInteger ticks = new AtomicInteger();

  private int evictions;

  private static final class Row {
    SyncedConnection connection;
    long changed;

    /** Whether the last packet came to this director. */
    boolean ours;

    Row(SyncedConnection connection) {
      this.connection = connection;
    }
  }

  private final int page;
  private final Map<Long, Row> byClient = new HashMap<>();
  private final List<Row> rows = new ArrayList<>();
  private final List<Row> fresh = new ArrayList<>();
  private long table;
  private long scan;
  private volatile boolean forwards = true;

  private volatile PlaneSyncSettings recording = PlaneSyncSettings.OFF;
  private boolean failsOnce;

  /** An empty store. */
  public MemoryStore(long table) {
    this(table, PAGE);
  }

  MemoryStore(long table, int page) {
    this.table = table;
    this.page = page;
  }

  /** A packet of a client came. */
  public synchronized void packet(long client, int number) {
    var connection =
        new SyncedConnection(
            SERVER, 0, client, 1, ConnectionState.ESTABLISHED, number * IDLE_PER_CHANGE, null);
    Row row = put(connection);
    row.ours = true;
    fresh.add(row);
  }

  private static int number(SyncedConnection connection) {
    return connection.idle() / IDLE_PER_CHANGE;
  }

  private Row put(SyncedConnection connection) {
    Row row = byClient.get(connection.clientLow());
    if (row == null) {
      row = new Row(connection);
      byClient.put(connection.clientLow(), row);
      rows.add(row);
    } else if (number(connection) > number(row.connection)) {
      row.connection = connection;
      row.ours = false;
    }
    return row;
  }

  /** Replaces the tables. */
  synchronized void grows(long next, boolean loses) {
    table = next;
    scan = 0;
    rows.forEach(row -> row.changed = 0);
    if (loses) {
      rows.removeIf(row -> !row.ours);
      byClient.values().removeIf(row -> !row.ours);
    }
  }

  /** Sets whether this director forwards. */
  public void forwards(boolean now) {
    forwards = now;
  }

  /** The last change of each client's connection. */
  public synchronized Map<Long, Integer> all() {
    var all = new TreeMap<Long, Integer>();
    byClient.forEach((client, row) -> all.put(client, number(row.connection)));
    return all;
  }

  /** The last change of each connection whose packets come here. */
  synchronized Map<Long, Integer> ours() {
    var all = new TreeMap<Long, Integer>();
    byClient.forEach((client, row) -> {
      if (row.ours) {
        all.put(client, number(row.connection));
      }
    });
    return all;
  }

  /** Reports an eviction, without losing anything. */
  synchronized void noteEviction() {
    evictions++;
  }

  @Override
  public void tick() {
    ticks.incrementAndGet();
  }

  @Override
  public synchronized int lastEviction() {
    return evictions;
  }

  /** Number of connections. */
  public synchronized int size() {
    return rows.size();
  }

  /** A new object for each call, as the interface allows. */
  private record View(ConnectionStore of) implements ConnectionStore {
    @Override
    public void tick() {
      of.tick();
    }

    @Override
    public long table() {
      return of.table();
    }

    @Override
    public long capacity() {
      return SLOTS;
    }

    @Override
    public int lastEviction() {
      return of.lastEviction();
    }

    @Override
    public long scan() {
      return of.scan();
    }

    @Override
    public boolean isQuiet() {
      return of.isQuiet();
    }

    @Override
    public Page readChanges(long after, long from) {
      return of.readChanges(after, from);
    }

    @Override
    public InsertResult insert(List<SyncedConnection> connections) {
      return of.insert(connections);
    }
  }

  /** What the plane was last told. */
  public PlaneSyncSettings recording() {
    return recording;
  }

  /** Access to the store, while something forwards. */
  public ConnectionTableAccess access() {
    return new ConnectionTableAccess() {
      @Override
      public @Nullable ConnectionStore store() {
        return forwards ? new View(MemoryStore.this) : null;
      }

      @Override
      public ConnectionStore.@Nullable InsertResult insert(List<SyncedConnection> connections) {
        return forwards ? MemoryStore.this.insert(connections) : null;
      }

      @Override
      public void configureSyncRecords(PlaneSyncSettings next) {
        recording = next;
      }
    };
  }

  @Override
  public synchronized long table() {
    return table;
  }

  @Override
  public synchronized long scan() {
    if (failsOnce) {
      failsOnce = false;
      throw new StackOverflowError("on purpose");
    }
    scan++;
    fresh.forEach(row -> row.changed = scan);
    fresh.clear();
    return scan;
  }

  @Override
  public synchronized Page readChanges(long after, long from) {
    var found = new ArrayList<SyncedConnection>();
    int at = (int) from;
    for (; at < rows.size() && found.size() < page; at++) {
      Row row = rows.get(at);
      if (after == 0 || row.changed > after) {
        found.add(row.connection);
      }
    }
    return new Page(found, at < rows.size() ? at : -1);
  }

  @Override
  public synchronized InsertResult insert(List<SyncedConnection> connections) {
    connections.forEach(this::put);
    return new InsertResult(connections.size(), 0, 0);
  }

  @Override
  public synchronized boolean isQuiet() {
    return fresh.isEmpty();
  }

  /** The next look ends its thread. */
  public synchronized void failOnce() {
    failsOnce = true;
  }

  /** How many looks there were. */
  public synchronized long looks() {
    return scan;
  }
}
