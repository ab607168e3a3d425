package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * The shop whose cart must not be lost between http and https: one firewall mark joins ports 80 and
 * 443 of a virtual address, and another address, by NAT; a client has one server for all of them.
 */
@Tag("netns")
@Tag("xdp")
@Tag("nginx")
@ExtendWith(LabExtension.class)
@Tag("rest")
class FirewallMarkTest {
  private static final String VIP = "10.93.1.100";
  private static final String OTHER = "203.0.113.5";
  private static final List<String> CLIENTS = List.of("10.93.1.11", "10.93.1.12", "10.93.1.13");

  @Test
  void aClientHasOneServerForBothPorts(Lab lab) {
    Requirements.nginx();
    Requirements.tool("curl", "curl");
    var net = new NatNetwork(lab, "10.93.1", "10.93.2");
    LabHost client = net.client;
    net.director.address("eth0", VIP + "/32");
    CLIENTS.forEach(address -> client.address("eth0", address + "/24"));
    client.ip("route", "add", "203.0.113.0/24", "via", "10.93.1.1");
    for (int i = 1; i <= 2; i++) {
      web(net.web(i));
    }
    LabDirector sluice =
        LabDirector.of(net.director, Requirements.sluice(), configuration()).start();
    for (String real : List.of("10.93.2.11", "10.93.2.12")) {
      sluice.awaitReal(real, "up");
    }

    Set<String> servers = new HashSet<>();
    for (String from : CLIENTS) {
      String server = ask(client, from, "http://" + VIP + "/").split(" ", -1)[0];
      for (String url : List.of(VIP + ":80", VIP + ":443", OTHER + ":80", OTHER + ":443")) {
        String port = url.substring(url.indexOf(':') + 1);
        assertThat(ask(client, from, "http://" + url + "/"))
            .as("%s from %s%n%s", url, from, lab.logs(20))
            .isEqualTo(server + " " + port + " " + from);
      }
      servers.add(server);
    }
    assertThat(servers).containsExactlyInAnyOrder("web01", "web02");

    // The mark 8 is the firewall's, which the plane never sees; the servers are alive all the same.
    assertThat(sluice.runCommand("get", "services").out()).contains("NEVER_REACHED");
    assertThat(sluice.runCommand("metrics").out().lines())
        .contains(
            "sluice_service_up{service=\"fwmark 7:0/tcp\"} 1",
            "sluice_service_up{service=\"fwmark 8:0/tcp\"} 1");
    for (String address : List.of(VIP, VIP + ":443", OTHER)) {
      assertThat(sluice.runCommand("why", "service", address).out())
          .startsWith("fwmark 7:0/tcp is up");
    }
    assertThat(sluice.runCommand("why", "service", VIP + ":81").err()).contains("has no service");
  }

  /** Answers with its name, the port it was asked at, and the client's address. */
  private static void web(LabHost host) {
    LabNginx.start(
        host,
        "0.0.0.0",
        443,
        """
        server {
          listen 80;
          listen 443;
          location / { return 200 "%s $server_port $remote_addr"; }
        }
        """
            .formatted(host.name()));
  }

  private static String ask(LabHost client, String from, String url) {
    return client.run("curl", "-sS", "-m", "10", "--interface", from, url).out();
  }

  private static String configuration() {
    return """
    virtual_server fwmark 7 {
      match destination %s protocol tcp port 80
      match destination %s protocol tcp port 443
      match destination 203.0.113.0/24
      lb_algo rr
      lb_kind NAT
      persistence_timeout 300
      delay_loop 1
      real_server 10.93.2.11 {
        TCP_CHECK {
          connect_port 80
        }
      }
      real_server 10.93.2.12 {
        TCP_CHECK {
          connect_port 80
        }
      }
    }
    virtual_server fwmark 8 {
      lb_algo rr
      lb_kind NAT
      delay_loop 1
      real_server 10.93.2.11 {
        TCP_CHECK {
          connect_port 80
        }
      }
    }
    """
        .formatted(VIP, VIP);
  }
}
