package dev.sluice.linux.nftables;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.TwoNamespaces;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.linux.socket.TcpClientSocket;
import dev.sluice.linux.testing.TestNet;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The left machine holds the virtual address; the right one has it hidden, or has not. */
@Tag("netns")
class HealthCheckVipRewriterTest {
  private static final int CONNECTIONS = 40;

  @ParameterizedTest
  @CsvSource({"10.77.0.2, 10.77.0.100, 32", "fd77::2, fd77::100, 128"})
  void aConnectionArrivesAtTheOtherAddress(String host, String vip, int bits) throws Exception {
    try (TwoNamespaces machines = TwoNamespaces.make()) {
      for (String[] place : new String[][] {{machines.left, "left"}, {machines.right, "lo"}}) {
        if (vip.contains(":")) {
          String own = place[1].equals("left") ? "fd77::1/64" : "fd77::2/64";
          String device = place[1].equals("left") ? "left" : "right";
          TestNet.ip("-n", place[0], "address", "add", own, "dev", device, "nodad");
        }
        // Deprecated, as the daemon has it: else IPv6 takes it for the source once it is usable.
        TestNet.ip(
            "-n",
            place[0],
            "address",
            "add",
            vip + "/" + bits,
            "dev",
            place[1],
            "preferred_lft",
            "0");
      }
      try (ServerSocket server = machines.inRight(() -> new ServerSocket(0, 50, null))) {
        for (int i = 0; i < CONNECTIONS; i++) {
          assertThat(connected(machines, host, vip, server.getLocalPort(), 30_000)).isZero();
          try (Socket accepted = server.accept()) {
            // It saw the virtual address, and we the host's own.
            assertThat(accepted.getLocalAddress()).isEqualTo(InetAddress.ofLiteral(vip));
          }
        }
        // Without the address it is no real server, though it listens.
        TestNet.ip("-n", machines.right, "address", "delete", vip + "/" + bits, "dev", "lo");
        assertThat(connected(machines, host, vip, server.getLocalPort(), 1_500)).isNotZero();
      }
      assertThat(tables(machines)).isEmpty();
    }
  }

  /** 0, or the errno; -1: nothing came within that time. */
  private static int connected(
      TwoNamespaces machines, String host, String vip, int port, long millis) throws Exception {
    return machines.inLeft(() -> {
      try (HealthCheckVipRewriter swap = HealthCheckVipRewriter.open();
          EventLoop loop = EventLoop.open("test")) {
        Link left = device();
        swap.addDevice(left.index(), left.name());
        swap.addDevice(left.index(), left.name());
        assertThat(swap.hasDevice(left.index())).isTrue();
        int to = swap.registerVip(InetAddress.ofLiteral(vip));
        assertThat(swap.registerVip(InetAddress.ofLiteral(vip))).isEqualTo(to);
        var options = new TcpClientSocket.Options(null, 0, null, 0, to);
        TcpClientSocket socket =
            TcpClientSocket.connect(InetAddress.ofLiteral(host), port, options);
        int[] result = {-1};
        var _ =
            loop.watch(
                socket.fd(),
                EventLoop.WRITE,
                events -> {
                  result[0] = socket.connectError();
                  loop.stop();
                });
        loop.timer(loop::stop).at(loop.nowNanos() + TimeUnit.MILLISECONDS.toNanos(millis));
        loop.run();
        socket.reset();
        return result[0];
      }
    });
  }

  private static Link device() {
    try (RtnetlinkClient netlink = RtnetlinkClient.open()) {
      return netlink.link("left").orElseThrow();
    }
  }

  private static String tables(TwoNamespaces machines) throws Exception {
    Path nft = Path.of("/usr/sbin/nft");
    return Files.exists(nft)
        ? machines.inLeft(() -> {
          Process p = new ProcessBuilder(nft.toString(), "list", "tables").start();
          return new String(p.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        })
        : "";
  }
}
