package dev.sluice.linux.netlink;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.linux.UnixAccounts;
import dev.sluice.linux.netlink.TcpSocketDiag.Connection;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Uses only sockets that the test has opened on loopback. Java's are IPv6 sockets, also for IPv4.
 */
class TcpSocketDiagTest {
  private static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.1");

  @Test
  void aListenerIsListedWithTheAddressThatItCovers() throws IOException {
    try (var server = new ServerSocket(0, 50, LOOPBACK);
        var table = TcpSocketDiag.open()) {
      assertThat(table.listeners(server.getLocalPort()))
          .filteredOn(listener -> listener.covers(LOOPBACK))
          .singleElement()
          .satisfies(listener -> {
            assertThat(listener.covers(InetAddress.ofLiteral("127.0.0.2"))).isFalse();
            assertThat(listener.waiting()).isZero();
            assertThat(listener.inode()).isPositive();
          });
    }
  }

  @Test
  void anIpv6WildcardCoversIpv4OnlyIfItIsDualStack() {
    InetAddress any = InetAddress.ofLiteral("::");
    assertThat(new TcpSocketDiag.Listener(any, true, 1, 0).covers(LOOPBACK)).isTrue();
    assertThat(new TcpSocketDiag.Listener(any, false, 1, 0).covers(LOOPBACK)).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"127.0.0.1", "::1"})
  void aResetReachesTheClientAndSparesTheListener(String literal) throws IOException {
    InetAddress address = InetAddress.ofLiteral(literal);
    try (var table = TcpSocketDiag.open();
        var server = new ServerSocket(0, 50, address);
        var client = new Socket(address, server.getLocalPort());
        Socket _ = server.accept()) {
      assumeTrue(
          UnixAccounts.effectiveUid() == 0 && table.canReset(),
          "needs root and CONFIG_INET_DIAG_DESTROY");
      var local = new InetSocketAddress(address, server.getLocalPort());
      List<Connection> open = table.connections(local::equals);
      assertThat(open).extracting(Connection::localAddress).containsExactly(address);

      assertThat(table.reset(open.getFirst())).isTrue();
      client.setSoTimeout(20_000);
      assertThatThrownBy(() -> client.getInputStream().read()).hasMessageContaining("reset");
      assertThat(table.reset(open.getFirst())).isFalse();
      assertThat(table.listeners(server.getLocalPort())).isNotEmpty();
    }
  }
}
