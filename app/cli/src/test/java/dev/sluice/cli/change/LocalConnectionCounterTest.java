package dev.sluice.cli.change;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.maintenance.ServerWaitAnswer;
import dev.sluice.cli.change.LocalConnectionCounter.Endpoint;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** When {@code drain machine} may say that no connection is left. */
class LocalConnectionCounterTest {
  private static final Endpoint WEB = new Endpoint("192.0.2.10", 80);
  private static final ServerWaitAnswer ONLY_IDLE =
      new ServerWaitAnswer(true, false, 0, 1, List.of(), List.of());
  private static final ServerWaitAnswer THREE_LEFT =
      new ServerWaitAnswer(false, false, 3, 0, List.of("3 connections are left"), List.of());

  private final List<Endpoint> sockets = new ArrayList<>(List.of(new Endpoint("192.0.2.11", 22)));
  private final LocalConnectionCounter local =
      new LocalConnectionCounter(Set.of(WEB), true, () -> sockets);

  @Test
  void anIdleConnectionIsWaitedFor() {
    sockets.add(WEB);
    assertThat(local.correct(ONLY_IDLE).waitingFor()).containsExactly("1 connection is left");
    assertThat(local.correct(ONLY_IDLE).done()).isFalse();
    sockets.remove(WEB);
    assertThat(local.correct(ONLY_IDLE).done()).isTrue();
  }

  @Test
  void entriesOfEndedConnectionsAreNotWaitedFor() {
    sockets.add(WEB);
    assertThat(local.correct(THREE_LEFT).done()).isFalse();
    sockets.remove(WEB);
    assertThat(local.correct(THREE_LEFT).done()).as("a handshake may be under way").isFalse();
    var unconfirmed =
        new ServerWaitAnswer(false, false, 0, 0, List.of("lb2 has not drained it"), List.of());
    assertThat(local.correct(unconfirmed).done()).isFalse();
    assertThat(local.correct(THREE_LEFT).done()).isTrue();
  }

  @Test
  void theDirectorsCountDecidesForAContainer() {
    assertThat(local.correct(THREE_LEFT)).isEqualTo(THREE_LEFT);
    assertThat(local.correct(THREE_LEFT)).isEqualTo(THREE_LEFT);
    assertThat(local.correct(ONLY_IDLE).idle()).isOne();
  }

  @Test
  void aTestConnectionShowsTheSocketsOfAServerWithoutClients() throws IOException {
    var loopback = InetAddress.ofLiteral("127.0.0.1");
    // A closed listener can live on for a moment in a process that another test is starting.
    try (var server = new ServerSocket(0, 1, loopback);
        var notListening = new Socket()) {
      notListening.bind(new InetSocketAddress(loopback, 0));
      assertThat(showsTestConnection(server.getLocalPort())).isTrue();
      assertThat(showsTestConnection(notListening.getLocalPort())).isFalse();
    }
  }

  private static boolean showsTestConnection(int port) {
    return LocalConnectionCounter.showsTestConnection(new Endpoint("127.0.0.1", port));
  }
}
