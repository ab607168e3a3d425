package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.lab.ExternalCommand;
import dev.sluice.linux.KernelVersion;
import dev.sluice.linux.socket.TcpAckProbe;
import dev.sluice.lvs.DataPlane.FirewallNat;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.plane.xdp.ForwardNet.Received;
import dev.sluice.plane.xdp.PortRig.Family;
import dev.sluice.plane.xdp.options.XdpMode;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Segments of unknown connections, at a director whose firewall admits nothing. */
@Tag("netns")
@Tag("xdp")
@Lane.OnDevices
class ResetTest {
  private static final byte[] NONE = {};
  private static final byte[] DATA = new byte[700];
  private static final String DENY =
      """
      table inet f {
        chain i { type filter hook input priority 0; policy drop; tcp sport 4001 accept; }
        chain o { type filter hook output priority 0; policy drop; tcp dport 4001 accept; }
      }
      """;

  @AutoClose private final ForwardNet net;
  private @Nullable ForwardPlane plane;
  private Family family = Family.IPV4;

  ResetTest() {
    Assumptions.assumeTrue(Rig.isRoot(), "needs root");
    Assumptions.assumeTrue(ExternalCommand.find("nft").isPresent(), "needs nftables");
    net = new ForwardNet();
    net.director.exec("nft", DENY);
  }

  @AfterEach
  void closePlane() {
    boolean _ =
        net.inDirector(() -> {
          Optional.ofNullable(plane).ifPresent(ForwardPlane::close);
          return true;
        });
  }

  private void serve(XdpMode mode, FirewallNat translation) {
    var server = new Real(new RealKey(Rig.ip(family.server), 80), 1, ForwardingMethod.DR);
    ServiceTable table = Rig.table(Rig.key(Protocol.TCP, family.vip, 80), "rr", List.of(server));
    plane =
        net.inDirector(() -> {
          ForwardPlane opened = ForwardPlane.open(mode);
          opened.plane().firewall(translation);
          var _ = opened.plane().apply(table);
          return opened;
        });
  }

  private Segment from(int port, long sequence, long acknowledges, int flags, byte[] data) {
    return new Segment(
        family.clients + 1, port, family.vip, 80, sequence, acknowledges, flags, NONE, data);
  }

  private Received exchange(Segment segment) {
    var heard = new Received();
    net.send(false, segment.packet());
    net.settle(heard);
    net.settle(heard);
    return heard;
  }

  private List<Segment> answers(Segment segment) {
    return exchange(segment).client.stream()
        .map(Segment::of)
        .filter(answer -> answer.toPort() == segment.port())
        .toList();
  }

  @ParameterizedTest
  @CsvSource({"TC,IPV4", "TC,IPV6", "GENERIC,IPV4", "GENERIC,IPV6"})
  void anUnknownConnectionIsResetButNotOneOfAProgram(XdpMode mode, Family of) throws IOException {
    family = of;
    try (ServerSocketChannel program =
        net.inDirector(() -> ServerSocketChannel.open().bind(new InetSocketAddress(80)))) {
      long next = answers(from(4001, 100, 0, Frame.SYN, NONE)).getFirst().sequence() + 1;
      serve(mode, FirewallNat.NONE);

      for (byte[] data : List.of(NONE, DATA)) {
        Segment stray = from(4000, 101, 7777, Frame.ACK, data);
        assertThat(answers(stray))
            .singleElement()
            .usingRecursiveComparison()
            .isEqualTo(stray.answer(7777, 0, Frame.RST));
      }
      assertThat(answers(from(4000, 101, 7777, Frame.RST | Frame.ACK, NONE))).isEmpty();

      for (byte[] data : List.of(NONE, DATA)) {
        assertThat(answers(from(4001, 101, next, Frame.ACK, data)))
            .extracting(Segment::flags)
            .doesNotContain(Frame.RST);
      }
      try (SocketChannel accepted = program.accept()) {
        assertThat(accepted.read(ByteBuffer.allocate(1000))).isEqualTo(DATA.length);
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"TC,IPV4", "GENERIC,IPV6"})
  void aConnectionThatTheFirewallSendsToAContainerGoesOn(XdpMode mode, Family of) {
    Assumptions.assumeTrue(KernelVersion.current().atLeast(5, 18), "needs Linux 5.18");
    family = of;
    net.director.exec(
        "nft",
        "table inet n { chain p { type nat hook prerouting priority -100; tcp sport 4002 dnat %s to %s; }; }"
            .formatted(of == Family.IPV6 ? "ip6" : "ip", family.server));
    Segment syn = Segment.of(exchange(from(4002, 100, 0, Frame.SYN, NONE)).server.getFirst());
    net.send(true, syn.answer(500, 101, Frame.SYN | Frame.ACK).packet());
    net.await(new Received(), 1, 0);
    serve(mode, new FirewallNat(false, true));

    Received heard = exchange(from(4002, 101, 501, Frame.ACK, DATA));

    assertThat(heard.server).hasSize(1);
    assertThat(heard.client).isEmpty();
    assertThat(answers(from(4000, 101, 7777, Frame.ACK, NONE)))
        .extracting(Segment::flags)
        .containsExactly(Frame.RST);
  }

  @Test
  void aDirectorThatOnlyRoutesTheAddressResetsNothing() {
    serve(XdpMode.TC, FirewallNat.NONE);
    net.director.ip("addr", "del", family.vip + "/32", "dev", "lo");

    Received heard = exchange(from(4000, 101, 7777, Frame.ACK, NONE));

    assertThat(heard.client).isEmpty();
    assertThat(heard.server).hasSize(1);
  }

  @ParameterizedTest
  @EnumSource
  void anIdleClientIsProbedThoughTheOutputChainDrops(Family of) {
    var probe =
        new TcpAckProbe(
            new InetSocketAddress(Rig.ip(of.vip), 80),
            new InetSocketAddress(Rig.ip(of.clients + 1), 4000));
    boolean _ =
        net.inDirector(() -> {
          TcpAckProbe.sendDespiteFirewall(List.of(probe));
          return true;
        });

    var heard = new Received();
    net.await(heard, 1, 0);
    assertThat(Segment.of(heard.client.getFirst()))
        .extracting(Segment::port, Segment::toPort, Segment::flags)
        .containsExactly(80, 4000, Frame.ACK);
  }
}
