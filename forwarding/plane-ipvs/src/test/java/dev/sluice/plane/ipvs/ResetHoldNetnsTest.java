package dev.sluice.plane.ipvs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lab.ExternalCommand;
import dev.sluice.lab.Lab;
import dev.sluice.lab.LabHost;
import dev.sluice.lab.VirtualSwitch;
import dev.sluice.linux.NetworkNamespace;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The filter needs no IPVS: a closed port answers with the same reset as a missing entry. */
@Tag("netns")
class ResetHoldNetnsTest {
  private static final String SERVICES =
      """
      -A -t 192.0.2.1:80 -s rr
      -a -t 192.0.2.1:80 -r 198.51.100.2:8080 -m -w 1
      -A -t [2001:db8::1]:80 -s rr
      -A -t 192.0.2.3:0 -s rr -p 60
      -A -f 7 -s rr
      """;

  @Test
  void onlyTheServicesResetsAreHeldBackAndOnlyForAWhile() throws Exception {
    Assumptions.assumeTrue(
        "root".equals(System.getProperty("user.name")), "needs root: ./dev test");
    Assumptions.assumeTrue(ExternalCommand.find("nft").isPresent(), "needs nft");
    try (Lab lab = Lab.open();
        var hold = new ResetHold()) {
      VirtualSwitch lan = lab.segment("lan");
      VirtualSwitch back = lab.segment("back");
      LabHost director = lan.join(lab.host("director"), "192.0.2.1/24");
      director.address("eth0", "192.0.2.3/24").address("eth0", "2001:db8::1/64");
      back.join(director, "eth1", "198.51.100.1/24").sysctl("net.ipv4.ip_forward", "1");
      LabHost client = lan.join(lab.host("client"), "192.0.2.2/24");
      client.address("eth0", "2001:db8::2/64").ip("route", "add", "default", "via", "192.0.2.1");
      LabHost server = back.join(lab.host("server"), "198.51.100.2/24");
      server.ip("route", "add", "default", "via", "198.51.100.1");

      hold.setServices(Tables.of(SERVICES));
      NetworkNamespace.in(
          director.namespaceFile(),
          () -> {
            hold.configure(Duration.ofMinutes(1));
            return hold;
          });
      hold.set(true);
      lab.await("the filter", () -> director.exec("nft", "list", "tables").contains("sluice"));
      lab.await("another port's reset", () -> isReset(client, 0, "192.0.2.1", 81));
      lab.await("another port's reset", () -> isReset(client, 0, "2001:db8::1", 81));
      lab.await("a reset to another port", () -> isReset(server, 0, "192.0.2.2", 9));
      assertThat(isReset(client, 0, "192.0.2.1", 80)).isFalse();
      assertThat(isReset(client, 0, "2001:db8::1", 80)).isFalse();
      assertThat(isReset(client, 0, "192.0.2.3", 81)).isFalse();
      assertThat(isReset(server, 8080, "192.0.2.2", 9)).as("a reset to a NAT server").isFalse();

      hold.set(false);
      lab.await("the end of the hold", () -> isReset(client, 0, "192.0.2.1", 80));

      hold.configure(Duration.ofSeconds(1));
      hold.set(true);
      lab.await("the filter", () -> director.exec("nft", "list", "tables").contains("sluice"));
      lab.await("the filter to expire", () -> isReset(client, 0, "192.0.2.1", 80));
      assertThat(hold.fault()).isNull();
    }
  }

  private static boolean isReset(LabHost from, int sourcePort, String address, int port) {
    try {
      return NetworkNamespace.in(
          from.namespaceFile(),
          () -> {
            try (var socket = new Socket()) {
              socket.bind(new InetSocketAddress(sourcePort));
              socket.connect(new InetSocketAddress(address, port), 200);
              return false;
            } catch (ConnectException _) {
              return true;
            } catch (SocketTimeoutException _) {
              return false;
            }
          });
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }
}
