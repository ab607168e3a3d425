package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.scenarios.ConfigBlocks;
import dev.sluice.scenarios.DirectorPair;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The nodes of a file written for keepalived are both directors and NAT servers. */
@Tag("netns")
@Tag("xdp")
@ExtendWith(LabExtension.class)
@Tag("long")
class NatAmongDirectorsTest {
  private static final String VIP = DirectorPair.VIP;

  private static String configuration(int priority, String method) {
    return """
    vrrp_instance web {
      interface eth0
      virtual_router_id 51
      priority %d
      advert_int 1
      virtual_ipaddress {
        %s/24
      }
    }
    """
            .formatted(priority, VIP)
        + ConfigBlocks.service(
            VIP,
            method,
            "delay_loop 1\nTCP_CHECK {\nconnect_timeout 1\n}",
            DirectorPair.A,
            DirectorPair.B,
            DirectorPair.FIRST_SERVER);
  }

  @Test
  void theAdviceStillServesEverybodyAfterAFailover(Lab lab) {
    var pair = new DirectorPair(lab, Requirements.sluice());
    LabHost third = pair.lan.join(lab.host("third"), DirectorPair.FIRST_SERVER + "/24");
    for (LabHost node : List.of(pair.a.host(), pair.b.host(), third)) {
      node.sysctl("net.ipv4.ip_forward", "1");
      LabWebServer.start(node, 80, 0);
    }
    pair.configure(priority -> configuration(priority, "NAT"));
    pair.both().forEach(LabDirector::start);
    pair.awaitOnlyMaster();
    var failing =
        HttpTrafficProbe.start(pair.client, new HttpTrafficProbe.Plan(VIP, 80, "/", 20, 1_000, 0));
    pair.a.awaitOutput("status", "clients_unanswered", "write 'lb_kind FNAT'");
    failing.kill();

    pair.configure(priority -> configuration(priority, "FNAT"));
    pair.both().forEach(director -> director.runCommand("reload").orThrow());
    pair.a.host().ip("link", "set", "eth0", "down");
    pair.b.awaitMaster("web", VIP);
    pair.b.awaitReal(DirectorPair.A, "down");
    HttpTrafficProbe.Summary served = HttpTrafficProbe.runSequentially(pair.client, VIP, 80, 12);
    assertThat(served.failures()).isEmpty();
    assertThat(served.perServer()).containsOnlyKeys("b", "third");
  }
}
