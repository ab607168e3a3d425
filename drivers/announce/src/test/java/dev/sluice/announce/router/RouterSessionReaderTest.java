package dev.sluice.announce.router;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.announce.router.RoutingDaemonSnapshot.Protocol;
import dev.sluice.announce.router.RoutingDaemonSnapshot.Session;
import dev.sluice.config.model.address.Announce.RoutingDaemon;
import java.io.IOException;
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
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Answers that the scenarios with real routing daemons do not bring about. */
class RouterSessionReaderTest {
  /** Asks a BIRD that says the first text at once, and each other one after a command. */
  private static List<Session> ask(Path folder, Duration patience, String... texts)
      throws IOException {
    Path path = folder.resolve("ctl");
    try (var server = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      server.bind(UnixDomainSocketAddress.of(path));
      var _ = Thread.startVirtualThread(() -> play(server, texts));
      return RouterSessionReader.query(RoutingDaemon.BIRD, path, patience, Set.of());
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
             203.0.113.0/24    unicast [r1 10:00:00.000] * (100)
             2001:db8::/32     unicast [static2 10:00:00.000] * (200)
            0000\s
            """);
    assertThat(sessions)
        .containsExactly(
            new Session(Protocol.BGP, "off", "down", Set.of()),
            new Session(Protocol.BGP, "r1", "Active, Socket: No route to host", Set.of()),
            new Session(
                Protocol.BGP,
                "r2",
                "Established",
                prefixes("198.51.100.10/32", "198.51.100.0/24", "2001:db8::/32")));
  }

  private static Set<RoutePrefix> prefixes(String... texts) {
    return Stream.of(texts)
        .map(t -> RoutePrefix.parse(t).orElseThrow())
        .collect(Collectors.toSet());
  }

  @Test
  void ofOspfOnlyOurOwnRoutesCount(@TempDir Path folder) throws IOException {
    List<Session> sessions =
        ask(
            folder,
            Duration.ofMinutes(1),
            "0001 BIRD 2.0.12 ready.\n",
            "1002-o4  OSPF  master4  up  10:00:00.000  Running\n0000 \n",
            """
            1016-
             \trouter 192.0.2.1
             \t\tdistance 10
             \t\texternal 198.51.100.1/32 metric2 20
            \s
             \trouter 192.0.2.11
             \t\tdistance 0
             \t\tstubnet 192.0.2.0/24 metric 10
             \t\tstubnet 198.51.100.2/32 metric 0
             \t\texternal 198.51.100.3/32 metric2 20
            0000\s
            """);
    assertThat(sessions)
        .containsExactly(
            new Session(
                Protocol.OSPF, "o4", "Running", prefixes("198.51.100.2/32", "198.51.100.3/32")));
  }

  @Test
  void ofFrrsNetworksOnlyItsOwnAreAggregates() {
    String listing =
        """
           Network          Next Hop            Metric LocPrf Weight Path
        *> 192.0.2.0/24     0.0.0.0                                0 65001 i
        *> 198.51.100.0/24  ::                       0         32768 ?
        *> 2001:db8:100:100::/64
                            ::                       0         32768 i
        *> 203.0.113.1/32   0.0.0.0                  0           100 i
        """;
    assertThat(FrrSessionReader.advertised(listing))
        .isEqualTo(prefixes("198.51.100.0/24", "2001:db8:100:100::/64", "203.0.113.1/32"));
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
