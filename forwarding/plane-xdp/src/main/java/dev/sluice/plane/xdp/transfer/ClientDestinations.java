package dev.sluice.plane.xdp.transfer;

import static java.lang.foreign.ValueLayout.JAVA_INT_UNALIGNED;
import static java.lang.foreign.ValueLayout.JAVA_LONG_UNALIGNED;
import static java.lang.foreign.ValueLayout.JAVA_SHORT_UNALIGNED;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.linux.bpf.BpfMap;
import dev.sluice.lvs.connection.SharedConnection;
import dev.sluice.lvs.connection.SharedConnection.Destination;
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
 * Remembers the virtual addresses that clients of a firewall mark's NAT servers connected to:
 * answers are sent from there (datapath/nat/nat_vip.h).
 */
final class ClientDestinations {
  private static final int MOST_TARGETS = 8;

  private final BpfMap map;

  private final MemorySegment soughtKey = Arena.ofAuto().allocate(Layout.NatClient.SIZE, 8);
  private final MemorySegment soughtValue = Arena.ofAuto().allocate(Layout.VirtualEndpoint.SIZE, 8);

  /** The part of a key that a connection's entry does not have. Most services use very few. */
  private record Target(int protocol, short serverPort) {}

  private final Set<Target> usual = new HashSet<>();

  /** Read once for all pages of a round, if a client has none of the usual targets. */
  private @Nullable Map<Client, Destination> known;

  private record Client(long high, long low, int port, int real) {}

  ClientDestinations(BpfMap map) {
    this.map = map;
  }

  /** There may be others by now. */
  void forget() {
    known = null;
  }

  /** The virtual address that this client of a server connected to; null: not known. */
  @Nullable Destination of(long high, long low, boolean ipv6, int port, int real) {
    Map<Client, Destination> all = known;
    if (all == null) {
      Destination guessed = lookUp(high, low, ipv6, port, real);
      if (guessed != null) {
        return guessed;
      }
      all = read();
      known = all;
    }
    Destination found = all.get(new Client(high, low, port, real));
    return found == null || ipv6 != found.address() instanceof java.net.Inet6Address ? null : found;
  }

  private @Nullable Destination lookUp(long high, long low, boolean ipv6, int port, int real) {
    soughtKey.set(
        JAVA_LONG_UNALIGNED,
        Layout.NatClient.CLIENT,
        Long.reverseBytes(ipv6 ? high : low << Integer.SIZE));
    soughtKey.set(
        JAVA_LONG_UNALIGNED,
        Layout.NatClient.CLIENT + Long.BYTES,
        ipv6 ? Long.reverseBytes(low) : 0);
    soughtKey.set(JAVA_INT_UNALIGNED, Layout.NatClient.REAL_IDX, real);
    soughtKey.set(
        JAVA_SHORT_UNALIGNED, Layout.NatClient.CLIENT_PORT, Short.reverseBytes((short) port));
    for (Target target : usual) {
      soughtKey.set(JAVA_SHORT_UNALIGNED, Layout.NatClient.SERVER_PORT, target.serverPort());
      soughtKey.set(JAVA_INT_UNALIGNED, Layout.NatClient.PROTOCOL, target.protocol());
      if (map.lookup(soughtKey, soughtValue)) {
        return new Destination(
            Protocol.of(target.protocol()),
            AddressBytes.read(
                soughtValue,
                Layout.VirtualEndpoint.ADDRESS,
                ipv6 ? Layout.FAMILY_IPV6 : Layout.FAMILY_IPV4),
            port(soughtValue, Layout.VirtualEndpoint.PORT));
      }
    }
    return null;
  }

  private Map<Client, Destination> read() {
    usual.clear();
    BpfMap.MapInfo info = map.info();
    Map<Client, Destination> all = new HashMap<>();
    try (Arena arena = Arena.ofConfined()) {
      int most = info.maxEntries();
      MemorySegment keys = arena.allocate((long) most * Layout.NatClient.SIZE, 8);
      MemorySegment values = arena.allocate((long) most * Layout.VirtualEndpoint.SIZE, 8);
      int count = map.lookupBatch(keys, values, most);
      for (int i = 0; i < count; i++) {
        long key = (long) i * Layout.NatClient.SIZE;
        long value = (long) i * Layout.VirtualEndpoint.SIZE;
        if (usual.size() < MOST_TARGETS) {
          usual.add(
              new Target(
                  keys.get(JAVA_INT_UNALIGNED, key + Layout.NatClient.PROTOCOL),
                  keys.get(JAVA_SHORT_UNALIGNED, key + Layout.NatClient.SERVER_PORT)));
        }
        // An IPv4 address fills the first four bytes, and a client is of its destination's family.
        boolean ipv4 =
            keys.get(JAVA_LONG_UNALIGNED, key + Layout.NatClient.CLIENT + Long.BYTES) == 0
                && keys.get(JAVA_INT_UNALIGNED, key + Layout.NatClient.CLIENT + Integer.BYTES) == 0;
        byte[] client =
            AddressBytes.read(
                    keys,
                    key + Layout.NatClient.CLIENT,
                    ipv4 ? Layout.FAMILY_IPV4 : Layout.FAMILY_IPV6)
                .getAddress();
        all.put(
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
    return all;
  }

  private static int port(MemorySegment at, long offset) {
    return Short.toUnsignedInt(Short.reverseBytes(at.get(JAVA_SHORT_UNALIGNED, offset)));
  }

  /**
   * Stores the virtual address that a client connected to.
   *
   * @param real the number of its server
   * @param persistent whether the service is: then the server has the port that the client asked
   *     for
   */
  void put(SharedConnection c, int real, boolean persistent, Destination to) {
    int port = c.server().real().port();
    int serverPort = port == 0 || persistent ? to.port() : port;
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment key = arena.allocate(Layout.NatClient.SIZE, 8);
      MemorySegment value = arena.allocate(Layout.VirtualEndpoint.SIZE, 8);
      AddressBytes.write(
          key,
          Layout.NatClient.CLIENT,
          AddressBytes.of(c.clientHigh(), c.clientLow(), to.address()));
      key.set(JAVA_INT_UNALIGNED, Layout.NatClient.REAL_IDX, real);
      key.set(
          JAVA_SHORT_UNALIGNED,
          Layout.NatClient.CLIENT_PORT,
          Short.reverseBytes((short) c.clientPort()));
      key.set(
          JAVA_SHORT_UNALIGNED,
          Layout.NatClient.SERVER_PORT,
          Short.reverseBytes((short) serverPort));
      key.set(JAVA_INT_UNALIGNED, Layout.NatClient.PROTOCOL, to.protocol().number());
      AddressBytes.write(value, Layout.VirtualEndpoint.ADDRESS, to.address());
      value.set(
          JAVA_SHORT_UNALIGNED, Layout.VirtualEndpoint.PORT, Short.reverseBytes((short) to.port()));
      map.update(key, value);
    }
  }
}
