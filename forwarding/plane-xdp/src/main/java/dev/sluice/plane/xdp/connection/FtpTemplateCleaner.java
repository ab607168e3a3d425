package dev.sluice.plane.xdp.connection;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.plane.xdp.layout.AddressBytes;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Deletes the persistence templates that would keep sending new FTP logins to a drained server.
 *
 * <p>An FTP data connection finds its server through the client's template, the entry that binds
 * the client to a server. A drained FTP server must therefore keep the templates of clients that
 * are logged in. The BPF programs cannot find a client's other connections, so they honor all
 * templates of such a server ({@code persist_keeps_ftp_sessions} of datapath/service/persist.h).
 * This class scans both connection tables, and deletes the templates of the clients that have no
 * connection to the server.
 *
 * <p>Once the server may have been shut down, all of its templates are deleted, because the entries
 * of idle clients outlive the server. The periodic sweep calls this class on the sweep thread.
 */
public final class FtpTemplateCleaner {
  private static final int DRAINED_FLAGS = Layout.REAL_LOST | Layout.REAL_DRAINED;

  private final PlaneMaps maps;
  private final ConnectionTable mainTable;
  private final ConnectionTable halfOpenTable;

  private record Client(long templateKey, int real) {}

  private record Template(Client client, long offset, int lastSeen) {}

  public FtpTemplateCleaner(
      PlaneMaps maps, ConnectionTable mainTable, ConnectionTable halfOpenTable) {
    this.maps = maps;
    this.mainTable = mainTable;
    this.halfOpenTable = halfOpenTable;
  }

  /**
   * Deletes the templates of the clients that a drained FTP server no longer has to keep.
   *
   * @param serversWithEntries the indexes of the real servers that have connection entries
   * @param now the current time in jiffies
   */
  public void releaseClients(BitSet serversWithEntries, int now, int jiffiesPerSecond) {
    var drained = new BitSet();
    serversWithEntries.stream().filter(this::isDrainingFtpServer).forEach(drained::set);
    if (drained.isEmpty()) {
      return;
    }
    Set<Client> connected = new HashSet<>();
    List<Template> templates = new ArrayList<>();
    // Scan the half-open table first, so that a connection is not missed while it moves to the main
    // table. A handshake counts as a connection: its retransmitted SYN stays with the drained
    // server, so the data connections must go there too.
    scanTable(halfOpenTable, maps.halfOpenConnections, drained, connected, templates);
    scanTable(mainTable, maps.connections, drained, connected, templates);
    for (Template template : templates) {
      // A time slightly after now may come from a new login, whereas the time of a template that
      // the sweep has extended is far ahead.
      boolean justUsed = template.lastSeen - now > 0 && template.lastSeen - now < jiffiesPerSecond;
      if (mayBeShutDown(template.client.real)
          || (!justUsed && !connected.contains(template.client))) {
        boolean _ =
            mainTable.deleteUnlessRenewed(
                template.offset, template.client.templateKey, template.lastSeen);
      }
    }
  }

  private boolean mayBeShutDown(int real) {
    return maps.reals.get(JAVA_BYTE, (long) real * Layout.Real.SIZE + Layout.Real.PAUSED) != 0;
  }

  private boolean isDrainingFtpServer(int real) {
    long offset = (long) real * Layout.Real.SIZE;
    long serviceOffset =
        (long) maps.reals.get(JAVA_INT, offset + Layout.Real.SERVICE_IDX) * Layout.Service.SIZE;
    return (maps.reals.get(JAVA_BYTE, offset + Layout.Real.FLAGS) & DRAINED_FLAGS) == DRAINED_FLAGS
        && maps.services.get(JAVA_BYTE, serviceOffset + Layout.Service.FTP) != 0
        && maps.loads.get(JAVA_LONG, (long) real * Layout.RealLoad.SIZE + Layout.RealLoad.ACTIVE)
            > 0;
  }

  private void scanTable(
      ConnectionTable table,
      MemorySegment entries,
      BitSet drained,
      Set<Client> connected,
      List<Template> templates) {
    AddressBytes.Secrets secrets = AddressBytes.Secrets.of(maps.config);
    for (long offset = 0, end = table.bytesInUse(); offset < end; offset += Layout.Conn.SIZE) {
      long key = entries.get(JAVA_LONG, offset + Layout.Conn.KEY);
      int meta = key > 0 ? SharedMemory.getInt(entries, offset + Layout.Conn.META) : 0;
      int real = meta & Layout.REAL_MASK;
      if (!drained.get(real)) {
        continue;
      }
      int lastSeen = SharedMemory.getInt(entries, offset + Layout.Conn.LAST_SEEN);
      ConnectionState state = ConnectionTable.stateOf(meta);
      if (state.isTemplate()) {
        templates.add(new Template(new Client(key, real), offset, lastSeen));
      } else if (state.active()) {
        connected.add(new Client(table.clientOfConnection(offset, key, secrets), real));
      }
    }
  }
}
