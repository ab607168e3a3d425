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
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds the local ports of this plane's connections, where {@code datapath/fnat/lport_assign.h} has
 * them.
 */
final class LocalPorts {
  private static final int FTP_PORT = 21;

  /** A search reads up to 65,535 slots. */
  private static final int MAX_SEARCHES_PER_ROUND = 4;

  private final PortTable table;
  private final IntSupplier clock;
  private final int jiffiesPerSecond;

  /** The ports of servers that searches have found last. Most services use very few. */
  private final int[] recentPorts = new int[64];

  private int nextRecent;

  /** Of this round. */
  private int searches;

  private @Nullable Index index;
  private boolean indexedInThisRound;
  private long postponed;

  /**
   * Building it reads the whole table, so it serves all rounds of a second.
   *
   * @param builtAt jiffies
   */
  private record Index(PortIndex ports, Arena arena, int builtAt) {}

  /**
   * @param clock jiffies
   */
  LocalPorts(PlaneMaps maps, IntSupplier clock, int jiffiesPerSecond) {
    table = PortTable.of(maps);
    this.clock = clock;
    this.jiffiesPerSecond = jiffiesPerSecond;
  }

  /**
   * A round begins, which may have connections that the index lacks.
   *
   * @param fullCopy none of the present connections may be postponed
   */
  void beginRound(boolean fullCopy) {
    searches = 0;
    indexedInThisRound = false;
    if (fullCopy
        || (index != null
            && Integer.compareUnsigned(clock.getAsInt() - index.builtAt, jiffiesPerSecond) >= 0)) {
      close();
    }
  }

  /** How often {@link #of} has returned null because the port has to wait for the next index. */
  long postponed() {
    return postponed;
  }

  /** Frees the index. */
  void close() {
    if (index != null) {
      index.arena.close();
      index = null;
    }
  }

  /**
   * The port of a connection with full NAT; null: it has none yet, or see {@link #postponed}.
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
  @SuppressWarnings("MustBeClosedChecker") // close() frees the index
  private @Nullable LocalPort search(
      long key,
      boolean halfOpen,
      long way,
      PortTable.Given given,
      Server server,
      Protocol protocol) {
    InetAddress real = server.real().address();
    int family = AddressBytes.family(real);
    LocalPort found = index == null ? null : index.ports.of(key, halfOpen, way, family);
    if (found != null || indexedInThisRound) {
      return found;
    }
    if (searches < MAX_SEARCHES_PER_ROUND) {
      searches++;
      found = table.search(key, given, real, protocol);
    } else if (index == null) {
      Arena arena = Arena.ofShared(); // each link reads on its own thread
      index = new Index(new PortIndex(table, arena), arena, clock.getAsInt());
      indexedInThisRound = true;
      found = index.ports.of(key, halfOpen, way, family);
    } else {
      postponed++;
    }
    if (found != null) {
      recentPorts[nextRecent] = found.serverPort();
      nextRecent = (nextRecent + 1) % recentPorts.length;
    }
    return found;
  }
}
