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
 * Releases the clients of a drained FTP server that are not logged in, and all of them once it may
 * be switched off: the entries of idle clients outlive it. The programs follow all its templates
 * ({@code persist_keeps_ftp_sessions} of datapath/service/persist.h), as they cannot find a
 * client's other connections.
 */
public final class FtpSessions {
  private static final int DRAINED = Layout.REAL_LOST | Layout.REAL_DRAINED;

  private final PlaneMaps maps;
  private final ConnectionTable main;
  private final ConnectionTable embryonic;

  private record Client(long template, int real) {}

  private record Template(Client client, long at, int seen) {}

  public FtpSessions(PlaneMaps maps, ConnectionTable main, ConnectionTable embryonic) {
    this.maps = maps;
    this.main = main;
    this.embryonic = embryonic;
  }

  /**
   * Deletes the templates of those clients.
   *
   * @param loaded the servers that have entries
   * @param now jiffies
   * @param second in jiffies
   */
  public void release(BitSet loaded, int now, int second) {
    var drained = new BitSet();
    loaded.stream().filter(this::keepsSessions).forEach(drained::set);
    if (drained.isEmpty()) {
      return;
    }
    Set<Client> connected = new HashSet<>();
    List<Template> templates = new ArrayList<>();
    // In this order, so that a connection is not missed while it is promoted. A handshake counts,
    // too: its repeated SYN stays with the drained server, so the data connections must go there.
    read(embryonic, maps.embryos, drained, connected, templates);
    read(main, maps.connections, drained, connected, templates);
    for (Template t : templates) {
      // A time just after ours may be that of a new login; a prolonged template's is far ahead.
      boolean justUsed = t.seen - now > 0 && t.seen - now < second;
      if (mayBeOff(t.client.real) || (!justUsed && !connected.contains(t.client))) {
        boolean _ = main.deleteUnlessRenewed(t.at, t.client.template, t.seen);
      }
    }
  }

  private boolean mayBeOff(int real) {
    return maps.reals.get(JAVA_BYTE, (long) real * Layout.Real.SIZE + Layout.Real.PAUSED) != 0;
  }

  private boolean keepsSessions(int real) {
    long at = (long) real * Layout.Real.SIZE;
    long service =
        (long) maps.reals.get(JAVA_INT, at + Layout.Real.SERVICE_IDX) * Layout.Service.SIZE;
    return (maps.reals.get(JAVA_BYTE, at + Layout.Real.FLAGS) & DRAINED) == DRAINED
        && maps.services.get(JAVA_BYTE, service + Layout.Service.FTP) != 0
        && maps.loads.get(JAVA_LONG, (long) real * Layout.RealLoad.SIZE + Layout.RealLoad.ACTIVE)
            > 0;
  }

  private void read(
      ConnectionTable table,
      MemorySegment entries,
      BitSet drained,
      Set<Client> connected,
      List<Template> templates) {
    AddressBytes.Secrets secrets = AddressBytes.Secrets.of(maps.config);
    for (long at = 0, end = table.bytesInUse(); at < end; at += Layout.Conn.SIZE) {
      long key = entries.get(JAVA_LONG, at + Layout.Conn.KEY);
      int meta = key > 0 ? SharedMemory.getInt(entries, at + Layout.Conn.META) : 0;
      int real = meta & Layout.REAL_MASK;
      if (!drained.get(real)) {
        continue;
      }
      int seen = SharedMemory.getInt(entries, at + Layout.Conn.LAST_SEEN);
      ConnectionState state = ConnectionTable.stateOf(meta);
      if (state.template()) {
        templates.add(new Template(new Client(key, real), at, seen));
      } else if (state.active()) {
        connected.add(new Client(table.clientOfConnection(at, key, secrets), real));
      }
    }
  }
}
