package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.scenarios.ConfigBlocks;
import dev.sluice.scenarios.DenyingFirewall;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Connections that no daemon has ever seen survive a takeover, by the plane's records. */
@Tag("netns")
@Tag("xdp")
@ExtendWith(LabExtension.class)
@Tag("rest")
class YoungConnectionsTest {
  private static final String VIP = "10.96.1.100";
  private static final String GATEWAY = "10.96.2.100";
  private static final int PORT = 8000;
  private static final int CONNECTIONS = 6;
  private static final List<String> KINDS = List.of("NAT", "FNAT", "FNAT\n  syn_proxy");

  @Test
  void connectionsThatAKilledDaemonsPlaneOpensSurvive(Lab lab) {
    Requirements.tool("nft", "nftables");
    VirtualSwitch near = lab.segment("near");
    VirtualSwitch far = lab.segment("far");
    LabHost client = near.join(lab.host("client"), "10.96.1.9/24");
    for (int i = 1; i <= 2; i++) {
      LabHost web = far.join(lab.host("web0" + i), "10.96.2.1" + i + "/24");
      web.ip("route", "add", "default", "via", GATEWAY);
      HeldConnections.serve(web, PORT, KINDS.size());
    }
    Path key = lab.folder("key").resolve("sync.key");
    SyncKey.writeTo(key);
    LabDirector a = director(lab, near, far, 1, key).start();
    a.awaitMaster("web", VIP);
    LabDirector b = director(lab, near, far, 2, key);
    b.host()
        .exec(
            "nft",
            "add table ip f; add chain ip f in { type filter hook input priority 0; };"
                + " add rule ip f in udp dport 8849 drop");
    b.start();

    var problems = new LiveProblems(b);
    Problem blocked = problems.awaitRaised(ProblemCode.SYNC_RECORDS_MISSING, "do not arrive");
    assertThat(b.isInSync()).isTrue();
    b.host().exec("nft", "delete table ip f");
    problems.awaitEnded(blocked);

    a.process().kill();
    HeldConnections held = HeldConnections.hold(client, VIP, PORT, KINDS.size(), CONNECTIONS);
    assertThat(b.holds(VIP)).as("they were opened before the takeover").isFalse();
    b.awaitMaster("web", VIP);
    near.isolate(a.host());
    far.isolate(a.host(), "eth1");
    assertThat(held.kept().values())
        .as("%s%n%s", held.log(), lab.logs(60))
        .containsOnly(CONNECTIONS);
  }

  private static LabDirector director(
      Lab lab, VirtualSwitch near, VirtualSwitch far, int number, Path key) {
    LabHost host = near.join(lab.host("lb" + number), "10.96.1." + number + "/24");
    far.join(host, "eth1", "10.96.2." + number + "/24");
    host.sysctl("net.ipv4.ip_forward", "1");
    var text =
        new StringBuilder(ConfigBlocks.connectionSync(key, "10.96.2.1", "10.96.2.2"))
            .append(
                ConfigBlocks.instance(
                    200 - 50 * number, "1", VIP + "/24\n" + GATEWAY + "/24 dev eth1"));
    for (int i = 0; i < KINDS.size(); i++) {
      text.append(
          """
          virtual_server %1$s %2$d {
            lb_algo rr
            protocol TCP
            lb_kind %3$s
            real_server 10.96.2.11 %2$d { }
            real_server 10.96.2.12 %2$d { }
          }
          """
              .formatted(VIP, PORT + i, KINDS.get(i)));
    }
    return LabDirector.of(DenyingFirewall.on(host), Requirements.sluice(), text.toString());
  }
}
