package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Features;
import dev.sluice.lvs.ServiceTable.MarkRule;
import dev.sluice.lvs.ServiceTable.Persistence;
import dev.sluice.lvs.ServiceTable.Ports;
import dev.sluice.lvs.ServiceTable.Prefix;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.ServiceTable.Scheduling;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.ConnectionStore.InsertResult;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.lvs.contract.SampleServices;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.Rig.Outcome;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.maps.ConnectionTableResizer;
import dev.sluice.plane.xdp.options.IpvsSysctls;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A director can go on with the connections that another one shared. */
@Tag("xdp")
class SharedConnectionsTest {
  private static final String VIP = "192.0.2.10";
  private static final String VIP6 = "2001:db8:9::9";
  private static final VirtualServer.Key MARKED = VirtualServer.Key.ofMark(7, 4);
  private static final int CLIENTS = 600;

  /** Each method and family, a persistent service, calls, and a firewall mark with NAT. */
  private static ServiceTable table(int servers) {
    List<ServiceTable.Service> services = new ArrayList<>();
    services.add(service(VIP, 80, ForwardingMethod.DR, "10.2.0.", servers));
    services.add(service(VIP, 81, ForwardingMethod.NAT, "10.2.0.", servers));
    services.add(service(VIP, 82, ForwardingMethod.TUN, "10.2.0.", servers));
    services.add(service(VIP6, 80, ForwardingMethod.DR, "2001:db8:2::", servers));
    services.add(service(VIP6, 81, ForwardingMethod.NAT, "2001:db8:2::", servers));
    services.add(service(VIP6, 82, ForwardingMethod.TUN, "2001:db8:2::", servers));
    List<Real> reals = services.getFirst().reals();
    services.add(
        new ServiceTable.Service(
            Rig.key(Protocol.TCP, VIP, 83),
            Scheduling.of("rr"),
            new Persistence(300, 24),
            Features.NONE,
            reals));
    services.add(
        new ServiceTable.Service(
            Rig.key(Protocol.UDP, VIP, 5060),
            Scheduling.of("rr"),
            new Persistence(360, 32),
            Features.of(false, "sip"),
            reals));
    services.add(
        SampleServices.of(
            MARKED,
            "rr",
            List.of(new Real(new RealKey(Rig.ip("10.3.0.11"), 0), 1, ForwardingMethod.NAT))));
    MarkRule rule =
        new MarkRule(
            7,
            4,
            "",
            null,
            new Prefix(Rig.ip("203.0.113.0"), 24),
            Protocol.TCP,
            Ports.ALL,
            Ports.ALL);
    return new ServiceTable(services, List.of(rule));
  }

  private static ServiceTable.Service service(
      String vip, int port, ForwardingMethod method, String net, int servers) {
    List<Real> reals = new ArrayList<>();
    for (int i = 11; i < 11 + servers; i++) {
      reals.add(new Real(new RealKey(Rig.ip(net + i), port), 1, method));
    }
    return SampleServices.of(Rig.key(Protocol.TCP, vip, port), "rr", reals);
  }

  /** By client, in turn to the services of all methods and families. */
  private static byte[] segment(int client, int flags) {
    int port = 80 + client % 3;
    if (client / 3 % 2 == 0) {
      return Frame.tcp().from(0x0a000000 + client, 1024).at(VIP, port).flags(flags).bytes();
    }
    String from = "2001:db8:c::" + Integer.toHexString(1 + client);
    return Ip6.frame(
        Ip6.packet(from, VIP6, Ip6.TCP, 64, Ip6.tcp(from, 1024, VIP6, port, flags, 5)));
  }

  private static int server(Rig rig, byte[] frame) {
    Outcome out = rig.send(Hook.XDP, frame);
    return out.forwarded(Hook.XDP) ? out.server() : -1;
  }

  private static List<Integer> servers(Rig rig, int flags) {
    List<Integer> servers = new ArrayList<>();
    for (int i = 0; i < CLIENTS; i++) {
      servers.add(server(rig, segment(i, flags)));
    }
    return servers;
  }

  private static byte[] faithful(int client, int port, int flags) {
    return Frame.tcp().from(0x0b000000 + 256 * client, port).at(VIP, 83).flags(flags).bytes();
  }

  private static byte[] invite(int call, int port) {
    return Frame.udp()
        .from("198.51.100.1", port)
        .at(VIP, 5060)
        .payload("INVITE sip:bob@example.org SIP/2.0\r\nCall-ID: call-" + call + "\r\n\r\n")
        .bytes();
  }

  private static List<SyncedConnection> changed(ConnectionStore store, long after) {
    List<SyncedConnection> all = new ArrayList<>();
    for (long from = 0; from >= 0; ) {
      ConnectionStore.Page page = store.readChanges(after, from);
      all.addAll(page.connections());
      from = page.next();
    }
    return all;
  }

  private static InsertResult copy(Rig from, long after, Rig to) {
    return to.plane.connectionStore().insert(changed(from.plane.connectionStore(), after));
  }

  @Test
  void connectionsGoOnAtAnotherDirector() {
    try (Rig one = Rig.open();
        Rig other = Rig.open()) {
      one.apply(table(3));
      // These services elsewhere in the tables.
      other.apply(new ServiceTable(table(3).services().reversed(), table(3).rules()));
      List<Integer> servers = servers(one, Frame.SYN);
      assertThat(servers(one, Frame.ACK)).isEqualTo(servers).doesNotContain(-1);
      List<Integer> faithful = new ArrayList<>();
      List<Integer> calls = new ArrayList<>();
      for (int i = 0; i < 20; i++) {
        faithful.add(server(one, faithful(i, 1024, Frame.SYN)));
        calls.add(server(one, invite(i, 5060)));
      }
      long look = one.plane.connectionStore().scan();
      InsertResult entered = copy(one, 0, other);
      assertThat(entered.unknownService() + entered.tableFull()).isZero();

      assertThat(servers(other, Frame.ACK)).isEqualTo(servers);
      for (int i = 0; i < 20; i++) {
        assertThat(server(other, faithful(i, 2048, Frame.SYN))).isEqualTo(faithful.get(i));
        assertThat(server(other, invite(i, 999))).isEqualTo(calls.get(i));
      }
      assertThat(changed(one.plane.connectionStore(), look)).isEmpty();
    }
  }

  /** Direct routing and tunnels by {@code maglev}; NAT stays in turn. */
  private static ServiceTable hashed(int servers, boolean byPort) {
    ServiceTable all = table(servers);
    return new ServiceTable(
        all.services().stream()
            .map(s ->
                s.key().port() == 80 || s.key().port() == 82
                    ? new ServiceTable.Service(
                        s.key(),
                        new Scheduling("maglev", false, byPort),
                        s.persistence(),
                        Features.NONE,
                        s.reals())
                    : s)
            .toList(),
        all.rules());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void whatTheTableFindsAgainIsWithheldUntilItDoesNot(boolean byPort) {
    try (Rig one = Rig.open();
        Rig other = Rig.open()) {
      ServiceTable three = hashed(3, byPort);
      Set<VirtualServer.Key> all =
          three.services().stream().map(ServiceTable.Service::key).collect(Collectors.toSet());
      ConnectionStore store = one.plane.connectionStore();
      one.apply(three);
      long _ = store.scan(all); // the first one withholds nothing
      List<Integer> servers = servers(one, Frame.SYN);
      assertThat(servers(one, Frame.ACK)).isEqualTo(servers).doesNotContain(-1);
      long first = store.scan(all);
      assertThat(changed(store, 0))
          .hasSize(CLIENTS / 3)
          .allMatch(c -> c.server().method() == ForwardingMethod.NAT);

      one.apply(hashed(4, byPort));
      other.apply(hashed(4, byPort));
      List<Integer> now = servers(other, Frame.SYN);
      int moved =
          (int)
              IntStream.range(0, CLIENTS)
                  .filter(i -> i % 3 != 1 && !now.get(i).equals(servers.get(i)))
                  .count();
      long second = store.scan(all);
      assertThat(moved).isBetween(CLIENTS / 12, CLIENTS / 3);
      assertThat(changed(store, first)).hasSize(moved);

      other.forgetConnections();
      IpvsSysctls.Builder knobs = IpvsSysctls.SLUICE.toBuilder();
      assertThat(knobs.set("sloppy_tcp", 1)).isTrue();
      other.plane.setSysctls(knobs.build());
      copy(one, 0, other);
      assertThat(servers(other, Frame.ACK)).isEqualTo(servers);

      long _ = store.scan(Set.of());
      assertThat(changed(store, second)).hasSize(2 * CLIENTS / 3 - moved);
    }
  }

  /** Its SYN came to one director, all else comes to the other, and there before the news. */
  @Test
  void aConnectionGoesOnThatHasOnlyBegun() {
    try (Rig one = Rig.open();
        Rig other = Rig.open()) {
      one.apply(table(3));
      other.apply(table(3));
      List<Integer> servers = servers(one, Frame.SYN);
      assertThat(changed(one.plane.connectionStore(), 0)).isEmpty();
      other.plane.awaitConnections(true);
      assertThat(other.send(Hook.XDP, segment(0, Frame.ACK)).dropped(Hook.XDP)).isTrue();

      InsertResult entered =
          other.plane.connectionStore().insert(one.plane.connectionStore().halfOpen());
      assertThat(entered.inserted()).isEqualTo(CLIENTS);
      assertThat(servers(other, Frame.ACK)).isEqualTo(servers);
      other.plane.awaitConnections(false);
      assertThat(other.send(Hook.XDP, segment(CLIENTS, Frame.ACK)).passed(Hook.XDP)).isTrue();
    }
  }

  @Test
  void answersOfAFirewallMarksServerFindTheAddressThatWasAsked() {
    try (Rig one = Rig.open();
        Rig other = Rig.open()) {
      one.apply(table(3));
      other.apply(table(3));
      for (int i = 0; i < 10; i++) {
        assertThat(server(one, marked(i, Frame.SYN))).isEqualTo(11);
        assertThat(server(one, marked(i, Frame.ACK))).isEqualTo(11);
      }
      long _ = one.plane.connectionStore().scan();
      // The first round reads all addresses, later ones look each up.
      assertThat(changed(one.plane.connectionStore(), 0))
          .isEqualTo(changed(one.plane.connectionStore(), 0));
      assertThat(copy(one, 0, other).inserted()).isEqualTo(10);
      assertThat(askers(one)).hasSize(10);
      assertThat(askers(other)).isEqualTo(askers(one));
    }
  }

  /** The stored virtual addresses for answers, as the programs read them. */
  private static Set<String> askers(Rig rig) {
    Set<String> all = new TreeSet<>();
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment keys = arena.allocate(100L * Layout.NatClient.SIZE, 8);
      MemorySegment values = arena.allocate(100L * Layout.VirtualEndpoint.SIZE, 8);
      int count = rig.plane.maps().map("askers").lookupBatch(keys, values, 100);
      for (int i = 0; i < count; i++) {
        all.add(
            hex(keys, i, Layout.NatClient.SIZE)
                + " "
                + hex(values, i, Layout.VirtualEndpoint.SIZE));
      }
    }
    return all;
  }

  private static String hex(MemorySegment all, int number, int bytes) {
    return HexFormat.of()
        .formatHex(all.asSlice((long) number * bytes, bytes).toArray(ValueLayout.JAVA_BYTE));
  }

  private static byte[] marked(int client, int flags) {
    return Frame.tcp()
        .from("198.51.100." + (1 + client), 1024)
        .at("203.0.113." + (1 + client), 80)
        .flags(flags)
        .bytes();
  }

  @Test
  void onlyChangesAreSentAgain() {
    try (Rig rig = Rig.open()) {
      rig.apply(table(3));
      ConnectionStore store = rig.plane.connectionStore();
      var _ = servers(rig, Frame.SYN);
      long first = store.scan();
      assertThat(changed(store, 0)).as("half open").isEmpty();
      var _ = servers(rig, Frame.ACK);
      long second = store.scan();
      assertThat(changed(store, first)).hasSize(CLIENTS);

      rig.plane.setClock(1001);
      var _ = servers(rig, Frame.ACK);
      long grown = store.scan();
      assertThat(changed(store, second)).as("they have proved to live").hasSize(CLIENTS);
      rig.plane.setClock(1002);
      var _ = servers(rig, Frame.ACK);
      long third = store.scan();
      assertThat(changed(store, grown)).as("packets alone").isEmpty();
      var _ = server(rig, segment(0, Frame.FIN | Frame.ACK));
      long fourth = store.scan();
      assertThat(changed(store, third))
          .singleElement()
          .satisfies(c -> assertThat(c.state()).isEqualTo(ConnectionState.FIN_WAIT));

      rig.plane.setClock(1002 + 900 / 8 + 2);
      var _ = server(rig, segment(6, Frame.ACK));
      long fifth = store.scan();
      assertThat(changed(store, fourth))
          .as("it lives, and must not expire elsewhere")
          .singleElement()
          .satisfies(c -> assertThat(c.idle()).isZero());
      assertThat(changed(store, fifth)).isEmpty();
      assertThat(changed(store, 0)).hasSize(CLIENTS);
    }
  }

  @Test
  void receivedEntriesAreNotSentBack() {
    try (Rig one = Rig.open();
        Rig other = Rig.open()) {
      one.apply(table(3));
      other.apply(table(3));
      var _ = servers(one, Frame.SYN);
      List<Integer> servers = servers(one, Frame.ACK);
      long _ = one.plane.connectionStore().scan();
      ConnectionStore store = other.plane.connectionStore();
      long before = store.scan();
      var _ = copy(one, 0, other);
      long after = store.scan();
      assertThat(changed(store, before)).isEmpty();
      assertThat(changed(store, 0)).as("for a third one that begins").hasSize(CLIENTS);

      // The connection's packets come here now.
      other.plane.setClock(1200);
      assertThat(server(other, segment(0, Frame.ACK))).isEqualTo(servers.getFirst());
      assertThat(server(other, segment(1, Frame.FIN | Frame.ACK))).isEqualTo(servers.get(1));
      long _ = store.scan();
      assertThat(changed(store, after)).hasSize(2);
    }
  }

  @Test
  void updatesApplyDespiteSmallClockDifferences() {
    try (Rig one = Rig.open();
        Rig other = Rig.open()) {
      one.apply(table(3));
      other.apply(table(3));
      var _ = server(one, segment(0, Frame.SYN));
      var _ = server(one, segment(0, Frame.ACK));
      long first = one.plane.connectionStore().scan();
      var _ = copy(one, 0, other);
      var _ = server(one, segment(0, Frame.FIN | Frame.ACK));
      long _ = one.plane.connectionStore().scan();
      other.plane.setClock(999.8);
      var _ = copy(one, first, other);
      assertThat(changed(other.plane.connectionStore(), 0)).isEmpty(); // nobody looked yet
      long _ = other.plane.connectionStore().scan();
      assertThat(changed(other.plane.connectionStore(), 0))
          .singleElement()
          .satisfies(c -> assertThat(c.state()).isEqualTo(ConnectionState.FIN_WAIT));
    }
  }

  /** So that nobody takes its last connections for a difference between configurations. */
  @Test
  void aRemovedServerIsSentAsRemoved() {
    try (Rig rig = Rig.open()) {
      rig.apply(table(3));
      ConnectionStore store = rig.plane.connectionStore();
      var _ = servers(rig, Frame.SYN);
      var _ = servers(rig, Frame.ACK);
      long first = store.scan();
      assertThat(changed(store, 0)).noneMatch(c -> c.server().removed());
      rig.apply(table(2));
      long second = store.scan();
      assertThat(changed(store, first)).isEmpty();
      assertThat(store.removedServers(first))
          .as("one of each service but the last")
          .hasSize(8)
          .allMatch(SyncedConnection.Server::removed);
      assertThat(store.removedServers(second)).isEmpty();
      assertThat(changed(store, 0).stream().filter(c -> c.server().removed()))
          .hasSizeGreaterThan(CLIENTS / 4);
      rig.apply(table(3));
      long _ = store.scan();
      assertThat(store.removedServers(second)).isEmpty();
      assertThat(changed(store, 0)).noneMatch(c -> c.server().removed());
    }
  }

  /** A peer that has removed the service first would otherwise go on reporting a difference. */
  @Test
  void theServersOfARemovedServiceAreReportedAsRemoved() {
    try (Rig rig = Rig.open()) {
      ServiceTable table = table(3);
      rig.apply(table);
      ConnectionStore store = rig.plane.connectionStore();
      long before = store.scan();
      rig.apply(ServiceTable.empty());
      long after = store.scan();
      assertThat(store.removedServers(before))
          .hasSize(table.services().stream().mapToInt(service -> service.reals().size()).sum())
          .allMatch(SyncedConnection.Server::removed);
      assertThat(store.removedServers(after)).isEmpty();
    }
  }

  /** A peer that names unknown servers must not take the room of existing ones. */
  @Test
  void remoteOnlyServersTakeAQuarterOfTheCapacity() {
    try (Rig rig = Rig.open()) {
      rig.apply(table(3));
      VirtualServer.Key web = Rig.key(Protocol.TCP, VIP, 80);
      List<SyncedConnection> invented = new ArrayList<>();
      for (int i = 0; i < 3000; i++) {
        var server =
            new SyncedConnection.Server(
                web,
                new RealKey(Rig.ip("10.9." + i / 250 + "." + i % 250), 80),
                ForwardingMethod.DR);
        invented.add(
            new SyncedConnection(
                server, 0, 0x0a000000L + i, 1024, ConnectionState.ESTABLISHED, 0, null));
      }
      InsertResult entered = rig.plane.connectionStore().insert(invented);
      assertThat(entered.inserted()).isEqualTo(1024 / 4);
      assertThat(entered.tableFull()).isEqualTo(3000 - 1024 / 4);
      List<Real> many = new ArrayList<>();
      for (int i = 0; i < 700; i++) {
        many.add(
            new Real(
                new RealKey(Rig.ip("10.8." + i / 250 + "." + i % 250), 80),
                1,
                ForwardingMethod.DR));
      }
      List<ServiceTable.Service> all = new ArrayList<>(table(3).services());
      all.set(0, SampleServices.of(web, "rr", many));
      assertThat(rig.plane.apply(new ServiceTable(all, table(3).rules())).leftOut()).isEmpty();
    }
  }

  @Test
  void aServerThatComesLaterFindsItsConnections() {
    try (Rig one = Rig.open();
        Rig other = Rig.open()) {
      one.apply(table(3));
      other.apply(table(2));
      var _ = servers(one, Frame.SYN);
      List<Integer> servers = servers(one, Frame.ACK);
      long _ = one.plane.connectionStore().scan();
      InsertResult entered = copy(one, 0, other);
      assertThat(entered).isEqualTo(new InsertResult(CLIENTS, 0, 0));
      other.apply(table(3));
      assertThat(servers(other, Frame.ACK)).isEqualTo(servers);
    }
  }

  @Test
  void connectionsOfServicesThatComeLaterAreAskedForAgain() {
    try (Rig one = Rig.open();
        Rig other = Rig.open()) {
      one.apply(table(3));
      other.apply(new ServiceTable(table(3).services().subList(0, 1)));
      var _ = servers(one, Frame.SYN);
      var _ = servers(one, Frame.ACK);
      long _ = one.plane.connectionStore().scan();
      assertThat(copy(one, 0, other))
          .isEqualTo(new InsertResult(CLIENTS / 6, CLIENTS - CLIENTS / 6, 0));
    }
  }

  @Test
  void aFlowOfDatagramsStaysWithItsServer() {
    try (Rig one = Rig.open();
        Rig other = Rig.open()) {
      ServiceTable dns = Rig.table(Rig.DNS, "rr", Rig.reals(1, 1, 1));
      one.apply(dns);
      other.apply(dns);
      List<Integer> servers = new ArrayList<>();
      for (int i = 0; i < 6; i++) {
        servers.add(server(one, datagram(i)));
      }
      long first = one.plane.connectionStore().scan();
      assertThat(changed(one.plane.connectionStore(), 0)).as("question and answer").isEmpty();
      one.plane.setClock(1001);
      for (int i = 0; i < 6; i++) {
        assertThat(server(one, datagram(i))).isEqualTo(servers.get(i));
      }
      long _ = one.plane.connectionStore().scan();
      assertThat(copy(one, first, other)).isEqualTo(new InsertResult(6, 0, 0));
      for (int i = 5; i >= 0; i--) {
        assertThat(server(other, datagram(i))).isEqualTo(servers.get(i));
      }
    }
  }

  private static byte[] datagram(int client) {
    return Frame.udp().from(0x0c000000 + client, 1024).at(VIP, 53).payload("?").bytes();
  }

  @Test
  void aSmallerTableAcceptsEntriesUpToItsCapacity() {
    int clients = 3000;
    try (Rig one = Rig.open(Rig.options().withTables(1 << 13, 1 << 13));
        Rig other = Rig.open(Rig.options().withTables(1 << 10, 1 << 10))) {
      ServiceTable web = Rig.table(Rig.WEB, "rr", Rig.reals(1, 1, 1));
      one.apply(web);
      other.apply(web);
      for (int i = 0; i < clients; i++) {
        for (int flags : new int[] {Frame.SYN, Frame.ACK}) {
          var _ =
              server(one, Frame.tcp().from(0x0a000000 + i, 1024).at(VIP, 80).flags(flags).bytes());
        }
      }
      long _ = one.plane.connectionStore().scan();
      InsertResult entered = copy(one, 0, other);
      assertThat(entered.inserted() + entered.tableFull()).isEqualTo(clients);
      assertThat(entered.inserted()).isBetween(1000, 2048);
      long _ = other.plane.connectionStore().scan();
      assertThat(changed(other.plane.connectionStore(), 0)).hasSize(entered.inserted());
    }
  }

  @Test
  void aClosedPlaneSendsNothing() {
    Rig rig = Rig.open();
    rig.apply(table(3));
    ConnectionStore store = rig.plane.connectionStore();
    var _ = servers(rig, Frame.SYN);
    var _ = servers(rig, Frame.ACK);
    long look = store.scan();
    rig.close();
    assertThat(store.scan()).isEqualTo(look);
    assertThat(changed(store, 0)).isEmpty();
  }

  @Test
  void aLongRoundLeavesLaterChangesToTheNextOne() {
    try (Rig rig = Rig.open(Rig.options().withTables(1 << 13, 1 << 13))) {
      rig.apply(table(3));
      ConnectionStore store = rig.plane.connectionStore();
      long before = store.scan();
      for (int i = 0; i < 4200; i++) {
        assertThat(server(rig, segment(6 * i, Frame.SYN)))
            .isEqualTo(server(rig, segment(6 * i, Frame.ACK)));
      }
      long look = store.scan();
      ConnectionStore.Page first = store.readChanges(before, 0);
      var _ = server(rig, segment(0, Frame.FIN | Frame.ACK));
      long _ = store.scan();

      assertThat(store.readChanges(before, first.next()).connections())
          .hasSize(4200 - first.connections().size());
      assertThat(changed(store, look)).hasSize(1);
    }
  }

  @Test
  void theEndOfAConnectionThatHasJustMovedIsReported() {
    int clients = 3000;
    try (Rig rig = Rig.open(Rig.options().withTables(1 << 16, 1 << 10))) {
      rig.apply(table(3));
      for (int i = 0; i < clients; i++) {
        int _ = server(rig, segment(i, Frame.SYN));
        int _ = server(rig, segment(i, Frame.ACK));
      }
      ConnectionStore store = rig.plane.connectionStore();
      long before = store.scan();
      var size = new ConnectionTableResizer(rig.plane.maps());
      int sets = size.sets();
      rig.plane.tick();
      assertThat(size.sets()).isGreaterThan(sets);
      for (int i = 0; i < clients; i++) {
        int _ = server(rig, segment(i, Frame.RST));
      }

      long _ = store.scan();

      assertThat(
              changed(store, before).stream()
                  .filter(c -> c.state() == ConnectionState.CLOSE)
                  .count())
          .isEqualTo(clients);
    }
  }
}
