package dev.sluice.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.service.ServerSource.Kind;
import dev.sluice.config.model.service.ServerSource.Origin;
import dev.sluice.linux.HeapLimit;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A file as a source: whatever happens to it, the last good servers stay. */
class ServerSourcePollerTest {
  private static final String GOOD =
      "# web\n192.0.2.22 8080 weight 3\r\n\n192.0.2.21 # first\n::1\n";

  private static final Set<InetAddress> VIP = Set.of(InetAddress.ofLiteral("192.0.2.10"));

  private final BlockingQueue<String> heard = new LinkedBlockingQueue<>();

  private String next() throws InterruptedException {
    return String.valueOf(heard.poll(1, TimeUnit.MINUTES));
  }

  private static void write(Path file, String text) throws IOException {
    Path draft = Files.writeString(file.resolveSibling("draft"), text);
    Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
  }

  private static List<String> lines(ServerSourcePoller source) {
    return source.state().servers().stream().map(DiscoveredServer::line).toList();
  }

  @Test
  void faultsChangeNothing(@TempDir Path folder) throws IOException, InterruptedException {
    Path file = folder.resolve("web");
    var origin = new Origin(Kind.FILE, file.toString(), false, null, 53, Duration.ofMillis(5));
    try (var source =
        ServerSourcePoller.start(
            origin,
            VIP,
            List.of(),
            new ServerListBudget(HeapLimit.OF_PROCESS),
            e -> heard.add(e.toString()),
            () -> heard.add("changed"))) {
      assertThat(next()).contains("it cannot be read", "it has never listed a server");
      write(file, GOOD);
      assertThat(List.of(next(), next())).last().isEqualTo("changed");
      List<String> good = List.of("192.0.2.21", "192.0.2.22 8080 weight 3");
      assertThat(lines(source)).isEqualTo(good);

      for (String bad :
          List.of(
              "",
              "2001:db8::1\n",
              "192.0.2.21\n192.0.2\n",
              "192.0.2.21\n192.0.2.2",
              "web01\n",
              "192.0.2.21 70000\n",
              "127.0.0.1\n",
              "255.255.255.255\n",
              "192.0.2.10 8080\n",
              "0.0.0.1\n",
              "0.0.0.0\n")) {
        write(file, bad);
        assertThat(next()).as(bad).startsWith("Failed").contains("its last 2 servers stay; remedy");
        assertThat(lines(source)).isEqualTo(good);
        write(file, GOOD);
        assertThat(next()).startsWith("Recovered");
      }

      write(file, "192.0.2.23\n");
      assertThat(next()).isEqualTo("changed");
      assertThat(lines(source)).containsExactly("192.0.2.23");

      write(file, "192.0.2.23\n127.0.0.1\n192.0.2.24");
      assertThat(next())
          .as("without a last line break, and nothing is removed")
          .isEqualTo("changed");
      assertThat(lines(source)).containsExactly("192.0.2.23", "192.0.2.24");
      assertThat(source.state().warning()).asString().contains("127.0.0.1 is a loopback address");
      write(file, "192.0.2.23\n192.0.2.2");
      assertThat(next()).contains("line 2, '192.0.2.2', has no line break");
    }
  }

  /** The plane would refuse the whole service. */
  @Test
  void moreServersThanAServiceCanHaveAreAFault(@TempDir Path folder)
      throws IOException, InterruptedException {
    Path file = folder.resolve("web");
    var text = new StringBuilder();
    for (int i = 0; i <= 16_384; i++) {
      text.append("10.1." + i / 256 + "." + i % 256 + "\n");
    }
    write(file, text.toString());
    var origin = new Origin(Kind.FILE, file.toString(), false, null, 53, Duration.ofMinutes(1));
    try (var _ =
        ServerSourcePoller.start(
            origin,
            VIP,
            List.of(),
            new ServerListBudget(HeapLimit.OF_PROCESS),
            e -> heard.add(e.toString()),
            () -> heard.add("changed"))) {
      assertThat(next()).contains("it lists 16385 servers");
    }
  }

  @ParameterizedTest
  @CsvSource({"0x8185, REFUSED", "0x8380, do not fit into one answer"})
  void aNameServerThatAnswersIsNotSaidToBeOutOfReach(int flags, String cause)
      throws IOException, InterruptedException {
    InetAddress here = InetAddress.getLoopbackAddress();
    try (var nameserver = new ServerSocket(0, 1, here)) {
      nameserver.setSoTimeout(60_000);
      var origin =
          new Origin(
              Kind.DNS, "w.test", false, here, nameserver.getLocalPort(), Duration.ofMinutes(1));
      try (var _ =
              ServerSourcePoller.start(
                  origin,
                  VIP,
                  List.of(),
                  new ServerListBudget(HeapLimit.OF_PROCESS),
                  e -> heard.add(e.toString()),
                  () -> {});
          Socket asked = nameserver.accept()) {
        // The question behind its length, with the flags of the answer.
        byte[] message = asked.getInputStream().readNBytes(2 + 12 + "-w.test.".length() + 4);
        asked.getOutputStream().write(ByteBuffer.wrap(message).putChar(4, (char) flags).array());
        assertThat(next()).contains(cause).doesNotContain("no name server answers", "TCP");
      }
    }
  }

  @Test
  void aPathThatCannotBeIsAWarning() throws InterruptedException {
    var origin = new Origin(Kind.FILE, "/web\0", false, null, 53, Duration.ofMinutes(1));
    try (var _ =
        ServerSourcePoller.start(
            origin,
            VIP,
            List.of(),
            new ServerListBudget(HeapLimit.OF_PROCESS),
            e -> heard.add(e.toString()),
            () -> {})) {
      assertThat(next()).startsWith("Failed").contains("remedy");
    }
  }
}
