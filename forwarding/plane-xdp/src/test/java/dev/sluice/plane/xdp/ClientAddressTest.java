package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ConnectionLimits;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.forwarding.FullNat.ClientAddress;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.lab.ExternalCommand;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Exclusion;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.plane.xdp.ForwardNet.Received;
import dev.sluice.plane.xdp.options.XdpMode;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** How servers with full NAT learn who their client is, segment by segment. */
@Tag("xdp")
@Tag("netns")
@Lane.OnDevices
class ClientAddressTest {
  private static final int DATA = Frame.ACK | Frame.PSH;

  /** The client's first byte, and the server's. */
  private static final long FIRST = 1001;

  private static final long ANSWER = 5001;

  private static @Nullable ForwardNet shared;
  private @Nullable ForwardPlane plane;

  /** One family's ends. */
  enum Family {
    IPV4("198.51.100.1", "10.9.9.9", "10.2.0.11", "10.2.0.254"),
    IPV6("2001:db8:c::1", "2001:db8:9::9", "2001:db8:2::11", "2001:db8:2::254");

    final String client;
    final String vip;
    final String server;
    final String local;

    Family(String client, String vip, String server, String local) {
      this.client = client;
      this.vip = vip;
      this.server = server;
      this.local = local;
    }

    /** TOA. */
    byte[] option(int port) {
      byte[] address = Frame.address(client);
      return ByteBuffer.allocate(4 + address.length)
          .put((byte) 254)
          .put((byte) (4 + address.length))
          .putShort((short) port)
          .put(address)
          .array();
    }

    byte[] header(ClientAddress tells, int port) {
      if (tells == ClientAddress.PROXY_V1) {
        String addresses =
            this == IPV4 ? "TCP4 198.51.100.1 10.9.9.9" : "TCP6 2001:db8:c::1 2001:db8:9::9";
        return "PROXY %s %d 80\r\n".formatted(addresses, port).getBytes(StandardCharsets.US_ASCII);
      }
      byte[] signature = HexFormat.of().parseHex("0d0a0d0a000d0a515549540a");
      int addresses = this == IPV4 ? 8 : 32;
      return ByteBuffer.allocate(20 + addresses)
          .put(signature)
          .put((byte) 0x21)
          .put((byte) (this == IPV4 ? 0x11 : 0x21))
          .putShort((short) (addresses + 4))
          .put(Frame.address(client))
          .put(Frame.address(vip))
          .putShort((short) port)
          .putShort((short) 80)
          .array();
    }
  }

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

  /** A load balancer in front, which is no other test's client. */
  private static List<ConnectionLimits.Net> trusted(Family family) {
    String net = family == Family.IPV4 ? "198.51.100.64" : "2001:db8:c::40";
    return List.of(new ConnectionLimits.Net(Rig.ip(net), family == Family.IPV4 ? 26 : 122));
  }

  @ParameterizedTest
  @CsvSource({"TC, IPV4", "TC, IPV6", "NATIVE, IPV4", "NATIVE, IPV6"})
  void aTrustedProxySendsItsOwnHeader(XdpMode mode, Family family) {
    serve(mode, family, ClientAddress.PROXY_V2);
    String balancer = family == Family.IPV4 ? "198.51.100.65" : "2001:db8:c::41";
    byte[] own = bytes("PROXY UNKNOWN\r\n");
    for (String client : List.of(balancer, family.client)) {
      Segment syn =
          new Segment(
              client, 4000, family.vip, 80, FIRST - 1, 0, Frame.SYN, new byte[0], new byte[0]);
      toClient(toServer(syn).answer(ANSWER - 1, FIRST, Frame.SYN | Frame.ACK));
      byte[] data = toServer(syn.next(FIRST, ANSWER, DATA, own)).data();
      assertThat(data)
          .isEqualTo(
              client.equals(balancer)
                  ? own
                  : joined(family.header(ClientAddress.PROXY_V2, 4000), "PROXY UNKNOWN\r\n"));
    }
  }

  private void serve(XdpMode mode, Family family, ClientAddress tells) {
    serve(mode, family, tells, Protocol.TCP);
  }

  private void serve(XdpMode mode, Family family, ClientAddress tells, Protocol protocol) {
    serve(mode, family, family, tells, protocol);
  }

  private void serve(
      XdpMode mode, Family family, Family servers, ClientAddress tells, Protocol protocol) {
    var _ =
        net()
            .inDirector(() -> {
              ForwardPlane p = ForwardPlane.open(Rig.options(mode).withFullNat(true));
              plane = p;
              // A reload says whom we trust.
              var _ = p.plane().apply(table(family, servers, tells, protocol, List.of()));
              return p.plane().apply(table(family, servers, tells, protocol, trusted(family)));
            });
  }

  private static ServiceTable table(
      Family family,
      Family servers,
      ClientAddress tells,
      Protocol protocol,
      List<ConnectionLimits.Net> trusted) {
    Real server =
        new Real(
            new RealKey(Rig.ip(servers.server), 8080),
            1,
            ForwardingMethod.FULLNAT,
            0,
            0,
            Tunnel.ipip(),
            new FullNat(List.of(Rig.ip(servers.local)), tells, trusted),
            Exclusion.NONE);
    return Rig.table(Rig.key(protocol, family.vip, 80), "rr", List.of(server));
  }

  /** As it arrives at the other side. */
  private static Segment pass(boolean byServer, Segment segment) {
    Received heard = new Received();
    net().send(byServer, segment.packet());
    net().settle(heard);
    List<byte[]> there = byServer ? heard.client : heard.server;
    assertThat(there).hasSize(1);
    return Segment.of(there.getFirst());
  }

  private static Segment toServer(Segment segment) {
    return pass(false, segment);
  }

  private static Segment toClient(Segment segment) {
    return pass(true, segment);
  }

  private static byte[] joined(byte[] a, String text) {
    byte[] b = text.getBytes(StandardCharsets.US_ASCII);
    return ByteBuffer.allocate(a.length + b.length).put(a).put(b).array();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  private static Segment syn(Family family, int port) {
    return new Segment(
            family.client, port, family.vip, 80, FIRST - 1, 0, Frame.SYN, new byte[0], new byte[0])
        .with(HexFormat.of().parseHex("020405b40402080a0000000a0000000001030307"));
  }

  /** Anybody can send a reset and a SYN; only the server knows whether they were its client's. */
  @ParameterizedTest
  @EnumSource(names = {"TC", "NATIVE"})
  void numbersStayUntilTheServerAcceptsAnotherConnection(XdpMode mode) {
    serve(mode, Family.IPV4, ClientAddress.PROXY_V2);
    byte[] header = Family.IPV4.header(ClientAddress.PROXY_V2, 4100);
    Segment syn = syn(Family.IPV4, 4100);
    Segment seen = toServer(syn);
    Segment _ = toClient(seen.answer(ANSWER - 1, FIRST, Frame.SYN | Frame.ACK));
    Segment _ = toServer(syn.next(FIRST, ANSWER, Frame.ACK));
    Segment _ = toClient(seen.answer(ANSWER, FIRST + header.length, Frame.ACK));

    Segment _ = toServer(syn.next(12345, 0, Frame.RST));
    Segment again = toServer(syn.next(777, 0, Frame.SYN));
    Segment data = toServer(syn.next(FIRST, ANSWER, DATA, bytes("GET")));
    assertThat(data.sequence()).isEqualTo(FIRST + header.length);
    assertThat(data.data()).isEqualTo(bytes("GET"));

    Segment accepted = toClient(seen.answer(99, again.sequence() + 1, Frame.SYN | Frame.ACK));
    assertThat(accepted.acknowledges()).isEqualTo(778);
    Segment ack = toServer(syn.next(778, 100, Frame.ACK));
    assertThat(ack.sequence()).isEqualTo(again.sequence() + 1);
    assertThat(ack.data()).isEqualTo(header);
  }

  @ParameterizedTest
  @CsvSource({
    "TC, IPV4, PROXY_V1, 4000", "TC, IPV4, PROXY_V1, 40000", "TC, IPV4, PROXY_V2, 4000",
    "TC, IPV6, PROXY_V1, 4000", "TC, IPV6, PROXY_V1, 40000", "TC, IPV6, PROXY_V2, 4000",
    "NATIVE, IPV4, PROXY_V1, 4000", "NATIVE, IPV4, PROXY_V1, 40000", "NATIVE, IPV4, PROXY_V2, 4000",
    "NATIVE, IPV6, PROXY_V1, 4000", "NATIVE, IPV6, PROXY_V1, 40000", "NATIVE, IPV6, PROXY_V2, 4000"
  })
  void theHeaderComesUntilTheServerHasIt(
      XdpMode mode, Family family, ClientAddress tells, int port) {
    serve(mode, family, tells);
    byte[] header = family.header(tells, port);
    Segment syn = syn(family, port);
    Segment seen = toServer(syn);
    assertThat(seen.sequence()).isEqualTo(FIRST - 1);
    assertThat(seen.data()).isEmpty();

    Segment accepted = seen.answer(ANSWER - 1, FIRST, Frame.SYN | Frame.ACK);
    Segment heard = toClient(accepted.with(HexFormat.of().parseHex("01020405b4010101")));
    assertThat(heard.from()).isEqualTo(syn.to());
    assertThat(heard.acknowledges()).isEqualTo(FIRST);
    int room = (tells == ClientAddress.PROXY_V1 ? 56 : 28) * (family == Family.IPV6 ? 2 : 1);
    int most = ByteBuffer.wrap(heard.options()).getShort(3);
    assertThat(most).isBetween(1460 - room, 1460 - header.length);

    // The handshake's last ACK, and data before the server has acknowledged it.
    Segment ack = toServer(syn.next(FIRST, ANSWER, Frame.ACK));
    assertThat(ack.sequence()).isEqualTo(FIRST);
    assertThat(ack.data()).isEqualTo(header);
    byte[] stamps = HexFormat.of().parseHex("0101080a0000000b00000001");
    for (String request : List.of("G", "GET / HTTP/1.0\r\n\r\n")) {
      Segment data = toServer(syn.next(FIRST, ANSWER, DATA, bytes(request)).with(stamps));
      assertThat(data.sequence()).isEqualTo(FIRST);
      assertThat(data.options()).isEqualTo(stamps);
      assertThat(data.data()).isEqualTo(joined(header, request));
    }
    Segment second = toServer(syn.next(FIRST + 18, ANSWER, DATA, bytes("more")));
    assertThat(second.sequence()).isEqualTo(FIRST + header.length + 18);
    assertThat(second.data()).isEqualTo(bytes("more"));

    // The server has half of the header, and what is behind the next segment's beginning.
    ByteBuffer sack = ByteBuffer.allocate(12).putShort((short) 0x0101).putShort((short) 0x050a);
    sack.putInt((int) FIRST + header.length + 18).putInt((int) FIRST + header.length + 22);
    Segment half = toClient(seen.answer(ANSWER, FIRST + 10, Frame.ACK).with(sack.array()));
    assertThat(half.acknowledges()).isEqualTo(FIRST);
    assertThat(ByteBuffer.wrap(half.options()).getInt(4)).isEqualTo((int) FIRST + 18);
    assertThat(toServer(syn.next(FIRST, ANSWER, Frame.ACK)).data()).isEqualTo(header);

    long received = FIRST + header.length;
    assertThat(toClient(seen.answer(ANSWER, received, Frame.ACK)).acknowledges()).isEqualTo(FIRST);
    Segment later = toServer(syn.next(FIRST, ANSWER, DATA, bytes("GET")));
    assertThat(later.sequence()).isEqualTo(received);
    assertThat(later.data()).isEqualTo(bytes("GET"));
    assertThat(toClient(seen.answer(ANSWER, received + 3, Frame.ACK)).acknowledges())
        .isEqualTo(FIRST + 3);
  }

  /** A header of an odd length moves each byte behind it to the other half of the sum's words. */
  @ParameterizedTest
  @CsvSource({"TC, IPV4", "TC, IPV6", "NATIVE, IPV4", "NATIVE, IPV6"})
  void anyNumbersGiveARightChecksum(XdpMode mode, Family family) {
    serve(mode, family, ClientAddress.PROXY_V1);
    Random random = new Random(45);
    for (int port : new int[] {4000, 5000, 6000, 7000, 40000, 50000, 60000, 65000}) {
      long first = random.nextLong(1L << 31, 1L << 32);
      long answer = random.nextLong(1L << 31, 1L << 32);
      Segment syn =
          new Segment(
              family.client, port, family.vip, 80, first, 0, Frame.SYN, new byte[0], new byte[0]);
      toClient(toServer(syn).answer(answer, first + 1, Frame.SYN | Frame.ACK));
      byte[] header = family.header(ClientAddress.PROXY_V1, port);
      Segment ack = toServer(syn.next(first + 1, answer + 1, Frame.ACK));
      assertThat(ack.data()).isEqualTo(header);
      Segment data = toServer(syn.next(first + 1, answer + 1, DATA, bytes("odd")));
      assertThat(data.data()).isEqualTo(joined(header, "odd"));
    }
  }

  /** The server may still have a connection from this port, with another client's address. */
  @ParameterizedTest
  @CsvSource({"TC, IPV4", "NATIVE, IPV6"})
  void withToaNoDataPassBeforeTheServerHasAcceptedTheSyn(XdpMode mode, Family family) {
    serve(mode, family, ClientAddress.TOA);
    Segment syn = syn(family, 4000);
    Segment seen = toServer(syn);
    Segment request = syn.next(FIRST, ANSWER, DATA, bytes("early"));

    Received heard = new Received();
    net().send(false, request.packet());
    net().settle(heard);
    assertThat(heard.server).isEmpty();

    toClient(seen.answer(ANSWER - 1, FIRST, Frame.SYN | Frame.ACK));
    assertThat(toServer(request).data()).isEqualTo(bytes("early"));
  }

  @ParameterizedTest
  @CsvSource({"TC, IPV4", "TC, IPV6", "NATIVE, IPV4", "NATIVE, IPV6"})
  void theToaOptionIsSentUntilTheServerHasASocket(XdpMode mode, Family family) {
    serve(mode, family, ClientAddress.TOA);
    byte[] option = family.option(4000);
    Segment syn = syn(family, 4000);
    Segment seen = toServer(syn);
    assertThat(seen.options()).isEqualTo(syn.options());
    Segment accepted = seen.answer(ANSWER - 1, FIRST, Frame.SYN | Frame.ACK);
    Segment heard = toClient(accepted.with(HexFormat.of().parseHex("020405b4")));
    assertThat(ByteBuffer.wrap(heard.options()).getShort(2))
        .isEqualTo((short) (1460 - option.length));

    assertThat(toServer(syn.next(FIRST, ANSWER, Frame.ACK)).options()).isEqualTo(option);
    byte[] stamps = HexFormat.of().parseHex("0101080a0000000b00000001");
    Segment data = toServer(syn.next(FIRST, ANSWER, DATA, bytes("odd")).with(stamps));
    assertThat(data.options())
        .isEqualTo(ByteBuffer.allocate(option.length + 12).put(option).put(stamps).array());
    assertThat(data.data()).isEqualTo(bytes("odd"));
    assertThat(data.sequence()).isEqualTo(FIRST);
    assertThat(untold()).isZero();
    byte[] full = new byte[36];
    Arrays.fill(full, (byte) 1);
    System.arraycopy(stamps, 0, full, 0, stamps.length);
    Segment crowded = toServer(syn.next(FIRST + 3, ANSWER, Frame.ACK).with(full));
    assertThat(ModelServer.options(crowded, ModelServer.TOA)).containsExactly(option);
    assertThat(ModelServer.options(crowded, 8)).containsExactly(Arrays.copyOfRange(stamps, 2, 12));
    assertThat(untold()).isOne();

    assertThat(toClient(seen.answer(ANSWER, FIRST + 3, DATA)).acknowledges()).isEqualTo(FIRST + 3);
    for (int i = 1; i < 4; i++) {
      Segment later = toServer(syn.next(FIRST + 3, ANSWER + i, DATA, bytes("more")));
      assertThat(later.options()).isEmpty();
      assertThat(later.sequence()).isEqualTo(FIRST + 3);
      assertThat(later.data()).isEqualTo(bytes("more"));
    }
    Segment own = toServer(syn.next(FIRST + 3, ANSWER + 3, Frame.ACK).with(family.option(1)));
    assertThat(own.options()).as("the client's own, on the fast path").containsOnly(1);
    assertThat(toServer(syn.next(FIRST, ANSWER + 3, Frame.RST)).options()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"TC, IPV4", "TC, IPV6", "NATIVE, IPV4", "NATIVE, IPV6"})
  void eachDatagramHasAHeaderOfItsOwn(XdpMode mode, Family family) {
    serve(mode, family, ClientAddress.PROXY_V2, Protocol.UDP);
    byte[] header = family.header(ClientAddress.PROXY_V2, 4000);
    header[13]++;
    for (int bytes : new int[] {0, 1, 100, 1400}) {
      byte[] question = datagram(family, bytes);
      Received heard = new Received();
      net().send(false, question);
      net().settle(heard);
      byte[] seen = heard.server.getFirst();
      int at = family == Family.IPV4 ? 20 : 40;
      assertThat(isWhole(seen)).as("%d bytes", bytes).isTrue();
      assertThat(Arrays.copyOfRange(seen, at + 8, at + 8 + header.length)).isEqualTo(header);
      assertThat(Arrays.copyOfRange(seen, at + 8 + header.length, seen.length))
          .isEqualTo(Arrays.copyOfRange(question, at + 8, question.length));
    }
    // One that fits only without the header is too long, and the client hears it.
    Received heard = new Received();
    net().send(false, datagram(family, family == Family.IPV4 ? 1460 : 1440));
    net().settle(heard);
    assertThat(heard.server).isEmpty();
    assertThat(heard.client).hasSize(1);
    byte[] error = heard.client.getFirst();
    int mtu = ByteBuffer.wrap(error).getShort(family == Family.IPV4 ? 26 : 46);
    assertThat(mtu).isEqualTo(1500 - header.length);
  }

  private XdpPlane plane() {
    return Objects.requireNonNull(plane).plane();
  }

  private long untold() {
    return net().inDirector(() -> plane().status().sanitizedPackets());
  }

  /** What the server gets of a packet, which is so many. */
  private static List<byte[]> atServer(byte[] ip, int packets) {
    Received heard = new Received();
    net().send(false, ip);
    net().await(heard, 0, packets);
    net().settle(heard);
    assertThat(heard.server).hasSize(packets);
    return heard.server;
  }

  @ParameterizedTest
  @CsvSource({"TC, IPV4", "TC, IPV6", "NATIVE, IPV4", "NATIVE, IPV6"})
  void aFastOpenClientSendsItsDataAgain(XdpMode mode, Family family) {
    serve(mode, family, ClientAddress.PROXY_V2);
    Segment syn = syn(family, 4000).next(FIRST - 1, 0, Frame.SYN, bytes("GET"));
    Segment seen = toServer(syn.with(HexFormat.of().parseHex("020405b4220a01020304050607080101")));
    assertThat(seen.data()).isEmpty();
    assertThat(HexFormat.of().formatHex(seen.options())).isEqualTo("020405b4" + "01".repeat(12));
    assertThat(toClient(seen.answer(ANSWER - 1, FIRST, Frame.SYN | Frame.ACK)).acknowledges())
        .isEqualTo(FIRST);
    assertThat(toServer(syn.next(FIRST, ANSWER, DATA, bytes("GET"))).data())
        .isEqualTo(joined(family.header(ClientAddress.PROXY_V2, 4000), "GET"));
    assertThat(untold()).isOne();
  }

  @ParameterizedTest
  @CsvSource({"TC, PROXY_V2", "TC, TOA", "NATIVE, PROXY_V2", "NATIVE, TOA"})
  void aRouterOfIpv6sSmallestMtuGetsFragments(XdpMode mode, ClientAddress tells) {
    Family family = Family.IPV6;
    serve(mode, family, tells);
    Segment syn = syn(family, 4000);
    Segment seen = toServer(syn);
    toClient(seen.answer(ANSWER - 1, FIRST, Frame.SYN | Frame.ACK));
    byte[] longest = syn.next(FIRST, ANSWER, DATA, new byte[1220]).packet();
    byte[] whole = atServer(longest, 1).getFirst();

    String router = "2001:db8:2::1";
    byte[] error = Ip6.icmp(router, family.local, 2, 1280, Arrays.copyOf(whole, 200));
    Received heard = new Received();
    net().send(true, Ip6.packet(router, family.local, Ip6.ICMP, 64, error));
    net().settle(heard);
    assertThat(ByteBuffer.wrap(heard.client.getFirst()).getInt(44)).isEqualTo(1280);

    List<byte[]> fragments = atServer(longest, 2);
    assertThat(fragments).allMatch(fragment -> fragment.length <= 1280);
    assertThat(Reassembly.of(fragments)).containsExactly(whole);
  }

  @ParameterizedTest
  @EnumSource(names = {"TC", "NATIVE"})
  void aLinkOfIpv6sSmallestMtuGetsFragments(XdpMode mode) {
    net().serversMtu(1280);
    try {
      serve(mode, Family.IPV6, ClientAddress.PROXY_V2, Protocol.UDP);
      byte[] whole = Reassembly.of(atServer(datagram(Family.IPV6, 1232), 2)).getFirst();
      assertThat(whole).hasSize(1280 + 52).matches(ClientAddressTest::isWhole);
      Received heard = new Received();
      net().send(false, datagram(Family.IPV6, 1233));
      net().settle(heard);
      assertThat(ByteBuffer.wrap(heard.client.getFirst()).getInt(44)).isEqualTo(1280);
    } finally {
      net().serversMtu(1500);
    }
  }

  @ParameterizedTest
  @CsvSource({"TC, HIDDEN, 0", "TC, PROXY_V2, 28", "NATIVE, HIDDEN, 0", "NATIVE, PROXY_V2, 28"})
  void aDatagramThatIsTooLongAsIpv6GoesInFragments(XdpMode mode, ClientAddress tells, int header) {
    Family family = Family.IPV4;
    serve(mode, family, Family.IPV6, tells, Protocol.UDP);
    for (int bytes : new int[] {1452 - header, 1453 - header, 1472}) {
      byte[] udp = Ip4.udp(family.client, 4000, family.vip, 80, bytes, true);
      byte[] ip = Ip4.packet(family.client, family.vip, Ip4.UDP, 0, 0, udp);
      byte[] whole = Reassembly.of(atServer(ip, bytes + header > 1452 ? 2 : 1)).getFirst();
      assertThat(whole)
          .hasSize(48 + header + bytes)
          .endsWith(Arrays.copyOfRange(udp, 8, udp.length))
          .matches(ClientAddressTest::isWhole);
    }
    // A fragment is not translated, and does not count as forwarded.
    byte[] first = Reassembly.fragment(datagram(family, 100), 7, 0, 64);
    assertThat(atServer(first, 0)).isEmpty();
    assertThat(net().inDirector(() -> plane().status().verdicts()))
        .containsEntry("forwarded", 3L)
        .containsEntry("too_big", 1L);
  }

  /** What the server gets of a frame that a device is to divide into packets of this size. */
  private List<byte[]> burst(byte[] ip, int size, int packets) {
    byte[] frame = Reassembly.isIpv6(ip) ? Ip6.frame(ip) : Ip4.frame(ip);
    byte[] last =
        net()
            .inDirector(() -> {
              try (Arena call = Arena.ofConfined()) {
                MemorySegment context = call.allocate(192, 8); // struct __sk_buff
                context.set(ValueLayout.JAVA_INT, 176, size); // gso_size
                MemorySegment in = call.allocateFrom(ValueLayout.JAVA_BYTE, frame);
                MemorySegment out = call.allocate(frame.length + 256L);
                var run = plane().maps().program("sluice_tc").testRun(in, out, context, 1);
                return out.asSlice(14, run.outBytes() - 14).toArray(ValueLayout.JAVA_BYTE);
              }
            });
    // The test-run sends the copies, and keeps the last packet.
    Received heard = new Received();
    net().await(heard, 0, packets - 1);
    heard.server.add(last);
    assertThat(heard.server).hasSize(packets);
    return heard.server;
  }

  @ParameterizedTest
  @CsvSource({"IPV4, IPV4", "IPV4, IPV6", "IPV6, IPV4", "IPV6, IPV6"})
  void eachDatagramOfABurstHasAHeader(Family family, Family servers) {
    serve(XdpMode.TC, family, servers, ClientAddress.PROXY_V2, Protocol.UDP);
    byte[] header = family.header(ClientAddress.PROXY_V2, 4000);
    header[13]++;
    byte[] sent = datagram(family, 2500);
    int from = sent.length - 2500;
    for (byte[] seen : burst(sent, 1001, 3)) {
      byte[] data = Arrays.copyOfRange(sent, from, Math.min(sent.length, from + 1001));
      assertThat(isWhole(seen)).isTrue();
      assertThat(Arrays.copyOfRange(seen, Reassembly.header(seen) + 8, seen.length))
          .hasSize(header.length + data.length)
          .startsWith(header)
          .endsWith(data);
      from += 1001;
    }
  }

  /** A server that defers its accept makes its socket from whichever arrives first. */
  @ParameterizedTest
  @CsvSource({
    "IPV4, ''",
    "IPV6, ''",
    "IPV4, 0101080a0000000b00000001",
    "IPV6, 0101080a0000000b00000001"
  })
  void eachSegmentOfALargeFirstFrameHasTheOption(Family family, String ownOptions) {
    serve(XdpMode.TC, family, ClientAddress.TOA);
    Segment syn = syn(family, 4000);
    toClient(toServer(syn).answer(ANSWER - 1, FIRST, Frame.SYN | Frame.ACK));
    byte[] request = new byte[1900];
    new Random(57).nextBytes(request);
    byte[] own = HexFormat.of().parseHex(ownOptions);
    byte[] frame =
        new Segment(
                family.client, 4000, family.vip, 80, FIRST, ANSWER, DATA | Frame.FIN, own, request)
            .packet();
    List<Segment> seen = burst(frame, 1400, 2).stream().map(Segment::of).toList();
    byte[] options =
        HexFormat.of().parseHex(HexFormat.of().formatHex(family.option(4000)) + ownOptions);
    assertThat(seen).allSatisfy(s -> assertThat(s.options()).isEqualTo(options));
    assertThat(seen).extracting(Segment::sequence).containsExactly(FIRST, FIRST + 1400);
    assertThat(seen).extracting(Segment::flags).containsExactly(Frame.ACK, DATA | Frame.FIN);
    assertThat(seen.getFirst().data()).isEqualTo(Arrays.copyOf(request, 1400));
    assertThat(seen.getLast().data()).isEqualTo(Arrays.copyOfRange(request, 1400, 1900));
  }

  /** Whether lengths and the checksum are right. */
  private static boolean isWhole(byte[] ip) {
    boolean ipv6 = ip[0] >> 4 == 6;
    int at = ipv6 ? 40 : 20;
    int length = ip.length - at;
    int pseudo = Ip4.sum(ip, ipv6 ? 8 : 12, ipv6 ? 32 : 8, 0) + Ip4.UDP + length;
    return (ipv6 || Ip4.sum(ip, 0, at, 0) == 0xffff)
        && Ip4.sum(ip, at, length, pseudo) == 0xffff
        && ByteBuffer.wrap(ip).getShort(at + 4) == length;
  }

  private static byte[] datagram(Family family, int bytes) {
    return family == Family.IPV4
        ? Ip4.packet(
            family.client,
            family.vip,
            Ip4.UDP,
            Ip4.udp(family.client, 4000, family.vip, 80, bytes, true))
        : Ip6.packet(
            family.client,
            family.vip,
            Ip6.UDP,
            64,
            Ip6.udp(family.client, 4000, family.vip, 80, bytes));
  }

  @ParameterizedTest
  @CsvSource({"TC, IPV4", "TC, IPV6", "NATIVE, IPV4", "NATIVE, IPV6"})
  void aClientMayLeaveAtOnce(XdpMode mode, Family family) {
    serve(mode, family, ClientAddress.PROXY_V2);
    byte[] header = family.header(ClientAddress.PROXY_V2, 4000);
    Segment syn = syn(family, 4000);
    Segment seen = toServer(syn);
    toClient(seen.answer(ANSWER - 1, FIRST, Frame.SYN | Frame.ACK));
    Segment end = toServer(syn.next(FIRST, ANSWER, Frame.FIN | Frame.ACK));
    assertThat(end.data()).isEqualTo(header);
    assertThat(end.flags()).isEqualTo(Frame.FIN | Frame.ACK);
    assertThat(toServer(syn.next(FIRST + 1, ANSWER, Frame.RST)).sequence())
        .isEqualTo(FIRST + header.length + 1);

    // The server takes a reset only with the number that it expects.
    Segment other = syn(family, 4001);
    toClient(toServer(other).answer(ANSWER - 1, FIRST, Frame.SYN | Frame.ACK));
    Segment reset = toServer(other.next(FIRST, 0, Frame.RST));
    assertThat(reset.sequence()).isEqualTo(FIRST);
    assertThat(reset.data()).isEmpty();
  }
}
