package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.scenarios.ConfigBlocks;
import dev.sluice.scenarios.DenyingFirewall;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The established connections that survive when the master loses its power and another director
 * takes over, by scheduler. See docs/how-to/connection-sync.md#without-synchronization.
 */
@Tag("netns")
@Tag("xdp")
@ExtendWith(LabExtension.class)
@Tag("rest")
class FailoverTest {
  private static final String VIP = "10.94.1.100";
  private static final int FIRST_PORT = 8000;
  private static final int CONNECTIONS = 60;

  /** The schedulers whose choice is a function of the client, the address and the servers. */
  private static final List<String> FUNCTIONS = List.of("sh", "mh", "maglev", "dh", "fo");

  private static final List<String> ALL =
      List.of(
          "sh", "mh", "maglev", "dh", "fo", "rr", "wrr", "lc", "wlc", "sed", "nq", "ovf", "lblc",
          "lblcr", "twos");

  /** The others are there, too: a plane that came into force late would lose some of all. */
  @Test
  void whereTheChoiceIsAFunctionAllAreAdopted(Lab lab) {
    Map<String, Integer> kept = kept(lab, "DR", true);
    assertThat(FUNCTIONS)
        .as("%s%n%s", kept, lab.logs(20))
        .allMatch(scheduler -> kept.getOrDefault(scheduler, 0) == CONNECTIONS);
  }

  @ParameterizedTest
  @CsvSource({"DR,false", "DR,true", "NAT,false", "NAT,true"})
  @Tag("long")
  void measure(String kind, boolean adopt, Lab lab) {
    Map<String, Integer> kept = kept(lab, kind, adopt);
    System.out.printf(
        "of %d connections kept, %s, adoption %s: %s%n", CONNECTIONS, kind, adopt, kept);
    assertThat(kept).hasSize(ALL.size());
  }

  /** The number of connections to three servers that outlive the master, by scheduler. */
  private static Map<String, Integer> kept(Lab lab, String kind, boolean adopt) {
    VirtualSwitch near = lab.segment("near");
    VirtualSwitch far = lab.segment("far");
    LabHost client = near.join(lab.host("client"), "10.94.1.9/24");
    for (int i = 1; i <= 3; i++) {
      LabHost web = far.join(lab.host("web0" + i), "10.94.2.1" + i + "/24");
      if (kind.equals("NAT")) {
        web.ip("route", "add", "default", "via", "10.94.2.100");
      } else {
        near.join(web, "eth1", "10.94.1.1" + i + "/24").hideVip("10.94.1.100");
      }
      HeldConnections.serve(web, FIRST_PORT, ALL.size());
    }
    LabHost power = near.join(lab.host("a"), "10.94.1.1/24");
    far.join(power, "eth1", "10.94.2.1/24");
    LabHost spare = near.join(lab.host("b"), "10.94.1.2/24");
    far.join(spare, "eth1", "10.94.2.2/24");
    for (LabHost host : List.of(power, spare)) {
      host.sysctl("net.ipv4.ip_forward", "1");
    }
    LabDirector a =
        LabDirector.of(
            DenyingFirewall.on(power), Requirements.sluice(), configuration(150, kind, adopt));
    LabDirector b =
        LabDirector.of(
            DenyingFirewall.on(spare), Requirements.sluice(), configuration(100, kind, adopt));
    a.start();
    b.start();
    a.awaitMaster("web", VIP);
    awaitServers(a);
    awaitServers(b);
    b.awaitBackupOf("web", "10.94.1.1");

    HeldConnections holder = HeldConnections.hold(client, VIP, FIRST_PORT, ALL.size(), CONNECTIONS);
    near.isolate(power);
    far.isolate(power, "eth1");
    b.awaitMaster("web", VIP);
    Map<String, Integer> kept = new TreeMap<>();
    holder.kept().forEach((port, n) -> kept.put(ALL.get(port - FIRST_PORT), n));
    return kept;
  }

  private static void awaitServers(LabDirector director) {
    for (int i = 1; i <= 3; i++) {
      director.awaitRealEverywhere("10.94.2.1" + i, "up");
    }
  }

  private static String configuration(int priority, String kind, boolean adopt) {
    var text =
        new StringBuilder(
            "lvs_settings {\n  sloppy_tcp %d\n}\n".formatted(adopt ? 1 : 0)
                + ConfigBlocks.instance(priority, "0.2", VIP + "/24\n10.94.2.100/24 dev eth1"));
    for (int i = 0; i < ALL.size(); i++) {
      text.append(
          """
          virtual_server 10.94.1.100 %d {
            delay_loop 1
            lb_algo %s
            lb_kind %s
            protocol TCP
          """
              .formatted(FIRST_PORT + i, ALL.get(i), kind));
      for (int real = 1; real <= 3; real++) {
        text.append(
            """
              real_server 10.94.2.1%d %d {
                TCP_CHECK {
                  connect_port 8000
                }
              }
            """
                .formatted(real, FIRST_PORT + i));
      }
      text.append("}\n");
    }
    return text.toString();
  }
}
