package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ConnectionLimits.SynProxy;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.lvs.PacketTraceBatch;
import dev.sluice.lvs.PlaneEvent;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Features;
import dev.sluice.lvs.ServiceTable.Persistence;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.ServiceTable.Scheduling;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.Rig.Outcome;
import dev.sluice.plane.xdp.layout.Verdict;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The SYN proxy, packet by packet, as far as one packet comes of one. */
@Tag("xdp")
class SynProxyTest {
  private static final String LOCAL = "10.2.0.254";
  private static final int FIRST = 0x01020304;
  private static final int STAMP = 5000;
  private static final Real NAT =
      new Real(new RealKey(Rig.ip("10.2.0.11"), 8080), 1, ForwardingMethod.NAT);

  private static Rig open() {
    return open(SynProxy.ON, FullNatTest.real(11, LOCAL));
  }

  private static Rig open(SynProxy when, Real server) {
    Rig rig = Rig.open(Rig.options().withFullNat(true));
    rig.apply(table(when, server));
    return rig;
  }

  private static ServiceTable table(SynProxy when, Real server) {
    return new ServiceTable(
        List.of(
            new ServiceTable.Service(
                Rig.WEB,
                Scheduling.of("rr"),
                Persistence.NONE,
                Features.NONE.withSynProxy(when),
                List.of(server))));
  }

  /** A client's segment with these options, a multiple of four bytes. */
  private static byte[] segment(
      int client, int flags, int sequence, int acknowledges, int... options) {
    byte[] frame =
        Frame.tcp()
            .from("198.51.100.1", client)
            .flags(flags)
            .dataOffset(5 + options.length)
            .payload(4 * options.length)
            .bytes();
    ByteBuffer at = ByteBuffer.wrap(frame);
    at.putInt(38, sequence).putInt(42, acknowledges);
    for (int i = 0; i < options.length; i++) {
      at.putInt(54 + 4 * i, options[i]);
    }
    return frame;
  }

  /** MSS 1400, SACK, timestamps, window scale 9: what is usual today. */
  private static byte[] syn(int client) {
    return segment(client, Frame.SYN, FIRST, 0, 0x02040578, 0x0402080a, STAMP, 0, 0x01030309);
  }

  private static byte[] ack(int client, ByteBuffer cookie) {
    return segment(
        client,
        Frame.ACK,
        FIRST + 1,
        cookie.getInt(38) + 1,
        0x0101080a,
        STAMP + 1,
        cookie.getInt(62));
  }

  @ParameterizedTest
  @EnumSource
  void onlyAClientThatCompletesTheHandshakeReachesAServer(Hook hook) {
    try (Rig rig = open()) {
      PacketTraceBatch before = rig.plane.trace(new PacketTraceBatch.Filter(null, 0, false), -1);
      Outcome answer = rig.send(hook, syn(1001));
      assertThat(
              rig.plane
                  .trace(new PacketTraceBatch.Filter(null, 0, false), before.lastSequence())
                  .packets())
          .extracting(PacketTraceBatch.Packet::verdict)
          .containsExactly("proxied");
      ByteBuffer cookie = ByteBuffer.wrap(answer.bytes());
      assertThat(rig.verdict(Verdict.PROXIED)).as(rig.plane.status().verdicts().toString()).isOne();
      assertThat(rig.verdict(Verdict.FORWARDED)).isZero();
      assertThat(cookie.getInt(26)).as("from the virtual address").isEqualTo(0xc000020a);
      assertThat(cookie.get(47)).isEqualTo((byte) (Frame.SYN | Frame.ACK));
      assertThat(cookie.getInt(42)).isEqualTo(FIRST + 1);
      assertThat(cookie.getShort(48)).as("nothing may come yet").isZero();
      assertThat(cookie.getInt(66)).as("the echo").isEqualTo(STAMP);
      assertThat(tcpSum(answer.bytes())).isEqualTo(0xffff);

      Outcome opens = rig.send(hook, ack(1001, cookie));
      ByteBuffer call = ByteBuffer.wrap(opens.bytes());
      assertThat(opens.forwarded(hook)).as(rig.plane.status().verdicts().toString()).isTrue();
      assertThat(call.getInt(26)).as("from the local address").isEqualTo(0x0a0200fe);
      assertThat(call.getInt(30)).isEqualTo(0x0a02000b);
      assertThat(call.get(47)).isEqualTo((byte) Frame.SYN);
      assertThat(call.getInt(38)).isEqualTo(FIRST);
      assertThat(call.getInt(54))
          .as("the next smaller size that cookies know")
          .isEqualTo(0x02040514);
      assertThat(call.getInt(58)).isEqualTo(0x0402080a);
      assertThat(call.getInt(62)).isEqualTo(STAMP + 1);
      assertThat(call.getInt(70)).isEqualTo(0x01030309);
      assertThat(Frame.sum(opens.bytes(), 20)).isEqualTo(0xffff);
      assertThat(tcpSum(opens.bytes())).isEqualTo(0xffff);
    }
  }

  @Test
  void aServerThatDeclinesTheAgreedTimestampsIsNamedUntilItHasThem() {
    try (Rig rig = open()) {
      accept(rig, 1001, true);
      assertThat(rig.plane.warnings()).isEmpty();
      accept(rig, 1002, false);
      assertThat(rig.plane.warnings())
          .singleElement()
          .asString()
          .contains("timestamps", "10.2.0.11", "tcp_timestamps=1");
      rig.apply(table(SynProxy.ON, FullNatTest.real(11, "10.2.0.253")));
      rig.apply(table(SynProxy.ON, FullNatTest.real(11, LOCAL)));
      assertThat(rig.plane.warnings()).as("after a change of the server").hasSize(1);
      accept(rig, 1003, true);
      assertThat(rig.plane.warnings()).isEmpty();
    }
  }

  /** A client with timestamps connects, and its server answers the proxy's SYN. */
  private static void accept(Rig rig, int client, boolean timestamps) {
    ByteBuffer cookie = ByteBuffer.wrap(rig.send(Hook.TC, syn(client)).bytes());
    byte[] call = rig.send(Hook.TC, ack(client, cookie)).bytes();
    byte[] answer =
        Frame.tcp()
            .from("10.2.0.11", Ip4.u16(call, 36))
            .at(LOCAL, Ip4.u16(call, 34))
            .flags(Frame.SYN | Frame.ACK)
            .dataOffset(8)
            .payload(12)
            .bytes();
    ByteBuffer at = ByteBuffer.wrap(answer).putInt(42, FIRST + 1);
    at.putInt(54, timestamps ? 0x0101080a : 0).putInt(58, 77).putInt(62, STAMP + 1);
    Outcome _ = rig.send(Hook.TC, answer);
  }

  @ParameterizedTest
  @EnumSource
  void aChecksumThatOnlyAppearsOffloadedIsStillComputed(Hook hook) {
    try (Rig rig = open()) {
      byte[] cookie = rig.send(hook, withPseudoHeaderSum(syn(1001))).bytes();
      assertThat(cookie[47]).isEqualTo((byte) (Frame.SYN | Frame.ACK));
      assertThat(tcpSum(cookie)).isEqualTo(0xffff);
    }
  }

  /** One valid checksum in 65,536 has this value. The window is chosen to make it valid. */
  private static byte[] withPseudoHeaderSum(byte[] frame) {
    int pseudo = Ip4.sum(frame, 26, 8, Ip4.TCP + frame.length - 34);
    ByteBuffer at = ByteBuffer.wrap(frame).putShort(48, (short) 0).putShort(50, (short) pseudo);
    return at.putShort(48, (short) ~tcpSum(frame)).array();
  }

  @ParameterizedTest
  @CsvSource({"XDP, 1", "XDP, -1", "TC, 1", "TC, -1"})
  void aGuessedCookieIsRejected(Hook hook, int by) {
    try (Rig rig = open()) {
      ByteBuffer cookie = ByteBuffer.wrap(rig.send(hook, syn(1001)).bytes());
      cookie.putInt(38, cookie.getInt(38) + (by << 26));
      assertThat(rig.send(hook, ack(1001, cookie)).passed(hook)).isTrue();
      assertThat(rig.verdict(Verdict.NO_CONNECTION)).isOne();
      assertThat(rig.verdict(Verdict.FORWARDED)).isZero();
    }
  }

  @ParameterizedTest
  @EnumSource
  void withNatTheServerSeesTheClientsAddress(Hook hook) {
    try (Rig rig = open(SynProxy.ON, NAT)) {
      ByteBuffer cookie = ByteBuffer.wrap(rig.send(hook, syn(1001)).bytes());
      assertThat(rig.verdict(Verdict.FORWARDED)).isZero();
      Outcome opens = rig.send(hook, ack(1001, cookie));
      ByteBuffer call = ByteBuffer.wrap(opens.bytes());
      assertThat(opens.forwarded(hook)).as(rig.plane.status().verdicts().toString()).isTrue();
      assertThat(call.getInt(26)).isEqualTo(0xc6336401);
      assertThat(call.getInt(30)).isEqualTo(0x0a02000b);
      assertThat(call.getShort(34)).isEqualTo((short) 1001);
      assertThat(call.getShort(36)).isEqualTo((short) 8080);
      assertThat(call.get(47)).isEqualTo((byte) Frame.SYN);
      assertThat(tcpSum(opens.bytes())).isEqualTo(0xffff);
      assertThat(rig.plane.localPorts()).isEmpty();
    }
  }

  /** The next thing that Linux sends is a probe of the closed window, with the SYN's number. */
  @ParameterizedTest
  @CsvSource({"1460, 1460", "1440, 1440", "1400, 1300", "600, 536"})
  void theHandshakesLastAckMayGetLost(int size, int remembered) {
    try (Rig rig = open()) {
      byte[] syn = segment(1001, Frame.SYN, FIRST, 0, 0x02040000 | size);
      int cookie = ByteBuffer.wrap(rig.send(Hook.XDP, syn).bytes()).getInt(38);
      Outcome opens = rig.send(Hook.XDP, segment(1001, Frame.ACK, FIRST, cookie + 1));
      ByteBuffer call = ByteBuffer.wrap(opens.bytes());
      assertThat(call.get(47)).isEqualTo((byte) Frame.SYN);
      assertThat(call.getInt(38)).isEqualTo(FIRST);
      assertThat(call.getInt(54)).isEqualTo(0x02040000 | remembered);
    }
  }

  /** After a takeover its connection may be on its way here, and the stack would reset it. */
  @ParameterizedTest
  @EnumSource
  void noClientIsResetWhileConnectionsAreAwaited(Hook hook) {
    try (Rig rig = open()) {
      rig.plane.awaitConnections(true);
      assertThat(rig.send(hook, segment(1001, Frame.ACK, 1, 2)).passed(hook)).isFalse();
      assertThat(rig.verdict(Verdict.CONTENDED)).isOne();
    }
  }

  /** Whether the SYN reached the server. */
  private static boolean passes(Rig rig, int client) {
    return rig.send(Hook.XDP, syn(client)).bytes()[47] == Frame.SYN;
  }

  private static void nextSecond(Rig rig, int second) {
    rig.plane.setClock(1000 + second);
    rig.plane.tick();
    rig.resolve();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void itSwitchesItselfByWhatStaysHalfOpen(boolean nat) {
    try (Rig rig = open(SynProxy.auto(100), nat ? NAT : FullNatTest.real(11, LOCAL))) {
      List<PlaneEvent> events = new ArrayList<>();
      rig.plane.setListener(events::add);
      nextSecond(rig, 0);
      for (int client = 2000; client < 2300; client++) {
        assertThat(passes(rig, client)).isTrue();
        Outcome _ = rig.send(Hook.XDP, segment(client, Frame.ACK, FIRST + 1, 1));
      }
      nextSecond(rig, 1);
      assertThat(events).as("many clients are no flood").isEmpty();

      IntStream.range(3000, 3150).forEach(client -> assertThat(passes(rig, client)).isTrue());
      nextSecond(rig, 2);
      assertThat(rig.plane.isProxying(Rig.WEB)).isTrue();
      assertThat(events).containsExactly(new PlaneEvent.SynProxySwitched(Rig.WEB, true, 150));
      IntStream.range(4000, 4060).forEach(client -> assertThat(passes(rig, client)).isFalse());
      Outcome old = rig.send(Hook.XDP, segment(2000, Frame.ACK, FIRST + 1, 1));
      assertThat(old.forwarded(Hook.XDP)).as("a connection of before").isTrue();
      assertThat(ByteBuffer.wrap(old.bytes()).getInt(42)).isOne();
      nextSecond(rig, 3);

      nextSecond(rig, 62);
      ByteBuffer cookie = ByteBuffer.wrap(rig.send(Hook.XDP, syn(5000)).bytes());
      assertThat(events).as("half of the rate keeps it on").hasSize(1);
      nextSecond(rig, 63);
      assertThat(events).last().isEqualTo(new PlaneEvent.SynProxySwitched(Rig.WEB, false, 1));
      assertThat(passes(rig, 5001)).isTrue();
      assertThat(rig.send(Hook.XDP, ack(5000, cookie)).bytes()[47])
          .as("a cookie that was under way")
          .isEqualTo((byte) Frame.SYN);
    }
  }

  /** A second of a million SYNs, as fast as they can be sent, with honest clients between them. */
  @Test
  void realClientsAreServedDuringAFloodThatReachesNoServer() {
    try (Rig rig = open();
        PacketSender flood = PacketSender.open(rig.plane, PacketSender.Hook.XDP)) {
      flood.useAnsweredRequests(
          Frame.tcp().from("10.0.0.0", 1024).flags(Frame.SYN).payload(10).bytes());
      flood.setClients(1 << 20, true);
      int served = 0;
      for (int client = 2000; client < 2100; client++) {
        ByteBuffer cookie = ByteBuffer.wrap(rig.send(Hook.XDP, syn(client)).bytes());
        double _ = flood.send(rig.xdp, 10_000);
        Outcome call = rig.send(Hook.XDP, ack(client, cookie));
        served += call.forwarded(Hook.XDP) && call.bytes()[47] == Frame.SYN ? 1 : 0;
      }
      assertThat(served).isEqualTo(100);
      assertThat(rig.verdict(Verdict.PROXIED)).isEqualTo(1_000_100);
      assertThat(rig.verdict(Verdict.FORWARDED)).isEqualTo(100);
      assertThat(rig.plane.connections(1000)).hasSize(100);
    }
  }

  /** The sum over TCP's part and the pseudo header; 0xffff when the checksum is right. */
  private static int tcpSum(byte[] frame) {
    ByteBuffer at = ByteBuffer.wrap(frame);
    int bytes = at.getShort(16) - 20;
    int sum = 6 + bytes;
    for (int i = 26; i < 34 + bytes; i += 2) {
      sum += at.getShort(i) & 0xffff;
    }
    while (sum >>> 16 != 0) {
      sum = (sum & 0xffff) + (sum >>> 16);
    }
    return sum;
  }
}
