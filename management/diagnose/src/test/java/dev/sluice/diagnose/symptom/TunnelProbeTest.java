package dev.sluice.diagnose.symptom;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.Tunnel;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

/** The packets of the probe. SitesFromOneFileTest sends them to real servers. */
class TunnelProbeTest {
  private static byte[] payload(Tunnel.Type type, Tunnel.Checksum checksum, boolean ipv6) {
    var target =
        new TunnelProbe.Target(
            InetAddress.ofLiteral(ipv6 ? "2001:db8:2::21" : "10.2.0.21"),
            new Tunnel(type, 6080, checksum),
            new InetSocketAddress(
                InetAddress.ofLiteral(ipv6 ? "2001:db8::10" : "198.51.100.10"), 80));
    var source =
        new InetSocketAddress(InetAddress.ofLiteral(ipv6 ? "2001:db8:1::11" : "10.1.0.11"), 40_000);
    return TunnelProbe.payload(target, source, 1, DirectRoutingSynProbe.SYN);
  }

  private static String hex(Tunnel.Type type, boolean ipv6) {
    return HexFormat.of().formatHex(payload(type, Tunnel.Checksum.NONE, ipv6));
  }

  @Test
  void theInnerPacketCannotBeRoutedOn() {
    assertThat(payload(Tunnel.Type.IPIP, Tunnel.Checksum.NONE, false)[8]).isEqualTo((byte) 1);
    assertThat(payload(Tunnel.Type.IPIP, Tunnel.Checksum.NONE, true)[7]).isEqualTo((byte) 1);
  }

  @Test
  void greAndGueNameTheInnerProtocol() {
    assertThat(hex(Tunnel.Type.GRE, false)).isEqualTo("00000800" + hex(Tunnel.Type.IPIP, false));
    assertThat(hex(Tunnel.Type.GRE, true)).isEqualTo("000086dd" + hex(Tunnel.Type.IPIP, true));
    assertThat(hex(Tunnel.Type.GUE, false)).isEqualTo("00040000" + hex(Tunnel.Type.IPIP, false));
    assertThat(hex(Tunnel.Type.GUE, true)).isEqualTo("00290000" + hex(Tunnel.Type.IPIP, true));
  }

  @Test
  void theGreChecksumCoversHeaderAndPacket() {
    ByteBuffer packet = ByteBuffer.wrap(payload(Tunnel.Type.GRE, Tunnel.Checksum.CSUM, false));
    assertThat(packet.getInt(0)).isEqualTo(0x80000800);
    long sum = 0;
    while (packet.hasRemaining()) {
      sum += packet.getChar();
    }
    assertThat(sum % 0xffff).isZero();
  }
}
