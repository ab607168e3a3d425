package dev.sluice.plane.xdp.transfer;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.connection.SharedConnection.Destination;
import dev.sluice.lvs.connection.SharedConnection.LocalPort;
import dev.sluice.lvs.connection.SharedConnection.Server;
import dev.sluice.plane.xdp.layout.AddressBytes;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.maps.PortIndex;
import dev.sluice.plane.xdp.maps.PortTable;
import java.lang.foreign.Arena;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * Finds the local ports of this plane's connections, where {@code stages/local_port.h} has them.
 */
final class LocalPorts {
  private static final int FTP_PORT = 21;

  /** One search of all ports of a server costs about as much as indexing so many local ports. */
  private static final int INDEXED_PER_SEARCH = 1 << 17;

  private final PortTable table;

  /** The ports of servers that searches have found last. Most services use very few. */
  private final int[] recentPorts = new int[64];

  private int nextRecent;

  /** Of this round. */
  private int searches;

  private @Nullable PortIndex index;

  LocalPorts(PlaneMaps maps) {
    table = PortTable.of(maps);
  }

  /** A round begins, which may have connections that the index lacks. */
  void beginRound() {
    searches = 0;
    index = null;
  }

  /**
   * The port of a connection with full NAT; null: it has none yet.
   *
   * @param way the entry's place in its table
   * @param to of a service by firewall mark, as far as it is known
   */
  @Nullable LocalPort of(
      long key, boolean halfOpen, long way, Server server, @Nullable Destination to) {
    PortTable.Given given = table.given(halfOpen, way);
    if (given == null || given.port() == 0) {
      return null;
    }
    Protocol protocol = to == null ? server.service().protocol() : to.protocol();
    int asked = to == null ? server.service().port() : to.port();
    LocalPort found =
        table.find(key, given, server.real().address(), protocol, server.real().port(), asked);
    if (found == null && hasManyPorts(server.service())) {
      found = table.find(key, given, server.real().address(), protocol, recentPorts);
      found = found != null ? found : search(key, halfOpen, way, given, server, protocol);
    }
    return found == null
        ? null
        : new LocalPort(
            found.address(),
            found.port(),
            found.protocol(),
            found.serverPort(),
            found.numbers(),
            to);
  }

  private static boolean hasManyPorts(VirtualServer.Key service) {
    return service.mark() != 0 || service.port() == 0 || service.port() == FTP_PORT;
  }

  /** An entry does not say which port of its server it goes to. A round with many gets an index. */
  private @Nullable LocalPort search(
      long key,
      boolean halfOpen,
      long way,
      PortTable.Given given,
      Server server,
      Protocol protocol) {
    InetAddress real = server.real().address();
    LocalPort found;
    if (searches++ < table.size() / INDEXED_PER_SEARCH + 1) {
      found = table.search(key, given, real, protocol);
    } else {
      PortIndex all = index != null ? index : new PortIndex(table, Arena.ofAuto());
      index = all;
      found = all.of(key, halfOpen, way, AddressBytes.family(real));
    }
    if (found != null) {
      recentPorts[nextRecent] = found.serverPort();
      nextRecent = (nextRecent + 1) % recentPorts.length;
    }
    return found;
  }
}
