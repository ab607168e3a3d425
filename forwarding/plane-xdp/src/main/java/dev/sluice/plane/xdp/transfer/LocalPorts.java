package dev.sluice.plane.xdp.transfer;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.lvs.connection.SharedConnection.Destination;
import dev.sluice.lvs.connection.SharedConnection.LocalPort;
import dev.sluice.lvs.connection.SharedConnection.Server;
import dev.sluice.plane.xdp.layout.AddressBytes;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.ServiceIndex;
import dev.sluice.plane.xdp.layout.TableDescription;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.maps.PortTable;
import java.net.Inet6Address;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * Finds the local ports of this plane's connections, where {@code stages/local_port.h} has them.
 */
final class LocalPorts {
  private final PortTable table;

  LocalPorts(PlaneMaps maps) {
    table =
        new PortTable(
            TableDescription.ours(),
            maps.map(Layout.GIVEN_PORTS_MAP).mmap(),
            maps.map(Layout.GIVEN_EMBRYOS_MAP).mmap(),
            maps.map(Layout.LOCAL_PORTS_MAP).mmap(),
            maps.map(Layout.PROXIED_PORTS_MAP).mmap(),
            maps.localAddresses);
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
    InetAddress real = server.real().address();
    int family = AddressBytes.family(real);
    long local = shortAddress(table.address(given.address(), family));
    Protocol protocol = to == null ? server.service().protocol() : to.protocol();
    int asked = to == null ? server.service().port() : to.port();
    for (int port : new int[] {server.real().port(), asked}) {
      long at =
          shortAddress(real)
              | (long) ServiceIndex.port(port) << 32
              | (long) protocol.number() << 48;
      long first = (at * Layout.SERVICE_HASH + local * Layout.OTHER_HASH) >>> Layout.SET_SHIFT;
      long place = (first + ServiceIndex.port(given.port() & 0xffff)) & (table.size() - 1);
      if (table.isOf(place, key, given)) {
        LocalPort found = table.read(place, family);
        return new LocalPort(
            found.address(),
            found.port(),
            found.protocol(),
            found.serverPort(),
            found.numbers(),
            to);
      }
    }
    return null;
  }

  /** {@code short_address} there. */
  private static long shortAddress(InetAddress address) {
    return Integer.toUnsignedLong(
        address instanceof Inet6Address
            ? AddressBytes.endpointHash(address.getAddress())
            : ServiceIndex.address(address));
  }
}
