package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Changes of three sites with one director and one server each. Only the last site has a client,
 * and that client is idle during the trials.
 */
@Tag("netns")
@Tag("xdp")
@ExtendWith(LabExtension.class)
@Tag("long")
class SiteTrialTest {
  private static final String EAST_VIP = "10.79.3.10";
  private static final int REQUESTS = 6;

  private final List<LabDirector> directors = new ArrayList<>();
  private final List<LabHost> servers = new ArrayList<>();
  private LabHost client;
  private Path file;
  private String ssh;

  @Test
  void aQuietServiceInTheLastSiteIsProtected(Lab lab) throws IOException {
    build(lab);
    String good = configuration();
    apply(good).orThrow();
    directors.getLast().awaitMaster("web", EAST_VIP);
    assertServed();

    ExternalCommand.Result denied =
        apply(good.replace("name web", "name web\n  deny 10.79.9.200/8"));
    assertThat(denied.status()).as(denied.err()).isEqualTo(1);
    assertThat(denied.err()).contains("lb3: web (10.79.3.10:80/tcp) would lose its clients");

    String tunnel = good.replace("lb_kind DR", "lb_kind TUN");
    ExternalCommand.Result unprepared = apply(tunnel);
    assertThat(unprepared.status()).as(unprepared.err()).isEqualTo(3);
    assertThat(unprepared.err())
        .contains(
            "10.79.1.21 does not accept 10.79.1.10:80/tcp through the tunnel",
            "site east never ran the file");

    // The servers' gateway is the router, so their replies would bypass the director.
    String nat = good.replace("lb_kind DR", "lb_kind NAT");
    ExternalCommand.Result bypassed = apply(nat);
    assertThat(bypassed.status()).as(bypassed.err()).isEqualTo(3);
    assertThat(bypassed.err())
        .contains(
            "lb3: 10.79.3.21 does not reply to the clients",
            "site north had passed, and is rolled back too",
            "site south had passed, and is rolled back too");
    directors.forEach(d -> assertThat(d.configurationFile()).hasContent(good));
    assertServed();

    servers.forEach(IpipTunnelEndpoint::start);
    ExternalCommand.Result prepared = apply(tunnel);
    assertThat(prepared.orThrow()).contains("is active on lb1, lb2, lb3");
    assertThat(prepared.err()).doesNotContain("not verified");
    assertServed();

    servers.getLast().ip("route", "replace", "10.79.9.0/24", "via", "10.79.3.2");
    ExternalCommand.Result routed = apply(nat);
    assertThat(routed.orThrow()).contains("is active on lb1, lb2, lb3");
    // The other sites have neither the route nor a client that would show the need for it.
    assertThat(routed.err())
        .contains("lb1: it is not verified that 10.79.1.21", "lb2: it is not verified")
        .doesNotContain("lb3: it is not verified");
    directors.forEach(d -> assertThat(d.configurationFile()).hasContent(nat));
    assertServed();
  }

  private void build(Lab lab) throws IOException {
    Requirements.tool("sshd", "openssh-server");
    LabHost router = lab.host("router");
    router.sysctl("net.ipv4.ip_forward", "1");
    VirtualSwitch outside = lab.segment("out");
    outside.join(router, "eth9", "10.79.9.1/24");
    client = outside.join(lab.host("client"), "10.79.9.9/24");
    client.ip("route", "add", "default", "via", "10.79.9.1");
    for (int site = 1; site <= 3; site++) {
      String net = "10.79." + site + ".";
      VirtualSwitch lan = lab.segment("lan" + site);
      lan.join(router, "eth" + site, net + "1/24");
      LabHost server = lan.join(lab.host("web" + site), net + "21/24").hideVip(net + "10");
      LabHost host = lan.join(lab.host("lb" + site), net + "2/24");
      Stream.of(server, host).forEach(h -> h.ip("route", "add", "default", "via", net + "1"));
      host.sysctl("net.ipv4.ip_forward", "1");
      LabWebServer.start(server, 80, 0);
      servers.add(server);
      directors.add(LabDirector.sluice(host, Requirements.launcher(), "").start());
    }
    for (LabDirector other : directors.subList(1, 3)) {
      ssh = ApplyAllTest.startSshd(lab, other);
    }
    SyncKey.writeTo(key(0));
    file = lab.folder("work").resolve("new.conf");
    lab.await("all daemons", () -> directors.stream().allMatch(d -> d.status().present()));
  }

  private Path key(int index) {
    return directors.get(index).configurationFile().resolveSibling("key");
  }

  private String configuration() {
    return """
    cluster {
      @lb1 key %s
      @lb2 key %s
      @lb3 key %s
      director lb1 10.79.1.2 site north
      director lb2 10.79.2.2 site south
      director lb3 10.79.3.2 site east
    }
    @north $NET=10.79.1
    @south $NET=10.79.2
    @east $NET=10.79.3
    vrrp_instance web {
      virtual_router_id 51
      virtual_ipaddress {
        ${NET}.10/24
      }
    }
    virtual_server ${NET}.10 80 {
      name web
      lb_kind DR
      connect_timeout 15
      real_server ${NET}.21 80 { }
    }
    """
        .formatted(key(0), key(1), key(2));
  }

  private void assertServed() {
    assertThat(HttpTrafficProbe.runSequentially(client, EAST_VIP, 80, REQUESTS).failures())
        .isEmpty();
  }

  private ExternalCommand.Result apply(String text) throws IOException {
    Files.writeString(file, text);
    return ApplyAllTest.run(directors.getFirst(), "apply", file.toString(), "--all", ssh);
  }
}
