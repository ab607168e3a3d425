package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.Errno;
import dev.sluice.linux.NetworkNamespace;
import dev.sluice.linux.socket.TcpClientSocket;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code realserver --drop-refusals}, as a client that is routed to the server sees it. */
@Tag("netns")
@Tag("rest")
@ExtendWith(LabExtension.class)
class DroppedRefusalsTest {
  @ParameterizedTest
  @CsvSource({"192.0.2.10, 10.93.0., 24", "2001:db8::10, 2001:db8:93::, 64"})
  void onlyTheNamedPortsAreSilent(String vip, String network, int length, Lab lab)
      throws Exception {
    Requirements.tool("nft", "nftables");
    VirtualSwitch lan = lab.segment("lan");
    LabHost client = lan.join(lab.host("client"), "10.94.0.1/24");
    LabHost server = lan.join(lab.host("server"), "10.94.0.2/24");
    client.ip("addr", "add", network + "1/" + length, "dev", "eth0", "nodad");
    server.ip("addr", "add", network + "2/" + length, "dev", "eth0", "nodad");
    client.ip("route", "add", vip, "via", network + "2");

    assertThat(realserver(server, "add", vip, "--drop-refusals", "80,443"))
        .contains("port 80, 443: dropped");
    assertThat(realserver(server, "add", vip, "--drop-refusals", "443,80"))
        .contains("port 80, 443: already dropped");
    assertThat(realserver(server, "add", vip)).contains("port 80, 443: still dropped");
    assertRefused(client, vip, 81);
    assertRefused(client, network + "2", 80);
    assertRefused(server, vip, 80);
    assertThat(failure(client, vip, 80, 500)).startsWith("timeout");
    assertThat(errorOfCheck(client, vip)).as("through_vip").isEqualTo(Errno.ECONNREFUSED);
    assertThat(server.exec("nft", "list", "ruleset"))
        .containsOnlyOnce(" drop\n")
        .containsPattern("counter packets [1-9]");

    assertThat(realserver(server, "add", vip, "--drop-refusals", "none")).contains("sent again");
    assertRefused(client, vip, 80);
    assertThat(realserver(server, "add", vip, "--drop-refusals", "80")).contains("80: dropped");
    assertThat(realserver(server, "remove", vip)).contains("port 80: sent again");
    assertThat(server.exec("nft", "list", "ruleset")).isEmpty();
  }

  /** The lab has no systemd, so a stand-in for systemctl starts the units. */
  @Test
  void theScriptForServersWithoutSluiceHidesTheVipAndDropsRefusals(Lab lab) throws IOException {
    Requirements.tool("nft", "nftables");
    String vip = "192.0.2.10";
    VirtualSwitch lan = lab.segment("lan");
    LabHost client = lan.join(lab.host("client"), "192.0.2.9/24");
    LabHost server = lan.join(lab.host("server"), "192.0.2.21/24");
    LabWebServer.start(server, 8080, 0);
    String script =
        """
        cat >/etc/systemd/system/systemctl <<'END'
        #!/bin/sh
        case $* in "enable --now "* | "restart "*)
          for unit; do :; done
          sed -n 's/^ExecStart=//p' /etc/systemd/system/$unit | sh -e
        esac
        END
        chmod +x /etc/systemd/system/systemctl
        PATH=/etc/systemd/system:$PATH
        """
            + realserver(server, "script", vip, "--drop-refusals", "80");
    Path units = lab.folder("units");
    Path file = units.resolve("script");
    Files.writeString(file, script.replace("/etc/systemd/system", units.toString()));
    server.exec("sh", "-e", file.toString());

    assertThat(failure(client, vip, 8080, 30_000)).as("by ARP").contains("No route to host");
    client.ip("route", "add", vip, "via", "192.0.2.21");
    assertThat(HttpTrafficProbe.runSequentially(client, vip, 8080, 3).failures()).isEmpty();
    assertRefused(client, vip, 81);
    assertThat(failure(client, vip, 80, 500)).startsWith("timeout");
  }

  /** Connects with a priority, as a check with {@code through_vip} does. */
  private static int errorOfCheck(LabHost from, String vip) throws Exception {
    var options = new TcpClientSocket.Options(null, 0, null, 0, 1);
    try (TcpClientSocket socket =
        NetworkNamespace.in(
            from.namespaceFile(),
            () -> TcpClientSocket.connect(InetAddress.ofLiteral(vip), 80, options))) {
      int[] error = new int[1];
      from.lab().await("a refusal", () -> (error[0] = socket.connectError()) != 0);
      return error[0];
    }
  }

  private static void assertRefused(LabHost from, String address, int port) {
    assertThat(failure(from, address, port, 30_000)).contains("refused");
  }

  private static String failure(LabHost from, String address, int port, int timeoutMillis) {
    HttpTrafficProbe probe =
        HttpTrafficProbe.start(
            from, new HttpTrafficProbe.Plan(address, port, "/", 0, timeoutMillis, 1));
    probe.awaitDone(Lab.AWAIT_TIMEOUT);
    return probe.samples(Long.MIN_VALUE).getFirst().detail();
  }

  private static String realserver(LabHost server, String... words) {
    List<String> command =
        new ArrayList<>(List.of(Requirements.launcher().toString(), "realserver"));
    command.addAll(List.of(words));
    command.addAll(List.of("--runtime-dir", server.lab().folder("run").toString()));
    return server.lab().commandRunner().run(server, command, Duration.ofMinutes(2)).orThrow();
  }
}
