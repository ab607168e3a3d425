package dev.sluice.diagnose.symptom;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.diagnose.symptom.ForwardingLoopProbe.FramePath;
import dev.sluice.linux.MacAddress;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.function.ToIntFunction;
import org.junit.jupiter.api.Test;

/** The bytes of whole frames. A server silently drops a frame with a wrong length or checksum. */
class ProbeFramesTest {
  private static final String MACS = "000000000009" + "000000000007";
  private static final FramePath IPV4 = path("10.0.0.1", "192.0.2.1");
  private static final FramePath IPV6 = path("fd00::1", "2001:db8::1");
  private static final long TOKEN = 0x8123456789abcdefL;

  private static FramePath path(String from, String vip) {
    InetAddress to = InetAddress.ofLiteral(vip);
    return new FramePath(
        new LinkFaultProbe.DirectServer(to, to),
        1,
        new MacAddress(7),
        InetAddress.ofLiteral(from),
        new MacAddress(9));
  }

  private static String written(ToIntFunction<MemorySegment> writer) {
    byte[] frame = new byte[128];
    Arrays.fill(frame, (byte) 0xee); // The buffer may still hold a received frame.
    return HexFormat.of().formatHex(frame, 0, writer.applyAsInt(MemorySegment.ofArray(frame)));
  }

  private static String syn(FramePath path) {
    InetAddress vip = path.about().vip();
    var target = new FailingServerProbe.Target(vip, 80, vip, 80, true, null);
    var request = new DirectRoutingSynProbe.Request(target, path, 80, 40_000);
    return written(out -> DirectRoutingSynProbe.write(request, 1, DirectRoutingSynProbe.SYN, out));
  }

  @Test
  void aSynHasItsChecksums() {
    assertThat(syn(IPV4))
        .isEqualTo(
            MACS
                + "0800450000280000400040066ece"
                + "0a000001c0000201"
                + "9c400050000000010000000050024000074f0000");
    assertThat(syn(IPV6))
        .isEqualTo(
            MACS
                + "86dd6000000000140640"
                + "fd00000000000000000000000000000120010db8000000000000000000000001"
                + "9c400050000000010000000050024000a8950000");
  }

  @Test
  void anEchoReplyHasAPseudoHeaderOnlyInIpv6() {
    assertThat(written(out -> ForwardingLoopProbe.write(IPV4, TOKEN, out)))
        .isEqualTo(
            MACS
                + "080045000024000040000201acd7"
                + "0a000001c0000201"
                + "0000d9e100000000efcdab8967452381");
    assertThat(written(out -> ForwardingLoopProbe.write(IPV6, TOKEN, out)))
        .isEqualTo(
            MACS
                + "86dd6000000000103a02"
                + "fd00000000000000000000000000000120010db8000000000000000000000001"
                + "81002ddb00000000efcdab8967452381");
  }

  @Test
  void aUnicastSolicitationHasTheFullHopLimit() {
    String frame =
        written(out ->
            AddressProbeCodec.writeUnicastSolicitation(
                IPV6.source(), IPV6.from(), IPV6.to(), IPV6.about().vip(), out));
    assertThat(frame)
        .isEqualTo(
            MACS
                + "86dd6000000000203aff"
                + "fd00000000000000000000000000000120010db8000000000000000000000001"
                + "87001f270000000020010db80000000000000000000000010101000000000007");
  }
}
