package dev.sluice.plane.xdp;

import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.DataPlane.RealCounters;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.contract.SampleServices;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.Rig.Outcome;
import dev.sluice.plane.xdp.layout.AddressBytes;
import dev.sluice.plane.xdp.layout.Event;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.maps.ConnectionTableResizer;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The part of the connection table in use follows the connections, and none of them notices. */
@Tag("xdp")
class ConnectionTableResizerTest {
  private static final int DATAGRAMS = 20_000;
  private static final int SESSIONS = 2_000;

  /** Sweeps until a change must be through: a walk, one that counts, and some for contention. */
  private static final int SWEEPS = 50;

  @ParameterizedTest
  @CsvSource({
    "4096, 0, 4096",
    "4096, 8192, 4096",
    "4096, 8193, 8192",
    "4096, 100000, 65536",
    "4096, 9000000, 1048576",
    "65536, 32768, 65536",
    "65536, 32767, 32768",
    "65536, 0, 4096",
    "1048576, 1000000, 1048576"
  })
  void thePartInUseIsFromAnEighthToHalfFull(int sets, long entries, int fitting) {
    assertThat(ConnectionTableResizer.targetSets(sets, entries, 1 << 20, false)).isEqualTo(fitting);
  }

  @ParameterizedTest
  @CsvSource({
    "4096, 1024, 4096",
    "4096, 1025, 8192",
    "4096, 16384, 32768",
    "32768, 65536, 32768",
    "32768, 65537, 65536",
    "65536, 32767, 32768",
    "32768, 2048, 32768",
    "32768, 2047, 16384",
    "65536, 0, 4096"
  })
  void aSmallPartInUseIsSparse(int sets, long entries, int fitting) {
    assertThat(ConnectionTableResizer.targetSets(sets, entries, 1 << 20, true)).isEqualTo(fitting);
  }

  @Test
  void aSmallTableIsInUseWhole() {
    assertThat(ConnectionTableResizer.initialSetMask(64)).isEqualTo(63);
    assertThat(ConnectionTableResizer.targetSets(64, 1000, 64, true)).isEqualTo(64);
    assertThat(ConnectionTableResizer.targetSets(64, 0, 64, true)).isEqualTo(64);
  }

  private static VirtualServer.Key service(boolean ipv6, Protocol protocol) {
    return Rig.key(
        protocol, ipv6 ? "2001:db8:9::9" : "192.0.2.10", protocol == Protocol.TCP ? 80 : 53);
  }

  private static ServiceTable.Service service(boolean ipv6, Protocol protocol, int port) {
    List<Real> reals = new ArrayList<>();
    for (int i = 11; i <= 13; i++) {
      RealKey key = new RealKey(Rig.ip((ipv6 ? "2001:db8:2::" : "10.2.0.") + i), port);
      reals.add(new Real(key, 1, ForwardingMethod.DR));
    }
    return SampleServices.of(service(ipv6, protocol), "rr", reals);
  }

  private static byte[] datagram(boolean ipv6, int client) {
    if (!ipv6) {
      return Frame.udp().from(0x0a000000 + client, 1024).at("192.0.2.10", 53).bytes();
    }
    String from = "2001:db8:c::" + Integer.toHexString(1 + client);
    return Ip6.frame(
        Ip6.packet(
            from, "2001:db8:9::9", Ip6.UDP, 64, Ip6.udp(from, 1024, "2001:db8:9::9", 53, 5)));
  }

  private static byte[] segment(boolean ipv6, int client, int flags) {
    if (!ipv6) {
      return Frame.tcp().from(0x0a000000 + client, 1024).flags(flags).bytes();
    }
    String from = "2001:db8:c::" + Integer.toHexString(1 + client);
    return Ip6.frame(
        Ip6.packet(
            from,
            "2001:db8:9::9",
            Ip6.TCP,
            64,
            Ip6.tcp(from, 1024, "2001:db8:9::9", 80, flags, 5)));
  }

  private static long setsInUse(Rig rig) {
    return rig.plane.maps().config.get(JAVA_LONG, Layout.Config.SETS_IN_USE);
  }

  private static void settle(Rig rig, long sets) {
    for (int i = 0; i < SWEEPS && setsInUse(rig) != sets - 1; i++) {
      rig.plane.tick();
    }
    assertThat(setsInUse(rig)).as("sets in use, less one").isEqualTo(sets - 1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void connectionsStayWithTheirServersWhileItGrowsAndShrinks(boolean ipv6) {
    // With the tables of full NAT the part in use is dense, and smaller than the table.
    try (Rig rig = Rig.open(Rig.options().withTables(1 << 16, 1 << 15).withFullNat(true))) {
      rig.apply(
          new ServiceTable(
              List.of(service(ipv6, Protocol.TCP, 80), service(ipv6, Protocol.UDP, 53))));
      List<byte[]> packets = new ArrayList<>();
      List<Integer> servers = new ArrayList<>();
      for (int i = 0; i < SESSIONS; i++) {
        servers.add(rig.send(Hook.XDP, segment(ipv6, i, Frame.SYN)).server());
        packets.add(segment(ipv6, i, Frame.ACK));
        assertThat(rig.send(Hook.XDP, packets.getLast()).server()).isEqualTo(servers.getLast());
      }
      // More than half of what is in use at first: some find their place only outside of it.
      for (int i = 0; i < DATAGRAMS; i++) {
        packets.add(datagram(ipv6, i));
        servers.add(rig.send(Hook.XDP, packets.getLast()).server());
      }
      assertThat(setsInUse(rig)).isEqualTo(4095);

      AtomicBoolean enough = new AtomicBoolean();
      CompletableFuture<Integer> strays =
          CompletableFuture.supplyAsync(() -> strays(rig, packets, servers, enough));
      settle(rig, 16384);
      enough.set(true);
      assertThat(strays.join())
          .as("packets that went astray: %s %s", rig.plane.status().verdicts(), rig.plane.events())
          .isZero();
      assertThat(connections(rig)).isEqualTo(SESSIONS + DATAGRAMS);
      assertThat(rig.plane.connections(Integer.MAX_VALUE)).hasSize(SESSIONS + DATAGRAMS);

      // The datagrams' connections end, TCP's go on.
      rig.plane.setClock(1000 + 400);
      settle(rig, 4096);
      assertThat(strays(rig, packets.subList(0, SESSIONS), servers, new AtomicBoolean(true)))
          .isZero();
      assertThat(connections(rig)).isEqualTo(SESSIONS);
      assertThat(rig.plane.events().get(Event.EVICTED)).isZero();
    }
  }

  /**
   * Some find both of their sets full, and nowhere to grow: they live elsewhere, and all is calm.
   */
  @Test
  void aNearlyFullTableStopsResizing() {
    try (Rig rig = Rig.open(Rig.options().withTables(1 << 15, 1 << 12))) {
      rig.apply(new ServiceTable(List.of(service(false, Protocol.UDP, 53))));
      List<byte[]> packets = new ArrayList<>();
      List<Integer> servers = new ArrayList<>();
      for (int i = 0; i < 1 << 15; i++) {
        packets.add(datagram(false, i));
        servers.add(rig.send(Hook.XDP, packets.getLast()).server());
        if (i % 4096 == 0) {
          rig.plane.tick();
        }
      }
      settle(rig, 16384);
      assertThat(strays(rig, packets, servers, new AtomicBoolean(true))).isZero();
      assertThat(rig.plane.events().get(Event.EVICTED)).isZero();
      assertThat(rig.plane.tableUse().full()).isFalse();
    }
  }

  @Test
  void evictionsAreReportedForAMinute() {
    try (Rig rig = Rig.open()) {
      rig.apply(new ServiceTable(List.of(service(false, Protocol.UDP, 53))));
      rig.plane.setClock(1000);
      for (int i = 0; i < 1 << 14; i++) {
        rig.send(Hook.XDP, datagram(false, i));
      }
      rig.plane.tick();
      assertThat(rig.plane.tableUse().full()).isTrue();
      for (int second = 0; second < 59; second++) {
        rig.plane.tick();
      }
      assertThat(rig.plane.tableUse().full()).isTrue();
      rig.plane.tick();
      assertThat(rig.plane.tableUse().full()).isFalse();
    }
  }

  /**
   * A connection cannot move as both of its new sets are full, and its old one happens to be among
   * those for overflow, where nobody looks while no other connection lies there.
   */
  @Test
  void anEntryThatCannotMoveIsStillFound() {
    try (Rig rig = Rig.open(Rig.options().withTables(1 << 14, 1 << 10))) {
      rig.apply(new ServiceTable(List.of(service(false, Protocol.UDP, 53))));
      MemorySegment table = rig.plane.maps().connections;
      Outcome _ = rig.send(Hook.XDP, datagram(false, 0));
      var hashes = new Hashes(rig, entryIn(table, 0, 8192));
      rig.forgetConnections();

      int client = 0;
      while (!hashes.liesWhereOverflowGoes(client)) {
        client++;
      }
      int server = rig.send(Hook.XDP, datagram(false, client)).server();
      long own = entryIn(table, hashes.set(client, 0) & 4095, 1);
      int others = 0;
      for (int which = 0; which < 2; which++) {
        long set = hashes.set(client, which) & 8191;
        for (int way = 0; way < Layout.WAYS; others++) {
          if (others != client && (hashes.set(others, which) & 8191) == set) {
            long at = set * Layout.ConnSet.SIZE + (long) way++ * Layout.Conn.SIZE;
            MemorySegment.copy(table, own, table, at, Layout.Conn.SIZE);
            table.set(JAVA_LONG, at, hashes.key(others));
          }
        }
      }
      rig.plane.maps().config.set(JAVA_LONG, Layout.Config.SETS_IN_USE, 4095L << 32 | 8191);
      settle(rig, 8192);
      assertThat(rig.send(Hook.XDP, datagram(false, client)).server()).isEqualTo(server);
      assertThat(rig.plane.connections(Integer.MAX_VALUE)).as("no entry twice").hasSize(9);
    }
  }

  /** The place of the first entry in these sets. */
  private static long entryIn(MemorySegment table, long set, long sets) {
    long at = set * Layout.ConnSet.SIZE;
    while (table.get(JAVA_LONG, at + Layout.Conn.KEY) == 0) {
      at += Layout.Conn.SIZE;
      assertThat(at).isLessThan((set + sets) * Layout.ConnSet.SIZE);
    }
    return at;
  }

  /** The places of the datagrams' entries, as {@code datapath/conn/conn_sets.h} computes them. */
  private static final class Hashes {
    private final long flow;
    private final long endpoint;
    private final AddressBytes.Secrets secrets;

    /**
     * @param entry the place of any of the entries
     */
    Hashes(Rig rig, long entry) {
      flow = rig.plane.maps().connections.get(JAVA_LONG, entry) & ~0xffff_ffffL;
      long service = (flow >>> Layout.SERVICE_SHIFT) * Layout.Service.SIZE;
      endpoint = rig.plane.maps().services.get(JAVA_LONG, service + Layout.Service.KEY);
      secrets = AddressBytes.Secrets.of(rig.plane.maps().config);
    }

    long key(int client) {
      return flow | Integer.toUnsignedLong(Integer.reverseBytes(0x0a000000 + client));
    }

    private long hash(int client) {
      return AddressBytes.flowHash(key(client), endpoint, secrets);
    }

    private static long mixed(long hash) {
      return (hash ^ hash >>> 32) * Layout.SECOND_HASH;
    }

    /** A client's first or second set, in a table of any size. */
    long set(int client, int which) {
      return (which == 0 ? hash(client) : mixed(hash(client))) >>> 40;
    }

    boolean liesWhereOverflowGoes(int client) {
      long old = set(client, 0) & 4095;
      boolean meets = false;
      for (int place = 2; place < 18; place += 2) {
        meets |= (mixed(mixed(hash(client) + place)) >>> 40 & 8191) == old;
      }
      long second = set(client, 1) & 8191;
      return meets && (set(client, 0) & 4096) != 0 && second != old && second != old + 4096;
    }
  }

  /** A client that asked at once and waits for its answer, while datagrams fill the table. */
  @Test
  void singleDatagramsAreEvictedBeforeAnEstablishedConnection() {
    try (Rig rig = Rig.open()) {
      rig.apply(
          new ServiceTable(
              List.of(service(false, Protocol.TCP, 80), service(false, Protocol.UDP, 53))));
      rig.plane.setClock(1000);
      List<byte[]> packets = new ArrayList<>();
      List<Integer> servers = new ArrayList<>();
      for (int i = 0; i < 500; i++) {
        servers.add(rig.send(Hook.XDP, segment(false, i, Frame.SYN)).server());
        packets.add(segment(false, i, Frame.ACK));
        rig.send(Hook.XDP, packets.getLast());
      }
      rig.plane.setClock(1010);
      for (int i = 0; i < 1 << 14; i++) {
        rig.send(Hook.XDP, datagram(false, i));
      }
      assertThat(strays(rig, packets, servers, new AtomicBoolean(true))).isZero();
    }
  }

  private static long connections(Rig rig) {
    return rig.plane.counters().stream()
            .flatMap(service -> service.reals().stream())
            .mapToLong(RealCounters::active)
            .sum()
        + rig.plane.counters().stream()
            .flatMap(service -> service.reals().stream())
            .mapToLong(RealCounters::inactive)
            .sum();
  }

  /** Sends all of them, again and again until it is enough: how many did not reach their server. */
  private static int strays(
      Rig rig, List<byte[]> packets, List<Integer> servers, AtomicBoolean enough) {
    int strays = 0;
    do {
      for (int i = 0; i < packets.size(); i++) {
        Outcome out = rig.send(Hook.XDP, packets.get(i));
        strays += out.forwarded(Hook.XDP) && out.server() == servers.get(i) ? 0 : 1;
      }
    } while (!enough.get());
    return strays;
  }
}
