package dev.sluice.daemon.forwarding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.director.testing.Eventually;
import dev.sluice.linux.NetworkNamespace;
import dev.sluice.linux.netlink.TcpSocketDiag;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A director stops being a real server while its proxy has connections. */
@Tag("netns")
class LoopbackVipManagerTest {
  private static final InetAddress VIP = InetAddress.ofLiteral("192.0.2.10");

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aBackupResetsTheConnectionsAndAMasterKeepsThem(boolean master, @TempDir Path folder)
      throws Exception {
    assumeTrue("root".equals(System.getProperty("user.name")), "needs root");
    String namespace = "slcv" + ProcessHandle.current().pid();
    ip("netns add " + namespace);
    try {
      ip("-n " + namespace + " link set lo up");
      if (master) {
        ip("-n " + namespace + " link add eth0 up type veth peer name eth1");
        ip("-n " + namespace + " address add 192.0.2.10/24 dev eth0");
      }
      NetworkNamespace.in(
          NetworkNamespace.named(namespace),
          () -> {
            removeUnderAClient(folder.resolve("vips"), master);
            return true;
          });
    } finally {
      ip("netns delete " + namespace);
    }
  }

  private static void removeUnderAClient(Path notes, boolean master) throws IOException {
    try (var sockets = TcpSocketDiag.open()) {
      assumeTrue(sockets.canReset(), "needs CONFIG_INET_DIAG_DESTROY");
    }
    var loopback = new LoopbackVipManager(notes);
    loopback.setVips(Set.of(VIP));
    Eventually.until("that the notes are written", () -> Files.exists(notes));
    try (var server = new ServerSocket(80, 50, VIP);
        var client = new Socket(VIP, 80, InetAddress.ofLiteral("127.0.0.1"), 0);
        Socket accepted = server.accept()) {
      client.setSoTimeout(3_000);
      loopback.setVips(Set.of());
      if (master) {
        accepted.getOutputStream().write(7);
        assertThat(client.getInputStream().read()).isEqualTo(7);
      } else {
        assertThatThrownBy(() -> client.getInputStream().read()).hasMessageContaining("reset");
      }
    }
    Eventually.until("that the notes are deleted", () -> !Files.exists(notes));
  }

  private static void ip(String arguments) throws Exception {
    Process process = new ProcessBuilder(("ip " + arguments).split(" ")).start();
    assertThat(process.waitFor()).as("ip " + arguments).isZero();
  }
}
