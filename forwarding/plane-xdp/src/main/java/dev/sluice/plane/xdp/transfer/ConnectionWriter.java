package dev.sluice.plane.xdp.transfer;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.lvs.connection.SharedConnection.LocalPort;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.ServiceIndex;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.service.ServiceTables;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes connections of another plane into the tables: the plane's own programs do it ({@code
 * datapath/sync/migrate.h} and {@code migrate_port.h}), for a packet full of them at a time.
 */
final class ConnectionWriter {
  /** A connection whose local port another one has here; the fields are as in memory. */
  record Clash(long client, long clientRest, short port, int service, short localPort) {}

  /** The kind of an entry. */
  enum Kind {
    ESTABLISHED(Layout.MIGRATED_ESTABLISHED),
    HALF_OPEN(Layout.MIGRATED_HALF_OPEN),
    /** Another director's, whose clock runs a little differently. */
    FOREIGN(Layout.MIGRATED_FROM_PEER),
    /** The same from a director that does not send its clock. */
    UNDATED(Layout.MIGRATED_UNDATED),
    /** Another director's handshake, or the template that it implies. */
    RECORDED(Layout.MIGRATED_RECORDED);

    private final int number;

    Kind(int number) {
      this.number = number;
    }
  }

  /** Connections that go into the tables together. */
  private final class Batch {
    private final String program;
    private final int entryBytes;
    private final int atOnce;
    private final MemorySegment packet;
    private int count;

    Batch(String program, int entryBytes, int atOnce, Arena arena) {
      this.program = program;
      this.entryBytes = entryBytes;
      this.atOnce = atOnce;
      packet = arena.allocate((long) atOnce * entryBytes, 8);
    }

    long next() {
      if (count == atOnce) {
        flush();
      }
      return (long) count++ * entryBytes;
    }

    void flush() {
      if (count == 0) {
        return;
      }
      int homelessBefore = homeless;
      int clashesBefore = clashes.size();
      run();
      // In a table that was never full, the cause may be a lock that another processor held.
      if (homeless > homelessBefore
          && maps.config.get(JAVA_INT, Layout.Config.TABLE_FULL_AT) == 0) {
        homeless = homelessBefore;
        clashes.subList(clashesBefore, clashes.size()).clear();
        run();
      }
      count = 0;
    }

    private void run() {
      MemorySegment full = packet.asSlice(0, (long) count * entryBytes);
      if (this == withPorts) {
        var _ = maps.program(program).testRun(full, full, MemorySegment.NULL, 1);
        readOutcomes();
      } else {
        int sum =
            maps.program(program)
                .testRun(full, MemorySegment.NULL, MemorySegment.NULL, 1)
                .returned();
        homeless += sum % Layout.MIGRATE_ONE_RECYCLED;
        recycled += sum / Layout.MIGRATE_ONE_RECYCLED;
      }
    }

    private void readOutcomes() {
      for (long at = 0; at < (long) count * entryBytes; at += entryBytes) {
        int outcome = packet.get(JAVA_BYTE, at + Layout.MigratedPort.OUTCOME);
        if (outcome == Layout.OUTCOME_TABLE_FULL) {
          homeless++;
        } else if (outcome == Layout.OUTCOME_RECYCLED) {
          recycled++;
        } else if (outcome == Layout.OUTCOME_CLASHED) {
          clashes.add(
              new Clash(
                  packet.get(JAVA_LONG, at + Layout.MigratedConn.CLIENT),
                  packet.get(JAVA_LONG, at + Layout.MigratedConn.CLIENT + Long.BYTES),
                  packet.get(JAVA_SHORT, at + Layout.MigratedConn.PORT),
                  packet.get(JAVA_INT, at + Layout.MigratedConn.SERVICE_IDX),
                  packet.get(JAVA_SHORT, at + Layout.MigratedPort.PORT)));
        }
      }
    }
  }

  private final PlaneMaps maps;
  private final ServiceTables tables;
  private final Batch plain;
  private final Batch withPorts;
  private final List<Clash> clashes = new ArrayList<>();
  private int homeless;
  private int recycled;

  ConnectionWriter(PlaneMaps maps, ServiceTables tables, Arena arena) {
    this.maps = maps;
    this.tables = tables;
    plain = new Batch("sluice_inherit", Layout.MigratedConn.SIZE, Layout.MIGRATE_CONN_BATCH, arena);
    withPorts =
        new Batch(
            "sluice_inherit_ports", Layout.MigratedPort.SIZE, Layout.MIGRATE_PORT_BATCH, arena);
  }

  /**
   * Writes an entry, now or with the next ones.
   *
   * @param client the address's first eight bytes as in memory; with IPv4 only four of them
   * @param clientRest the others
   * @param port as in memory
   * @param service the service's number here
   * @param real the server's number here
   * @param seen jiffies
   * @param local from where its server sees it; null: from the client
   */
  void add(
      long client,
      long clientRest,
      short port,
      int service,
      int real,
      ConnectionState state,
      int seen,
      Kind kind,
      @Nullable LocalPort local) {
    int address = local == null || !maps.hasFullNat() ? 0 : tables.localAddress(local.address());
    Batch batch = address == 0 ? plain : withPorts;
    long at = batch.next();
    MemorySegment packet = batch.packet;
    packet.set(JAVA_LONG, at + Layout.MigratedConn.CLIENT, client);
    packet.set(JAVA_LONG, at + Layout.MigratedConn.CLIENT + Long.BYTES, clientRest);
    packet.set(JAVA_INT, at + Layout.MigratedConn.SERVICE_IDX, service);
    packet.set(JAVA_INT, at + Layout.MigratedConn.REAL_IDX, real);
    packet.set(JAVA_INT, at + Layout.MigratedConn.LAST_SEEN, seen);
    packet.set(JAVA_SHORT, at + Layout.MigratedConn.PORT, port);
    packet.set(JAVA_BYTE, at + Layout.MigratedConn.STATE, (byte) state.number());
    packet.set(JAVA_BYTE, at + Layout.MigratedConn.KIND, (byte) kind.number);
    if (address != 0 && local != null) {
      var numbers = local.numbers();
      packet.set(JAVA_INT, at + Layout.MigratedPort.SEQ_DELTA, numbers.sequence());
      packet.set(JAVA_INT, at + Layout.MigratedPort.TSVAL_DELTA, numbers.timestamp());
      packet.set(JAVA_INT, at + Layout.MigratedPort.REPLY_SEQ_DELTA, numbers.answer());
      packet.set(JAVA_INT, at + Layout.MigratedPort.CLOSE_INFO, numbers.nextSequence());
      packet.set(JAVA_INT, at + Layout.MigratedPort.LAST_TSVAL, numbers.nextTimestamp());
      packet.set(
          JAVA_SHORT, at + Layout.MigratedPort.PORT, (short) ServiceIndex.port(local.port()));
      packet.set(JAVA_SHORT, at + Layout.MigratedPort.ADDR_IDX, (short) address);
      packet.set(
          JAVA_SHORT,
          at + Layout.MigratedPort.SERVER_PORT,
          (short) ServiceIndex.port(local.serverPort()));
      packet.set(JAVA_BYTE, at + Layout.MigratedPort.PROTOCOL, (byte) local.protocol().number());
      packet.set(JAVA_BYTE, at + Layout.MigratedPort.SYNPROXY_STATE, (byte) numbers.proxied());
      packet.set(JAVA_INT, at + Layout.MigratedPort.REPLY_TSVAL_DELTA, numbers.answerTimestamp());
      packet.set(JAVA_INT, at + Layout.MigratedPort.FIRST_SEQ, numbers.first());
      packet.set(JAVA_SHORT, at + Layout.MigratedPort.DELIVERY_BITS, (short) numbers.told());
      packet.set(JAVA_BYTE, at + Layout.MigratedPort.HEADER_LEN, (byte) numbers.told());
    }
  }

  /** Writes those that still wait. */
  void flush() {
    plain.flush();
    withPorts.flush();
  }

  /** How many found no room. */
  int homeless() {
    return homeless;
  }

  /** How many took the slot of a long idle UDP flow or template. */
  int recycled() {
    return recycled;
  }

  /** Those that were not entered because their local port is in use. */
  List<Clash> clashes() {
    return clashes;
  }
}
