package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lab.ExternalCommand;
import dev.sluice.linux.bpf.BpfMap;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Features;
import dev.sluice.lvs.ServiceTable.MarkRule;
import dev.sluice.lvs.ServiceTable.Persistence;
import dev.sluice.lvs.ServiceTable.Ports;
import dev.sluice.lvs.ServiceTable.Prefix;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.ServiceTable.Scheduling;
import dev.sluice.plane.xdp.ForwardNet.Received;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.options.XdpMode;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * NAT where a server's port does not tell the service: many services of one server, firewall marks,
 * all ports, FTP's data, and calls that a server begins. Packets go through a director in both
 * directions, and answers come from what the client asked for.
 */
@Tag("xdp")
@Tag("netns")
@Lane.OnDevices
class ManyPortsNatTest {
  private static final String CLIENT = "198.51.100.1";
  private static final String CLIENT6 = "2001:db8:c::1";
  private static final String VIP = "10.9.9.9";
  private static final String VIP6 = "2001:db8:9::9";
  private static final Persistence STICKY = new Persistence(60, 32);
  private static final Persistence STICKY6 = new Persistence(60, 128);

  private static @Nullable ForwardNet shared;
  private @Nullable ForwardPlane plane;

  private static ForwardNet net() {
    ForwardNet net = shared == null ? new ForwardNet() : shared;
    shared = net;
    return net;
  }

  @BeforeEach
  void needs() {
    Assumptions.assumeTrue(Rig.isRoot(), "needs root");
    Assumptions.assumeTrue(ExternalCommand.find("ip").isPresent(), "needs iproute2");
    Assumptions.assumeTrue(ExternalCommand.find("ethtool").isPresent(), "needs ethtool");
  }

  @AfterEach
  void closePlane() {
    ForwardPlane p = plane;
    if (p != null) {
      net()
          .inDirector(() -> {
            p.close();
            return true;
          });
    }
  }

  @AfterAll
  static void closeNet() {
    ForwardNet net = shared;
    shared = null;
    if (net != null) {
      net.close();
    }
  }

  // --- what is set up --------------------------------------------------------------------------

  private XdpPlane apply(XdpMode mode, ServiceTable table) {
    return net()
        .inDirector(() -> {
          ForwardPlane p = ForwardPlane.open(mode);
          plane = p;
          assertThat(p.plane().unsupportedServices(table)).isEmpty();
          var _ = p.plane().apply(table);
          return p.plane();
        });
  }

  private static List<Real> servers(int port, String... addresses) {
    return Arrays.stream(addresses)
        .map(a -> new Real(new RealKey(Rig.ip(a), port), 1, ForwardingMethod.NAT))
        .toList();
  }

  private static ServiceTable.Service service(
      VirtualServer.Key key, Persistence persistence, List<Real> servers) {
    return new ServiceTable.Service(key, Scheduling.of("rr"), persistence, Features.NONE, servers);
  }

  private static MarkRule rule(long mark, @Nullable Prefix to, int first, int last) {
    boolean ipv6 = to != null && to.address().getAddress().length == 16;
    return new MarkRule(mark, ipv6 ? 6 : 4, "", null, to, null, Ports.ALL, new Ports(first, last));
  }

  private static Prefix net(String address, int bits) {
    return new Prefix(Rig.ip(address), bits);
  }

  // --- packets ---------------------------------------------------------------------------------

  /** The packets that arrive at the other side. */
  private static List<byte[]> send(boolean byServer, byte[] ip) {
    Received heard = new Received();
    net().send(byServer, ip);
    net().settle(heard);
    return byServer ? heard.client : heard.server;
  }

  private static Ends one(List<byte[]> heard) {
    assertThat(heard).hasSize(1);
    return Ends.of(heard.getFirst());
  }

  /** Asks, is answered, and asks again; the request as the server has it. */
  private static Ends talk(Ends request) {
    boolean datagram = request.flags() == Ends.DATAGRAM;
    Ends seen = one(send(false, request.bytes()));
    assertThat(seen.from()).isEqualTo(request.from());
    assertThat(seen.port()).isEqualTo(request.port());
    int answer = datagram ? Ends.DATAGRAM : Frame.SYN | Frame.ACK;
    assertThat(one(send(true, seen.back(answer).bytes()))).isEqualTo(request.back(answer));
    int next = datagram ? Ends.DATAGRAM : Frame.ACK;
    Ends more = new Ends(request.from(), request.port(), request.to(), request.toPort(), next);
    assertThat(one(send(false, more.bytes()))).isEqualTo(seen.back(0).back(next));
    assertThat(one(send(true, seen.back(next).bytes()))).isEqualTo(request.back(next));
    return seen;
  }

  private static final List<Integer> OPENINGS = List.of(Frame.SYN, Ends.DATAGRAM);

  // --- one server, many services ---------------------------------------------------------------

  private static ServiceTable sites(int count) {
    List<ServiceTable.Service> services = new ArrayList<>();
    for (int i = 1; i <= count; i++) {
      for (Protocol protocol : List.of(Protocol.TCP, Protocol.UDP)) {
        services.add(
            service(
                Rig.key(protocol, "10.9.8." + i, 80), Persistence.NONE, servers(80, "10.2.0.11")));
        services.add(
            service(
                Rig.key(protocol, "2001:db8:9::" + i, 80),
                Persistence.NONE,
                servers(80, "2001:db8:2::11")));
      }
    }
    return new ServiceTable(services);
  }

  /** A web server behind many addresses answers from each, also from the first one. */
  @ParameterizedTest
  @EnumSource(names = {"TC", "NATIVE"})
  void aServerAnswersForAllItsServices(XdpMode mode) {
    XdpPlane running = apply(mode, sites(1));
    for (int opening : OPENINGS) {
      int data = opening == Frame.SYN ? Frame.ACK : opening;
      Ends before = new Ends(CLIENT, 4000, "10.9.8.1", 80, opening);
      Ends before6 = new Ends(CLIENT6, 4000, "2001:db8:9::1", 80, opening);
      List<Ends> seen = List.of(talk(before), talk(before6));
      var _ = net().inDirector(() -> running.apply(sites(31)));
      assertThat(one(send(true, seen.getFirst().back(data).bytes()))).isEqualTo(before.back(data));
      assertThat(one(send(true, seen.getLast().back(data).bytes()))).isEqualTo(before6.back(data));
      for (int site : new int[] {1, 2, 17, 30, 31}) {
        assertThat(talk(new Ends(CLIENT, 5000 + site, "10.9.8." + site, 80, opening)).to())
            .isEqualTo("10.2.0.11");
        talk(new Ends(CLIENT6, 5000 + site, "2001:db8:9::" + site, 80, opening));
      }
      // Answers to a second connection from the same port would look like those to the first one.
      Ends second = new Ends(CLIENT, 5002, "10.9.8.20", 80, opening);
      if (opening == Frame.SYN) {
        assertThat(send(false, second.bytes())).isEmpty();
      } else {
        talk(second);
      }
      var _ = net().inDirector(() -> running.apply(sites(1)));
    }
  }

  // --- firewall marks --------------------------------------------------------------------------

  /** Web and mail of one address, and a whole net, through one mark: a client has one server. */
  @ParameterizedTest
  @EnumSource(names = {"TC", "NATIVE"})
  void aMarkJoinsPortsAndAddresses(XdpMode mode) {
    var _ =
        apply(
            mode,
            new ServiceTable(
                List.of(
                    service(
                        VirtualServer.Key.ofMark(7, 4),
                        STICKY,
                        servers(0, "10.2.0.11", "10.2.0.12")),
                    service(
                        VirtualServer.Key.ofMark(7, 6),
                        STICKY6,
                        servers(0, "2001:db8:2::11", "2001:db8:2::12"))),
                List.of(
                    rule(7, net(VIP, 32), 80, 80),
                    rule(7, net(VIP, 32), 443, 443),
                    rule(7, net("203.0.113.0", 24), 0, 65535),
                    rule(7, net(VIP6, 128), 80, 443),
                    rule(7, net("2001:db8:f::", 64), 0, 65535))));
    for (int opening : OPENINGS) {
      List<String> servers = new ArrayList<>();
      for (String[] ends :
          new String[][] {
            {CLIENT, VIP, "203.0.113.5"}, {CLIENT6, VIP6, "2001:db8:f::5"},
            {"198.51.100.2", VIP, "203.0.113.6"}, {"2001:db8:c::2", VIP6, "2001:db8:f::6"}
          }) {
        // Also from one port of the client's.
        Ends web = talk(new Ends(ends[0], 4000, ends[1], 80, opening));
        Ends secure = talk(new Ends(ends[0], 4000, ends[1], 443, opening));
        Ends elsewhere = talk(new Ends(ends[0], 4001, ends[2], 8080, opening));
        assertThat(List.of(web.toPort(), secure.toPort(), elsewhere.toPort()))
            .containsExactly(80, 443, 8080);
        assertThat(secure.to()).isEqualTo(web.to());
        assertThat(elsewhere.to()).isEqualTo(web.to());
        // The first one goes on, whatever came between.
        int data = opening == Frame.SYN ? Frame.ACK : opening;
        assertThat(one(send(true, web.back(data).bytes())).from()).isEqualTo(ends[1]);
        assertThat(one(send(true, elsewhere.back(data).bytes())).from()).isEqualTo(ends[2]);
        servers.add(web.to());
      }
      assertThat(servers).doesNotHaveDuplicates();
    }
  }

  /**
   * Without persistence the server's port counts, and the answer has the one that was asked for.
   */
  @ParameterizedTest
  @EnumSource(names = {"TC", "NATIVE"})
  void aMarkTranslatesPorts(XdpMode mode) {
    var _ =
        apply(
            mode,
            new ServiceTable(
                List.of(
                    service(
                        VirtualServer.Key.ofMark(8, 4),
                        Persistence.NONE,
                        servers(8080, "10.2.0.11", "10.2.0.12"))),
                List.of(rule(8, net(VIP, 32), 80, 90))));
    Ends first = talk(new Ends(CLIENT, 4000, VIP, 80, Frame.SYN));
    Ends second = talk(new Ends(CLIENT, 4001, VIP, 81, Frame.SYN));
    assertThat(List.of(first.toPort(), second.toPort())).containsExactly(8080, 8080);
    assertThat(second.to()).isNotEqualTo(first.to());
    // A packet from another port of the server to the same client's port is no answer.
    Ends stray = new Ends(first.to(), 22, CLIENT, 4000, Frame.ACK);
    assertThat(one(send(true, stray.bytes()))).isEqualTo(stray);
  }

  /**
   * More connections than the plane remembers: rules say what a server answers for, or the client.
   */
  @ParameterizedTest
  @CsvSource({"TC, true", "TC, false", "NATIVE, true", "NATIVE, false"})
  void whatWasForgottenIsFoundAgain(XdpMode mode, boolean ownPort) {
    XdpPlane p =
        apply(
            mode,
            new ServiceTable(
                List.of(
                    service(
                        VirtualServer.Key.ofMark(7, 4),
                        ownPort ? STICKY : Persistence.NONE,
                        servers(8080, "10.2.0.11")),
                    service(
                        VirtualServer.Key.ofMark(7, 6),
                        ownPort ? STICKY6 : Persistence.NONE,
                        servers(8080, "2001:db8:2::11"))),
                List.of(
                    rule(7, net(VIP, 32), 80, 80),
                    rule(7, net(VIP6, 128), 80, 80),
                    rule(7, net("203.0.113.0", 24), 443, 443),
                    rule(7, net("2001:db8:f::", 64), 443, 443))));
    for (String[] ends :
        new String[][] {{CLIENT, VIP, "203.0.113.5"}, {CLIENT6, VIP6, "2001:db8:f::5"}}) {
      Ends web = new Ends(ends[0], 4000, ends[1], 80, Frame.SYN);
      Ends any = new Ends(ends[0], 4001, ends[2], 443, Frame.SYN);
      Ends webSeen = talk(web);
      Ends anySeen = talk(any);
      forget(p);
      // On port 8080 it may answer for either rule.
      assertThat(one(send(true, webSeen.back(Frame.ACK).bytes())))
          .isEqualTo(ownPort ? web.back(Frame.ACK) : webSeen.back(Frame.ACK));
      Ends unknown = anySeen.back(Frame.ACK);
      assertThat(one(send(true, unknown.bytes()))).as("any of a net").isEqualTo(unknown);
      Ends next = new Ends(any.from(), any.port(), any.to(), any.toPort(), Frame.ACK);
      assertThat(send(false, next.bytes())).hasSize(1);
      assertThat(one(send(true, unknown.bytes()))).isEqualTo(any.back(Frame.ACK));
    }
  }

  private static void forget(XdpPlane p) {
    try (Arena arena = Arena.ofConfined();
        BpfMap askers = p.maps().map("askers").duplicate()) {
      MemorySegment key = arena.allocate(Layout.NatClient.SIZE, 8);
      int forgotten = 0;
      while (askers.anyKey(key)) {
        forgotten += askers.delete(key) ? 1 : 0;
      }
      assertThat(forgotten).isPositive();
    }
  }

  /**
   * A rule may fit answers, too: here all that goes to a range of ports, among them the client's.
   */
  @ParameterizedTest
  @EnumSource(names = {"TC", "NATIVE"})
  void answersAreNoRequestsWhateverRulesSay(XdpMode mode) {
    var _ =
        apply(
            mode,
            new ServiceTable(
                List.of(service(VirtualServer.Key.ofMark(9, 4), STICKY, servers(0, "10.2.0.11"))),
                List.of(rule(9, null, 80, 5000))));
    assertThat(talk(new Ends(CLIENT, 4000, VIP, 443, Frame.SYN)).toPort()).isEqualTo(443);
    assertThat(talk(new Ends(CLIENT, 4001, VIP, 443, Ends.DATAGRAM)).toPort()).isEqualTo(443);
  }

  /** ICMP errors about the request and about the answer, with what they quote. */
  @ParameterizedTest
  @EnumSource(names = {"TC", "NATIVE"})
  void errorsFollowAMarksConnections(XdpMode mode) {
    var _ =
        apply(
            mode,
            new ServiceTable(
                List.of(
                    service(VirtualServer.Key.ofMark(7, 4), STICKY, servers(80, "10.2.0.11")),
                    service(
                        VirtualServer.Key.ofMark(7, 6), STICKY6, servers(80, "2001:db8:2::11"))),
                List.of(rule(7, net(VIP, 32), 80, 443), rule(7, net(VIP6, 128), 80, 443))));
    for (String[] ends : new String[][] {{CLIENT, VIP}, {CLIENT6, VIP6}}) {
      Ends request = new Ends(ends[0], 4000, ends[1], 443, Frame.SYN);
      Ends seen = talk(request);
      assertThat(seen.toPort()).as("its own port, with persistence").isEqualTo(443);
      byte[] toClient = only(send(true, Ends.error(seen.to(), seen.from(), seen.bytes())));
      assertThat(Ends.source(toClient)).isEqualTo(ends[1]);
      assertThat(Ends.quoted(toClient)).isEqualTo(request);
      byte[] about = request.back(Frame.ACK).bytes();
      byte[] toServer = only(send(false, Ends.error(ends[0], ends[1], about)));
      assertThat(Ends.source(toServer)).isEqualTo(ends[0]);
      assertThat(Ends.quoted(toServer)).isEqualTo(seen.back(Frame.ACK));
    }
  }

  private static byte[] only(List<byte[]> heard) {
    assertThat(heard).hasSize(1);
    return heard.getFirst();
  }

  /** A long answer in fragments: all of them come from the address that was asked. */
  @ParameterizedTest
  @EnumSource(names = {"TC", "NATIVE"})
  void fragmentsOfAMarksAnswer(XdpMode mode) {
    var _ =
        apply(
            mode,
            new ServiceTable(
                List.of(service(VirtualServer.Key.ofMark(7, 4), STICKY, servers(0, "10.2.0.11"))),
                List.of(rule(7, net(VIP, 32), 53, 53))));
    Ends request = new Ends(CLIENT, 4000, VIP, 53, Ends.DATAGRAM);
    Ends seen = talk(request);
    byte[] whole = Ip4.udp(seen.to(), seen.toPort(), seen.from(), seen.port(), 1200, true);
    byte[] arrived = new byte[whole.length];
    for (int at = 0; at < whole.length; at += 480) {
      int end = Math.min(whole.length, at + 480);
      int more = end < whole.length ? Ip4.MORE : 0;
      byte[] part = Arrays.copyOfRange(whole, at, end);
      byte[] fragment = Ip4.packet(seen.to(), seen.from(), Ip4.UDP, more | at / 8, 0, part);
      byte[] ip = only(send(true, fragment));
      assertThat(Ends.source(ip)).isEqualTo(VIP);
      System.arraycopy(ip, 20, arrived, at, ip.length - 20);
    }
    Ends answer = Ends.of(Ip4.packet(VIP, CLIENT, Ip4.UDP, arrived));
    assertThat(answer).isEqualTo(request.back(Ends.DATAGRAM));
  }

  // --- all ports of an address -----------------------------------------------------------------

  /** The server's own port in the configuration does not count; another service has one of them. */
  @ParameterizedTest
  @CsvSource({"TC, 0", "TC, 80", "NATIVE, 0", "NATIVE, 80"})
  void aServiceOfAllPorts(XdpMode mode, int serverPort) {
    List<ServiceTable.Service> services = new ArrayList<>();
    for (Protocol protocol : List.of(Protocol.TCP, Protocol.UDP)) {
      services.add(service(Rig.key(protocol, VIP, 0), STICKY, servers(serverPort, "10.2.0.11")));
      services.add(
          service(Rig.key(protocol, VIP6, 0), STICKY6, servers(serverPort, "2001:db8:2::11")));
      services.add(service(Rig.key(protocol, "10.9.9.10", 443), STICKY, servers(443, "10.2.0.11")));
      services.add(
          service(
              Rig.key(protocol, "2001:db8:9::a", 443), STICKY6, servers(443, "2001:db8:2::11")));
    }
    var _ = apply(mode, new ServiceTable(services));
    for (int opening : OPENINGS) {
      int port = 4000;
      for (String[] ends :
          new String[][] {{CLIENT, VIP, "10.9.9.10"}, {CLIENT6, VIP6, "2001:db8:9::a"}}) {
        for (int asked : new int[] {80, 443, 8443}) {
          Ends request = new Ends(ends[0], port++, ends[1], asked, opening);
          assertThat(talk(request).toPort()).isEqualTo(asked);
        }
        Ends other = new Ends(ends[0], port++, ends[2], 443, opening);
        assertThat(talk(other).toPort()).isEqualTo(443);
        Ends request = new Ends(ends[0], port, ends[1], 25, opening);
        Ends seen = talk(request);
        byte[] toClient = only(send(true, Ends.error(seen.to(), seen.from(), seen.bytes())));
        assertThat(Ends.quoted(toClient)).isEqualTo(request);
      }
    }
  }

  /** FTP's passive data: the client comes to a port that the server named. */
  @ParameterizedTest
  @EnumSource(names = {"TC", "NATIVE"})
  void passiveDataGoesWhereTheControlConnectionWent(XdpMode mode) {
    var _ =
        apply(
            mode,
            new ServiceTable(
                List.of(
                    service(
                        Rig.key(Protocol.TCP, VIP, 21),
                        STICKY,
                        servers(21, "10.2.0.11", "10.2.0.12")))));
    Ends control = talk(new Ends(CLIENT, 4000, VIP, 21, Frame.SYN));
    Ends data = talk(new Ends(CLIENT, 4001, VIP, 30_000, Frame.SYN));
    assertThat(data.to()).isEqualTo(control.to());
    assertThat(data.toPort()).isEqualTo(30_000);
  }

  // --- calls -----------------------------------------------------------------------------------

  /** A telephone answers, and calls itself: the server's call comes from the virtual address. */
  @ParameterizedTest
  @EnumSource(names = {"TC", "NATIVE"})
  void aServerBeginsACall(XdpMode mode) {
    Features calls = Features.of(false, "sip");
    var _ =
        apply(
            mode,
            new ServiceTable(
                List.of(
                    new ServiceTable.Service(
                        Rig.key(Protocol.UDP, VIP, 5060),
                        Scheduling.of("rr"),
                        STICKY,
                        calls,
                        servers(5070, "10.2.0.11", "10.2.0.12")),
                    new ServiceTable.Service(
                        Rig.key(Protocol.UDP, VIP6, 5060),
                        Scheduling.of("rr"),
                        STICKY6,
                        calls,
                        servers(5070, "2001:db8:2::11", "2001:db8:2::12")))));
    for (String[] ends :
        new String[][] {
          {CLIENT, VIP, "10.2.0.11", "10.2.0.12"},
          {CLIENT6, VIP6, "2001:db8:2::11", "2001:db8:2::12"}
        }) {
      Ends request = new Ends(ends[0], 5060, ends[1], 5060, Ends.DATAGRAM);
      Ends seen = one(send(false, request.sip("a")));
      assertThat(seen.toPort()).isEqualTo(5070);
      Ends answer = one(send(true, seen.back(Ends.DATAGRAM).sip("a")));
      assertThat(answer).isEqualTo(request.back(Ends.DATAGRAM));
      for (int i = 2; i < 4; i++) {
        Ends invitation = new Ends(ends[i], 5070, ends[0], 6000 + i, Ends.DATAGRAM);
        Ends heard = one(send(true, invitation.sip("b" + i)));
        Ends expected = new Ends(ends[1], 5060, ends[0], 6000 + i, Ends.DATAGRAM);
        assertThat(heard).isEqualTo(expected);
        Ends reply = one(send(false, expected.back(Ends.DATAGRAM).sip("b" + i)));
        assertThat(reply).as("to who called").isEqualTo(invitation.back(Ends.DATAGRAM));
      }
    }
  }
}
