package dev.sluice.diagnose.symptom;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.diagnose.symptom.AddressProbeCodec.Claim;
import dev.sluice.linux.MacAddress;
import dev.sluice.linux.socket.ProbePackets;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.HexFormat;
import java.util.function.ToIntFunction;
import org.junit.jupiter.api.Test;

class AddressProbeCodecTest {
  private static final MacAddress MAC = MacAddress.parse("02:00:00:00:00:07");

  private static String written(ToIntFunction<MemorySegment> writer) {
    var frame = MemorySegment.ofArray(new byte[AddressProbeCodec.MAX_FRAME_BYTES]);
    int length = writer.applyAsInt(frame);
    return HexFormat.of().formatHex(frame.asSlice(0, length).toArray(ValueLayout.JAVA_BYTE));
  }

  private static MemorySegment bytes(String hex) {
    return MemorySegment.ofArray(HexFormat.of().parseHex(hex.replace(" ", "")));
  }

  @Test
  void anArpProbeNamesNoSender() {
    assertThat(
            written(out ->
                ProbePackets.arpProbe(
                    MAC, MacAddress.BROADCAST, Inet4Address.ofLiteral("192.0.2.1"), out)))
        .isEqualTo(
            "ffffffffffff"
                + "020000000007"
                + "0806"
                + "0001080006040001"
                + "020000000007"
                + "00000000"
                + "000000000000"
                + "c0000201");
  }

  @Test
  void aSolicitationSaysWhereToAnswer() {
    InetAddress target = InetAddress.ofLiteral("2001:db8::12:3456");
    assertThat(written(out -> AddressProbeCodec.writeSolicitation(MAC, target, out)))
        .isEqualTo("8700000000000000" + "20010db8000000000000000000123456" + "0101020000000007");
    assertThat(AddressProbeCodec.solicitedNodes(target))
        .isEqualTo(InetAddress.ofLiteral("ff02::1:ff12:3456"));
  }

  @Test
  void whoAnswersClaimsTheAddress() {
    String answer =
        "020000000007 020000000009 0806 0001 0800 06 04 0002 020000000009 c0000201 020000000007 00000000";
    assertThat(AddressProbeCodec.fromArp(bytes(answer), 42))
        .isEqualTo(
            new Claim(InetAddress.ofLiteral("192.0.2.1"), MacAddress.parse("02:00:00:00:00:09")));
    // The probe of another machine claims nothing, nor does half a frame.
    assertThat(AddressProbeCodec.fromArp(bytes(answer.replace("c0000201", "00000000")), 42))
        .isNull();
    assertThat(AddressProbeCodec.fromArp(bytes(answer), 41)).isNull();
    String advertisement = "8800 0000 20000000 20010db8000000000000000000000001 0201 020000000009";
    assertThat(AddressProbeCodec.fromIcmp(bytes(advertisement), 32))
        .isEqualTo(
            new Claim(InetAddress.ofLiteral("2001:db8::1"), MacAddress.parse("02:00:00:00:00:09")));
    assertThat(AddressProbeCodec.fromIcmp(bytes(advertisement.replace("8800", "8700")), 32))
        .isNull();
  }
}
