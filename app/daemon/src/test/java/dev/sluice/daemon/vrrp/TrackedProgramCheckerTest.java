package dev.sluice.daemon.vrrp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.track.TrackProgram;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TrackedProgramCheckerTest {
  private static final InetAddress HERE = InetAddress.getLoopbackAddress();
  private static final Duration HOUR = Duration.ofHours(1);

  private final BlockingQueue<String> reports = new LinkedBlockingQueue<>();

  /** Each check has a retry, which does not come within the test. */
  private static List<TrackProgram> nginx(int... ports) {
    var pace = new Checker.Pace(HOUR, 1, HOUR, Duration.ZERO, false);
    return List.of(
        new TrackProgram(
            "nginx",
            IntStream.of(ports)
                .mapToObj(port -> new Checker.Connection(HERE, port, null, 0, null, 0, HOUR))
                .<Checker>map(to -> new Checker.Tcp(to, pace))
                .toList()));
  }

  private String next() throws InterruptedException {
    return reports.poll(1, TimeUnit.MINUTES);
  }

  @Test
  void aNewProgramIsDownAtItsFirstFailureAndStaysSoUntilAllChecksPass()
      throws IOException, InterruptedException {
    try (var open = new ServerSocket(0, 50, HERE);
        var closed = new Socket();
        var programs =
            new TrackedProgramChecker((_, up, evidence) -> reports.add(up + " " + evidence))) {
      closed.bind(new InetSocketAddress(HERE, 0));
      String down = "false port " + closed.getLocalPort() + ": connection refused";
      programs.apply(nginx(open.getLocalPort(), closed.getLocalPort()));
      assertThat(next()).isEqualTo(down);

      programs.apply(nginx(open.getLocalPort()));
      assertThat(next()).isEqualTo(down);
      assertThat(next()).isEqualTo("true port " + open.getLocalPort() + ": connected");
    }
  }
}
