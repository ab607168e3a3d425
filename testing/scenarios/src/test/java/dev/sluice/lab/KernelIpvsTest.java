package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.scenarios.ConfigBlocks;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Map;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The daemon forwards by a kernel's IPVS. One story, as each start of a program is dear there. */
@Tag("netns")
@Tag("ipvs")
@ExtendWith(InKernelWithIpvs.class)
@Order(1)
@Tag("rest")
class KernelIpvsTest {
  private static final String DR = "10.98.1.100";
  private static final String NAT = "10.98.1.101";
  private static final String TUN = "10.98.1.102";
  private static final String CHECK = "TCP_CHECK {\n retry 1\n delay_before_retry 1\n }";
  private static final String FOREIGN = "10.98.1.200:25";

  @Test
  void clientsAreServedThroughDeathsAndADrain(Lab lab) {
    Requirements.tool("ipvsadm", "ipvsadm");
    VirtualSwitch near = lab.segment("near");
    VirtualSwitch far = lab.segment("far");
    LabHost client = near.join(lab.host("client"), "10.98.1.9/24");
    LabHost host = near.join(lab.host("director"), "10.98.1.1/24");
    far.join(host, "eth1", "10.98.2.1/24");
    host.sysctl("net.ipv4.ip_forward", "1");
    LabHost direct = near.join(lab.host("direct"), "10.98.1.11/24").hideVip(DR).hideVip(TUN);
    direct.exec(
        "sh",
        "-c",
        "ip link add sluice0 type ipip remote any local 10.98.1.11"
            + " && ip address add "
            + TUN
            + "/32 dev sluice0 && ip link set sluice0 up");
    var _ = NamedServer.start(direct);
    var _ = NamedServer.start(behind(far, lab.host("web1"), "10.98.2.11"));
    LabHost web2 = behind(far, lab.host("web2"), "10.98.2.12");
    NamedServer second = NamedServer.start(web2);
    host.exec("ipvsadm", "-A", "-t", FOREIGN, "-s", "wrr");
    String before = host.exec("ipvsadm", "-Sn");

    LabDirector director =
        LabDirector.sluice(host, Requirements.launcher(), configuration()).start();
    director.awaitMaster("web", DR);
    assertThat(NamedServer.answers(client, DR, 2)).isEqualTo(Map.of("direct", 2));
    assertThat(NamedServer.answers(client, TUN, 2)).isEqualTo(Map.of("direct", 2));
    assertThat(NamedServer.answers(client, NAT, 4)).isEqualTo(Map.of("web1", 2, "web2", 2));
    LenientJson plane = director.query("status").get("plane");
    assertThat(plane.get("kind").text()).isEqualTo("ipvs");
    assertThat(plane.get("reason").text()).isEqualTo("lvs_plane requests it");
    lab.await(
        "the entry of another to be named",
        () -> director.query("status").get("warnings").toString().contains(FOREIGN));

    second.close();
    lab.await("the dead server to go", () -> !host.exec("ipvsadm", "-Sn").contains("10.98.2.12"));
    assertThat(NamedServer.answers(client, NAT, 4)).isEqualTo(Map.of("web1", 4));
    host.exec("ipvsadm", "-a", "-t", NAT + ":80", "-r", "10.98.2.12:80", "-m");
    lab.await("it to go again", () -> !host.exec("ipvsadm", "-Sn").contains("10.98.2.12"));

    try (var call = NamedServer.Call.open(client, NAT)) {
      assertThat(call.ask()).isEqualTo("web1");
      director.process().kill();
      assertThat(NamedServer.answers(client, NAT, 2)).isEqualTo(Map.of("web1", 2));
      var _ = NamedServer.start(web2);
      director.start();
      director.awaitMaster("web", DR);
      lab.await(
          "the table to be adopted",
          () -> director.query("status").get("plane").get("adopted").text().equals("true"));
      lab.await(
          "the server to return", () -> NamedServer.answers(client, NAT, 2).containsKey("web2"));
      assertThat(call.ask()).as("after the restart").isEqualTo("web1");

      director.runCommand("drain", "real", "10.98.2.11").orThrow();
      assertThat(NamedServer.answers(client, NAT, 4)).isEqualTo(Map.of("web2", 4));
      assertThat(call.ask()).as("while it is drained").isEqualTo("web1");
      ExternalCommand.Result late =
          director.runCommand(
              "drain", "real", "10.98.2.11", "--wait", "--deadline", "3s", "--then", "reset");
      assertThat(late.status()).as(late.err()).isEqualTo(3);
      assertThatThrownBy(() -> call.in().readLine())
          .as("an idle client")
          .hasMessageContaining("reset");
    }

    assertThat(director.process().terminate(Lab.AWAIT_TIMEOUT)).isNotNull();
    assertThat(host.exec("ipvsadm", "-Sn")).isEqualTo(before);
  }

  /** From the stored state, as no control plane runs in this kernel. */
  @Test
  @Tag("long")
  void aClustersServicesAreServedOrNamed(Lab lab) throws IOException {
    VirtualSwitch near = lab.segment("near");
    LabHost client = near.join(lab.host("client"), "10.98.1.9/24");
    var _ = NamedServer.start(near.join(lab.host("direct"), "10.98.1.11/24").hideVip(DR));
    LabDirector director =
        LabDirector.sluice(
            near.join(lab.host("director"), "10.98.1.1/24"),
            Requirements.launcher(),
            "global_defs {\n  lvs_plane ipvs\n}\n"
                + ConfigBlocks.instance(100, "0.3", TUN, "vip_lease 0")
                + "kubernetes {\nkubeconfig /nonexistent\ncarried_by web\nnode_check_port 0\npool all "
                + DR
                + "-101\n}\n");
    String service =
        "service default %1$s %1$s 1 1 sluice.dev%%2Flb 1 32 false 1  TCP 80 0 0 0 %2$s  0 1 %3$s false\n";
    Files.writeString(
        Files.createDirectories(director.runtimeDirectory().resolve("state")).resolve("kubernetes"),
        "kubernetes 1\nnode n1 1 10.98.1.11  false\n"
            + service.formatted("open", "0", DR)
            + service.formatted("ranges", "1 10.0.0.0%2F8", NAT));
    director.start().awaitMaster("web", DR);
    lab.await("the node to answer", () -> NamedServer.answers(client, DR, 2).containsKey("direct"));
    lab.await(
        "the source ranges to be refused",
        () ->
            director
                .query("status")
                .get("warnings")
                .toString()
                .contains("IPVS has no access lists"));
    assertThat(director.host().exec("ipvsadm", "-Sn")).contains(DR).doesNotContain(NAT);
  }

  private static LabHost behind(VirtualSwitch far, LabHost web, String address) {
    far.join(web, address + "/24").ip("route", "add", "default", "via", "10.98.2.1");
    return web;
  }

  private static String configuration() {
    return "global_defs {\n  lvs_plane ipvs\n}\n"
        + ConfigBlocks.instance(100, "0.3", String.join("\n", DR, NAT, TUN), "vip_lease 0")
        + ConfigBlocks.service(DR, "DR", "", "10.98.1.11")
        + ConfigBlocks.service(TUN, "TUN", "", "10.98.1.11")
        + ConfigBlocks.service(NAT, "NAT", CHECK, "10.98.2.11", "10.98.2.12");
  }
}
