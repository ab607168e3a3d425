package dev.sluice.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.Answer;
import dev.sluice.api.Failure;
import dev.sluice.api.RuntimeDir;
import dev.sluice.api.control.ControlServer;
import dev.sluice.linux.testing.CappedJvm;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Large requests on the control socket, alone and many at once, in a small heap. */
@Tag("rest")
class OversizedRequestTest {
  @TempDir Path folder;

  @Test
  void eachIsRefusedWithItsLimitAndTheSocketStaysUsable() throws Exception {
    assertThat(CappedJvm.run(256, Attempts.class, folder.toString()))
        .containsSubsequence(
            "at most 8388608 characters",
            "more than 1000000 names, values and brackets",
            "do not fit into the memory for sluice",
            "served");
  }

  static final class Attempts {
    private static final byte[] VALUES =
        "{},".repeat(2_700_000).getBytes(StandardCharsets.US_ASCII);

    public static void main(String[] arguments) throws IOException {
      var runtime = RuntimeDir.of(arguments[0], Map.of());
      var address = UnixDomainSocketAddress.of(Path.of(arguments[0], "control.sock"));
      try (var _ = ControlServer.open(runtime, (_, _) -> Answer.of(new Failure("served")))) {
        finish(begin(address, 2));
        finish(begin(address, 1));
        List<SocketChannel> clients = new ArrayList<>();
        for (int i = 0; i < 30; i++) {
          clients.add(begin(address, 1));
        }
        for (SocketChannel client : clients) {
          finish(client);
        }
        finish(begin(address, 0));
      }
    }

    private static SocketChannel begin(UnixDomainSocketAddress address, int copies)
        throws IOException {
      SocketChannel client = SocketChannel.open(address);
      send(client, "{\"verb\":\"status\",\"more\":[".getBytes(StandardCharsets.US_ASCII));
      IntStream.range(0, copies).forEach(_ -> send(client, VALUES));
      return client;
    }

    private static void finish(SocketChannel client) throws IOException {
      send(client, "1]}\n".getBytes(StandardCharsets.US_ASCII));
      try (var in = new BufferedReader(Channels.newReader(client, StandardCharsets.UTF_8))) {
        System.out.println(in.readLine());
      }
    }

    private static void send(SocketChannel client, byte[] bytes) {
      try {
        Channels.newOutputStream(client).write(bytes);
      } catch (IOException _) {
        // The daemon has stopped reading, and its answer says why.
      }
    }
  }
}
