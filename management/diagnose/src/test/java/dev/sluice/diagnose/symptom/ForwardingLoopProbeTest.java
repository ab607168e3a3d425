package dev.sluice.diagnose.symptom;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.MacAddress;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.net.InetAddress;
import org.junit.jupiter.api.Test;

class ForwardingLoopProbeTest {
  private static final long TOKEN = 0x8123456789abcdefL;

  private static void check(String from, String vip, int hops) {
    var about =
        new LinkFaultProbe.DirectServer(InetAddress.ofLiteral(from), InetAddress.ofLiteral(vip));
    var question =
        new ForwardingLoopProbe.FramePath(
            about, 7, new MacAddress(7), InetAddress.ofLiteral(from), new MacAddress(9));
    var frame = MemorySegment.ofArray(new byte[128]);
    int length = ForwardingLoopProbe.write(question, TOKEN, frame);
    boolean ipv4 = !from.contains(":");

    assertThat(ForwardingLoopProbe.token(frame, length, ipv4))
        .as("a switch sends it back")
        .isZero();
    frame.set(ValueLayout.JAVA_BYTE, hops, (byte) 1);
    assertThat(ForwardingLoopProbe.token(frame, length, ipv4)).as("a router does").isEqualTo(TOKEN);
    assertThat(ForwardingLoopProbe.token(frame, length - 1, ipv4)).isZero();
  }

  @Test
  void onlyWhatARouterHasSentOnCounts() {
    check("10.0.0.1", "192.0.2.1", 22);
    check("fd00::1", "2001:db8::1", 21);
  }
}
