package dev.sluice.plane.xdp.transfer;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.lvs.connection.SharedConnection.Destination;
import dev.sluice.lvs.connection.SharedConnection.LocalPort;
import dev.sluice.lvs.connection.SharedConnection.Server;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.maps.PortTable;
import org.jspecify.annotations.Nullable;

/**
 * Finds the local ports of this plane's connections, where {@code stages/local_port.h} has them.
 */
final class LocalPorts {
  private final PortTable table;

  LocalPorts(PlaneMaps maps) {
    table = PortTable.of(maps);
  }

  /**
   * The port of a connection with full NAT; null: it has none yet, or nobody knows which port of
   * its server it goes to, as its service has all.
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
}
