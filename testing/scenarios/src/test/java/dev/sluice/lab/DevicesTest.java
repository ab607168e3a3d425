package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.scenarios.ConfigBlocks;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The plane follows the machine's devices, and says so. */
@Tag("netns")
@Tag("xdp")
@ExtendWith(LabExtension.class)
@Tag("rest")
class DevicesTest {
  private static final String VIP = "10.95.1.100";
  private static final String WEB = "10.95.2.11";
  private static final String CONFIGURATION =
      ConfigBlocks.service(VIP, "NAT", "TCP_CHECK {\nconnect_timeout 3\nretry 0\n}", WEB);

  /** NAT needs the program on both devices, so a request that is answered proves them. */
  @Test
  void devicesThatAppearAreRenamedAndVanish(Lab lab) {
    VirtualSwitch near = lab.segment("near");
    VirtualSwitch far = lab.segment("far");
    LabHost client = near.join(lab.host("client"), "10.95.1.9/24");
    LabHost host = near.join(lab.host("director"), "10.95.1.1/24");
    host.sysctl("net.ipv4.ip_forward", "1");
    host.address("eth0", VIP + "/32");
    LabHost web = far.join(lab.host("web"), WEB + "/24");
    web.ip("route", "add", "default", "via", "10.95.2.1");
    LabWebServer.start(web, 80, 100);
    LabDirector director = LabDirector.of(host, Requirements.sluice(), CONFIGURATION).start();
    director.awaitHook("eth0", "tcx");

    far.join(host, "eth1", "10.95.2.1/24");
    director.awaitHook("eth1", "tcx");
    director.awaitReal(WEB, "up");
    assertThat(HttpTrafficProbe.runSequentially(client, VIP, 80, 5).failures())
        .as("%s", lab.logs(20))
        .isEmpty();

    host.ip("link", "set", "eth1", "down");
    // Otherwise the next "up" could be the old one, with a failed check still to come.
    director.awaitReal(WEB, "down");
    host.ip("link", "set", "eth1", "name", "servers0");
    host.ip("link", "set", "servers0", "up");
    director.awaitHook("servers0", "tcx");
    director.awaitReal(WEB, "up");
    assertThat(plane(director)).doesNotContain("eth1");
    assertThat(HttpTrafficProbe.runSequentially(client, VIP, 80, 5).failures())
        .as("%s", lab.logs(20))
        .isEmpty();

    host.ip("link", "delete", "servers0");
    director.awaitReal(WEB, "down");
    Await.until(
        "servers0 to be gone",
        Lab.AWAIT_TIMEOUT,
        () -> !plane(director).contains("servers0"),
        () -> plane(director) + lab.logs(20));
    far.join(host, "eth1", "10.95.2.1/24");
    director.awaitHook("eth1", "tcx");
    director.awaitReal(WEB, "up");
    assertThat(HttpTrafficProbe.runSequentially(client, VIP, 80, 5).failures())
        .as("%s", lab.logs(20))
        .isEmpty();
  }

  /** Where another program has the hook that was asked for, it is named, and its end is seen. */
  @Test
  void anotherXdpProgramIsNamed(Lab lab) {
    LabHost host = lab.segment("near").join(lab.host("director"), "10.95.1.1/24");
    Path object = BpfSource.compile(lab, "stranger");
    host.ip("link", "set", "dev", "eth0", "xdpdrv", "object", object.toString(), "section", "xdp");
    Path runtime = lab.folder("run");
    LabProcess native0 = run(host, runtime, "native");
    native0.awaitLog("not forwarding on eth0", Lab.AWAIT_TIMEOUT);
    assertThat(native0.log())
        .containsPattern("XDP program [0-9]+ 'stranger' is attached there")
        .contains("ip -d link show eth0");
    native0.terminate(Lab.AWAIT_TIMEOUT);

    // Behind it there is room, and it is said that the other one comes first.
    LabProcess auto = run(host, runtime, "auto");
    auto.awaitLog("forwarding on eth0 by tcx", Lab.AWAIT_TIMEOUT);
    auto.awaitLog("receives the packets before sluice", Lab.AWAIT_TIMEOUT);
    assertThat(auto.log())
        .containsPattern("XDP program [0-9]+ 'stranger' receives the packets before sluice");
    auto.terminate(Lab.AWAIT_TIMEOUT);

    LabProcess waiting = run(host, runtime, "native");
    waiting.awaitLog("not forwarding on eth0", Lab.AWAIT_TIMEOUT);
    host.ip("link", "set", "dev", "eth0", "xdpdrv", "off");
    waiting.awaitLog("forwarding on eth0 by xdp-native", Lab.AWAIT_TIMEOUT);
    waiting.terminate(Lab.AWAIT_TIMEOUT);
  }

  /** The plane works on eth1, so it has not failed; but the clients come by eth0. */
  @Test
  @Tag("long")
  void aMasterThatCannotForwardSaysSoEverywhere(Lab lab) {
    LabHost host = lab.segment("near").join(lab.host("director"), "10.95.1.1/24");
    lab.segment("far").join(host, "eth1", "10.95.2.1/24");
    host.sysctl("net.ipv4.ip_forward", "1");
    Path object = BpfSource.compile(lab, "stranger");
    host.ip("link", "set", "dev", "eth0", "xdpdrv", "object", object.toString(), "section", "xdp");
    String instance =
        "vrrp_instance web {\ninterface eth0\nvirtual_router_id 51\nvirtual_ipaddress {\n%s/24\n}\n}\n"
            .formatted(VIP);
    LabDirector director =
        LabDirector.of(
                host, Requirements.sluice(), instance + ConfigBlocks.service(VIP, "NAT", "", WEB))
            .options("--xdp-mode", "native")
            .start();
    director.awaitMaster("web", VIP);
    String metric =
        "sluice_service_not_forwarded{service=\"" + VIP + ":80/tcp\",clients=\"here\"} 1";
    director.awaitOutput("events --no-wait", "plane: not attached to eth0");
    director.awaitOutput("metrics", metric);
    director.awaitOutput("status", "UP 1/1, not forwarded");
    assertThat(director.runCommand("doctor").out())
        .containsPattern("fail +plane +the forwarding plane is not attached to eth0")
        .doesNotContainPattern("(?m)^ok +(plane|eth0|clients) ");

    host.ip("link", "set", "dev", "eth0", "xdpdrv", "off");
    director.awaitOutput("events --no-wait", "plane: attached to eth0 now");
    director.awaitOutput("status", "UP 1/1  connections");
    assertThat(director.runCommand("metrics").out()).doesNotContain(metric);
  }

  /** The warning in {@code status} about a rule that no packet of the service will meet. */
  @Test
  void rulesOfTheFirewallThatNameTheServiceAreNamed(Lab lab) {
    Requirements.tool("nft", "nftables");
    LabHost host = lab.segment("near").join(lab.host("director"), "10.95.1.1/24");
    host.exec("nft", "add", "table", "inet", "filter");
    host.exec("nft", "add chain inet filter input { type filter hook input priority 0; }");
    host.exec("nft", "add", "rule", "inet", "filter", "input", "ip", "daddr", VIP, "drop");
    LabDirector director =
        LabDirector.of(host, Requirements.sluice(), CONFIGURATION)
            .options("--plane", "xdp")
            .start();
    Await.until(
        "the warning",
        Lab.AWAIT_TIMEOUT,
        () ->
            director
                .runCommand("status")
                .out()
                .contains("the firewall restricts the clients of " + VIP),
        () -> director.runCommand("status").out() + lab.logs(20));
  }

  private static LabProcess run(LabHost host, Path runtime, String mode) {
    return host.start(
        "sluice-" + mode,
        List.of(
            Requirements.launcher().toString(),
            "run",
            "--plane",
            "xdp",
            "--xdp-mode",
            mode,
            "--runtime-dir",
            runtime.toString()));
  }

  private static String plane(LabDirector director) {
    return director.query("status").get("plane").toString();
  }
}
