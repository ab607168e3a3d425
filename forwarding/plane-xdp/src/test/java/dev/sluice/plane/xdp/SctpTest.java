package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.DataPlane.RealCounters;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.Rig.Outcome;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** SCTP through the plane: what NAT does to it, and what counts as a connection. */
@Tag("xdp")
class SctpTest {
  private static final int DATA = 0;
  private static final int INIT = 1;
  private static final int ABORT = 6;
  private static final int SHUTDOWN = 7;
  private static final int COOKIE_ECHO = 10;
  private static final String VIP = "192.0.2.10";
  private static final VirtualServer.Key SIGNALS = Rig.key(Protocol.SCTP, VIP, 3868);

  private static Real nat(String address, int port) {
    return new Real(new RealKey(Rig.ip(address), port), 1, ForwardingMethod.NAT);
  }

  private static Frame chunk(int type) {
    return Frame.sctp(type).at(VIP, 3868);
  }

  private static int port(byte[] frame, int sctp) {
    return ByteBuffer.wrap(frame).getShort(sctp + 2) & 0xffff;
  }

  private static int sum(byte[] frame, int sctp) {
    return Integer.reverseBytes(ByteBuffer.wrap(frame).getInt(sctp + 8));
  }

  @ParameterizedTest
  @EnumSource
  void anotherPortHasAnotherChecksumWithoutReadingThePacket(Hook hook) {
    try (Rig rig = Rig.open()) {
      rig.apply(Rig.table(SIGNALS, "rr", List.of(nat("10.2.0.11", 4000))));
      for (int bytes : new int[] {0, 1, 3, 16, 500, 1424}) {
        byte[] out =
            rig.send(hook, chunk(INIT).from("198.51.100.1", 1000 + bytes).payload(bytes)).bytes();
        assertThat(port(out, 34)).isEqualTo(4000);
        assertThat(sum(out, 34)).as("%s bytes", bytes).isEqualTo(Frame.crc32c(out, 34));
      }
      byte[] unfinished = chunk(INIT).from("198.51.100.1", 7).bytes();
      Arrays.fill(unfinished, 42, 46, (byte) 0);
      assertThat(sum(rig.send(hook, unfinished).bytes(), 34)).as("left to the device").isZero();
    }
  }

  @ParameterizedTest
  @EnumSource
  void theSamePortLeavesAWrongChecksumAsItIs(Hook hook) {
    try (Rig rig = Rig.open()) {
      rig.apply(Rig.table(SIGNALS, "rr", List.of(nat("10.2.0.11", 3868))));
      byte[] sent = chunk(INIT).payload(16).bytes();
      sent[42] ^= 1;
      Outcome out = rig.send(hook, sent);
      assertThat(out.forwarded(hook)).isTrue();
      assertThat(sum(out.bytes(), 34)).isEqualTo(sum(sent, 34));
      assertThat(port(out.bytes(), 34)).isEqualTo(3868);
    }
  }

  @ParameterizedTest
  @EnumSource
  void ipv6IsTranslatedLikewise(Hook hook) {
    String vip = "2001:db8:9::9";
    try (Rig rig = Rig.open()) {
      rig.apply(
          Rig.table(Rig.key(Protocol.SCTP, vip, 3868), "rr", List.of(nat("2001:db8:2::11", 4000))));
      byte[] v4 = chunk(INIT).payload(100).bytes();
      byte[] message = Arrays.copyOfRange(v4, 34, v4.length);
      Outcome out = rig.send(hook, Ip6.frame(Ip6.packet("2001:db8:c::1", vip, 132, 64, message)));
      assertThat(out.forwarded(hook)).isTrue();
      assertThat(port(out.bytes(), 54)).isEqualTo(4000);
      assertThat(sum(out.bytes(), 54)).isEqualTo(Frame.crc32c(out.bytes(), 54));
    }
  }

  @Test
  void onlyAnInitOpensAndOnlyTheEstablishedAreActive() {
    try (Rig rig = Rig.open()) {
      rig.apply(Rig.table(SIGNALS, "rr", Rig.reals(1, 1)));
      assertThat(rig.send(Hook.XDP, chunk(DATA)).passed(Hook.XDP)).isTrue();
      assertThat(rig.send(Hook.XDP, chunk(ABORT)).passed(Hook.XDP)).isTrue();
      int server = rig.send(Hook.XDP, chunk(INIT)).server();
      assertThat(counts(rig)).containsExactly(0, 1);
      for (int type : new int[] {COOKIE_ECHO, DATA, DATA}) {
        assertThat(rig.send(Hook.XDP, chunk(type)).server()).isEqualTo(server);
        assertThat(counts(rig)).containsExactly(1, 0);
      }
      assertThat(rig.send(Hook.XDP, chunk(SHUTDOWN)).server()).isEqualTo(server);
      assertThat(counts(rig)).containsExactly(0, 1);
      rig.plane.setClock(1100);
      rig.plane.tick();
      assertThat(counts(rig)).containsExactly(0, 0);
    }
  }

  @Test
  void anInitOnAClosedEntryLeavesOnlyADrainedServer() {
    try (Rig rig = Rig.open()) {
      rig.apply(Rig.table(SIGNALS, "rr", Rig.reals(0, 1)));
      assertThat(rig.send(Hook.XDP, chunk(INIT)).server()).isEqualTo(12);
      rig.apply(Rig.table(SIGNALS, "rr", Rig.reals(1, 1)));
      var _ = rig.send(Hook.XDP, chunk(ABORT));
      assertThat(rig.send(Hook.XDP, chunk(INIT)).server()).isEqualTo(12);
      rig.apply(Rig.table(SIGNALS, "rr", Rig.reals(1, 0)));
      var _ = rig.send(Hook.XDP, chunk(ABORT));
      assertThat(rig.send(Hook.XDP, chunk(INIT)).server()).isEqualTo(11);
    }
  }

  @Test
  void anAbortBehindACookieCounts() {
    try (Rig rig = Rig.open()) {
      rig.apply(Rig.table(SIGNALS, "rr", Rig.reals(1)));
      var _ = rig.send(Hook.XDP, chunk(INIT));
      byte[] both = chunk(COOKIE_ECHO).payload(12).bytes();
      both[49] = 6; // a cookie of two bytes, and padding
      both[54] = ABORT;
      both[57] = 4;
      var _ = rig.send(Hook.XDP, both);
      assertThat(rig.plane.connections(1).getFirst().state()).isEqualTo("CLOSED");
    }
  }

  /** Active and inactive connections of all servers. */
  private static List<Integer> counts(Rig rig) {
    List<RealCounters> reals = rig.plane.counters().getFirst().reals();
    return List.of(
        reals.stream().mapToInt(RealCounters::active).sum(),
        reals.stream().mapToInt(RealCounters::inactive).sum());
  }
}
