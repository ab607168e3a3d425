package dev.sluice.diagnose.symptom;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.MacAddress;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class FailingServerProbeTest {
  private static InetAddress ip(String text) {
    return InetAddress.ofLiteral(text);
  }

  /** A server's answers to clients are distinguished from those to us. */
  @Test
  void answersThatComeThroughHereAreSeen() {
    for (String[] a :
        new String[][] {
          {"10.0.0.1", "10.0.0.11", "192.0.2.1", "8.8.8.8"},
          {"fd00::1", "fd00::11", "2001:db8::1", "2001:db8:9::9"}
        }) {
      var server = new MacAddress(9);
      var us = new MacAddress(7);
      var way =
          new ForwardingLoopProbe.FramePath(
              new LinkFaultProbe.DirectServer(ip(a[1]), ip(a[2])), 3, us, ip(a[0]), server);
      var asked = new FailingServerProbe.Target(ip(a[1]), 80, ip(a[2]), 80, true);
      var question = new DirectRoutingSynProbe.Request(asked, way, 80, 40_000);
      assertThat(answer(question, server, us, a[2], a[0], 18))
          .isEqualTo(ServerProbeResult.Direct.ANSWERS);
      assertThat(answer(question, server, us, a[2], a[0], 20))
          .isEqualTo(ServerProbeResult.Direct.REFUSES);
      assertThat(answer(question, server, us, a[2], a[3], 18))
          .isEqualTo(ServerProbeResult.Direct.THROUGH_HERE);
      assertThat(answer(question, server, new MacAddress(5), a[2], a[3], 18))
          .as("a switch showed us a frame for another machine")
          .isNull();
    }
  }

  /** A segment of the server, written with our own code for questions. */
  private static ServerProbeResult.@Nullable Direct answer(
      DirectRoutingSynProbe.Request q,
      MacAddress server,
      MacAddress station,
      String vip,
      String client,
      int flags) {
    var back =
        new ForwardingLoopProbe.FramePath(
            new LinkFaultProbe.DirectServer(ip(client), ip(client)), 3, server, ip(vip), station);
    var frame = MemorySegment.ofArray(new byte[128]);
    int length =
        DirectRoutingSynProbe.write(
            new DirectRoutingSynProbe.Request(q.target(), back, q.ourPort(), q.port()),
            1,
            flags,
            frame);
    DirectRoutingSynProbe.Segment segment =
        DirectRoutingSynProbe.read(frame, length, !vip.contains(":"));
    return DirectRoutingSynProbe.reply(Objects.requireNonNull(segment), q);
  }

  @Test
  void aServiceListensOnItsOwnAddressOnlyWhileItRuns() throws IOException {
    InetAddress own = InetAddress.getLoopbackAddress();
    try (var running = new ServerSocket(0, 1, own);
        var dead = new Socket()) {
      dead.bind(new InetSocketAddress(own, 0)); // keeps the port from others, and does not listen
      var yes = new FailingServerProbe.Target(own, 0, own, running.getLocalPort(), true);
      var no = new FailingServerProbe.Target(own, 0, own, dead.getLocalPort(), true);
      assertThat(FailingServerProbe.listening(List.of(no, yes))).containsExactly(yes);
    }
  }
}
