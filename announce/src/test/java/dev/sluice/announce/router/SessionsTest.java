package dev.sluice.announce.router;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.announce.router.RouterView.Session;
import dev.sluice.config.model.Announce.RoutingDaemon;
import java.io.IOException;
import java.net.InetAddress;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Answers that the scenarios with real routing daemons do not bring about. */
class SessionsTest {
  /** Asks a BIRD that says the first text at once, and each other one after a command. */
  private static List<Session> ask(Path folder, Duration patience, String... texts)
      throws IOException {
    Path path = folder.resolve("ctl");
    try (var server = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      server.bind(UnixDomainSocketAddress.of(path));
      var _ = Thread.startVirtualThread(() -> play(server, texts));
      return Sessions.ask(RoutingDaemon.BIRD, path, patience);
    }
  }

  private static void play(ServerSocketChannel server, String[] texts) {
    try (var client = server.accept()) {
      for (String text : texts) {
        client.write(StandardCharsets.UTF_8.encode(text));
        client.read(ByteBuffer.allocate(1024));
      }
    } catch (IOException _) {
      // The client has had enough.
    }
  }

  @Test
  void sessionsInAnyStateAndWithAnyClock(@TempDir Path folder) throws IOException {
    List<Session> sessions =
        ask(
            folder,
            Duration.ofMinutes(1),
            "0001 BIRD 2.0.12 ready.\n",
            """
            2002-Name  Proto  Table  State  Since  Info
            1002-off   BGP    ---    down   10:00:00.000
             sluice    Direct ---    up     10:00:00.000
             r1        BGP    ---    start  2026-01-01 10:00:00  Active     Socket: No route to host
             r2        BGP    ---    up     2026-01-01 10:00:00  Established\s\s
            0000\s
            """,
            """
            1007-Table master4:
             198.51.100.10/32  unicast [sluice 10:00:00.000] * (240)
             198.51.100.0/24   unicast [static1 10:00:00.000] * (200)
             2001:db8::/32     unicast [static2 10:00:00.000] * (200)
            0000\s
            """);
    assertThat(sessions)
        .containsExactly(
            new Session("off", "down", Set.of()),
            new Session("r1", "Active, Socket: No route to host", Set.of()),
            new Session("r2", "Established", Set.of(InetAddress.ofLiteral("198.51.100.10"))));
  }

  @Test
  void anotherProgram(@TempDir Path folder) {
    assertThatThrownBy(() -> ask(folder, Duration.ofMinutes(1), "220 hello\n"))
        .hasMessage("what listens there is not BIRD");
  }

  @Test
  void anAnswerWithoutAnEnd(@TempDir Path folder) {
    assertThatThrownBy(() -> ask(folder, Duration.ofMillis(100), "0001 BIRD ready.\n", "1002-r1\n"))
        .isInstanceOf(SocketTimeoutException.class);
  }
}
