package dev.sluice.plane.xdp.transfer;

import static java.lang.foreign.ValueLayout.JAVA_INT_UNALIGNED;
import static java.lang.foreign.ValueLayout.JAVA_LONG_UNALIGNED;
import static java.lang.foreign.ValueLayout.JAVA_SHORT_UNALIGNED;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.linux.bpf.BpfMap;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.lvs.connection.SyncedConnection.Destination;
import dev.sluice.plane.xdp.layout.AddressBytes;
import dev.sluice.plane.xdp.layout.Layout;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the BPF map {@code askers}, which stores the <em>destination</em>, that is the
 * VIP and port, to which a client of a firewall-mark service has connected. Such a service has many
 * VIPs, and a connection entry does not name one. The programs need the VIP as the source address
 * of a NAT server's replies (datapath/nat/nat_vip.h), so connection sync has to copy it along with
 * the connection.
 *
 * <p>The map's key includes the protocol and the server's port, which a connection entry lacks,
 * too. A lookup therefore first tries the few combinations that were seen before, and otherwise
 * reads the whole map. That happens at most once per <em>sync round</em>, which is one pass over
 * the changed connections for a peer. An instance is not thread-safe: {@link XdpConnectionStore}
 * and each {@link ConnectionImporter} have their own.
 */
final class ClientVipMap {
  private static final int MAX_CACHED_TARGETS = 8;

  private final BpfMap map;

  private final MemorySegment lookupKey = Arena.ofAuto().allocate(Layout.NatClient.SIZE, 8);
  private final MemorySegment lookupValue = Arena.ofAuto().allocate(Layout.VirtualEndpoint.SIZE, 8);

  /**
   * The part of the map's key that a connection entry does not contain. Most services use very few
   * different values.
   */
  private record Target(int protocol, short serverPort) {}

  private final Set<Target> commonTargets = new HashSet<>();

  /**
   * A copy of the whole map, or null if it has not been read in this sync round. It is read when a
   * client matches none of the common targets, and then serves all remaining pages of the round.
   */
  private @Nullable Map<Client, Destination> fullCopy;

  /**
   * A client of the real server with the index {@code real}. {@code high} and {@code low} are the
   * two halves of the client's address; an IPv4 address is in {@code low}.
   */
  private record Client(long high, long low, int port, int real) {}

  ClientVipMap(BpfMap map) {
    this.map = map;
  }

  /**
   * Discards the copy of the map at the start of a sync round, because the map may have changed.
   */
  void invalidate() {
    fullCopy = null;
  }

  /**
   * Returns the destination to which the given client of a server has connected, or null if it is
   * unknown.
   */
  @Nullable Destination find(long high, long low, boolean ipv6, int port, int real) {
    Map<Client, Destination> destinations = fullCopy;
    if (destinations == null) {
      Destination guessed = tryCommonTargets(high, low, ipv6, port, real);
      if (guessed != null) {
        return guessed;
      }
      destinations = readAll();
      fullCopy = destinations;
    }
    Destination found = destinations.get(new Client(high, low, port, real));
    return found == null || ipv6 != found.address() instanceof java.net.Inet6Address ? null : found;
  }

  private @Nullable Destination tryCommonTargets(
      long high, long low, boolean ipv6, int port, int real) {
    lookupKey.set(
        JAVA_LONG_UNALIGNED,
        Layout.NatClient.CLIENT,
        Long.reverseBytes(ipv6 ? high : low << Integer.SIZE));
    lookupKey.set(
        JAVA_LONG_UNALIGNED,
        Layout.NatClient.CLIENT + Long.BYTES,
        ipv6 ? Long.reverseBytes(low) : 0);
    lookupKey.set(JAVA_INT_UNALIGNED, Layout.NatClient.REAL_IDX, real);
    lookupKey.set(
        JAVA_SHORT_UNALIGNED, Layout.NatClient.CLIENT_PORT, Short.reverseBytes((short) port));
    for (Target target : commonTargets) {
      lookupKey.set(JAVA_SHORT_UNALIGNED, Layout.NatClient.SERVER_PORT, target.serverPort());
      lookupKey.set(JAVA_INT_UNALIGNED, Layout.NatClient.PROTOCOL, target.protocol());
      if (map.lookup(lookupKey, lookupValue)) {
        return new Destination(
            Protocol.of(target.protocol()),
            AddressBytes.read(
                lookupValue,
                Layout.VirtualEndpoint.ADDRESS,
                ipv6 ? Layout.FAMILY_IPV6 : Layout.FAMILY_IPV4),
            port(lookupValue, Layout.VirtualEndpoint.PORT));
      }
    }
    return null;
  }

  private Map<Client, Destination> readAll() {
    commonTargets.clear();
    BpfMap.MapInfo info = map.info();
    Map<Client, Destination> destinations = new HashMap<>();
    try (Arena arena = Arena.ofConfined()) {
      int maxEntries = info.maxEntries();
      MemorySegment keys = arena.allocate((long) maxEntries * Layout.NatClient.SIZE, 8);
      MemorySegment values = arena.allocate((long) maxEntries * Layout.VirtualEndpoint.SIZE, 8);
      int count = map.lookupBatch(keys, values, maxEntries);
      for (int i = 0; i < count; i++) {
        long key = (long) i * Layout.NatClient.SIZE;
        long value = (long) i * Layout.VirtualEndpoint.SIZE;
        if (commonTargets.size() < MAX_CACHED_TARGETS) {
          commonTargets.add(
              new Target(
                  keys.get(JAVA_INT_UNALIGNED, key + Layout.NatClient.PROTOCOL),
                  keys.get(JAVA_SHORT_UNALIGNED, key + Layout.NatClient.SERVER_PORT)));
        }
        // The key has no address family. An IPv4 address fills only the first four bytes, and a
        // client has the same family as its destination.
        boolean ipv4 =
            keys.get(JAVA_LONG_UNALIGNED, key + Layout.NatClient.CLIENT + Long.BYTES) == 0
                && keys.get(JAVA_INT_UNALIGNED, key + Layout.NatClient.CLIENT + Integer.BYTES) == 0;
        byte[] client =
            AddressBytes.read(
                    keys,
                    key + Layout.NatClient.CLIENT,
                    ipv4 ? Layout.FAMILY_IPV4 : Layout.FAMILY_IPV6)
                .getAddress();
        destinations.put(
            new Client(
                AddressBytes.high(client),
                AddressBytes.low(client),
                port(keys, key + Layout.NatClient.CLIENT_PORT),
                keys.get(JAVA_INT_UNALIGNED, key + Layout.NatClient.REAL_IDX)),
            new Destination(
                Protocol.of(keys.get(JAVA_INT_UNALIGNED, key + Layout.NatClient.PROTOCOL)),
                AddressBytes.read(
                    values,
                    value + Layout.VirtualEndpoint.ADDRESS,
                    ipv4 ? Layout.FAMILY_IPV4 : Layout.FAMILY_IPV6),
                port(values, value + Layout.VirtualEndpoint.PORT)));
      }
    }
    return destinations;
  }

  private static int port(MemorySegment segment, long offset) {
    return Short.toUnsignedInt(Short.reverseBytes(segment.get(JAVA_SHORT_UNALIGNED, offset)));
  }

  /**
   * Stores the destination to which the client of an imported connection has connected.
   *
   * @param real the index of the connection's server
   * @param persistent whether the service is persistent, in which case the server is addressed at
   *     the port to which the client has connected
   */
  void put(SyncedConnection c, int real, boolean persistent, Destination destination) {
    int port = c.server().real().port();
    int serverPort = port == 0 || persistent ? destination.port() : port;
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment key = arena.allocate(Layout.NatClient.SIZE, 8);
      MemorySegment value = arena.allocate(Layout.VirtualEndpoint.SIZE, 8);
      AddressBytes.write(
          key,
          Layout.NatClient.CLIENT,
          AddressBytes.of(c.clientHigh(), c.clientLow(), destination.address()));
      key.set(JAVA_INT_UNALIGNED, Layout.NatClient.REAL_IDX, real);
      key.set(
          JAVA_SHORT_UNALIGNED,
          Layout.NatClient.CLIENT_PORT,
          Short.reverseBytes((short) c.clientPort()));
      key.set(
          JAVA_SHORT_UNALIGNED,
          Layout.NatClient.SERVER_PORT,
          Short.reverseBytes((short) serverPort));
      key.set(JAVA_INT_UNALIGNED, Layout.NatClient.PROTOCOL, destination.protocol().number());
      AddressBytes.write(value, Layout.VirtualEndpoint.ADDRESS, destination.address());
      value.set(
          JAVA_SHORT_UNALIGNED,
          Layout.VirtualEndpoint.PORT,
          Short.reverseBytes((short) destination.port()));
      map.update(key, value);
    }
  }
}
