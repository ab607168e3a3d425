package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.scenarios.ConfigBlocks;
import dev.sluice.scenarios.DenyingFirewall;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Servers see a virtual address, which moves to the other director with their connections. */
@Tag("netns")
@Tag("xdp")
@ExtendWith(LabExtension.class)
class FullNatFailoverTest {
  private static final String VIP = "10.96.1.100";
  private static final String SEEN = "10.96.2.100";
  private static final int PORT = 8000;
  private static final int CONNECTIONS = 20;
  private static final int FILE_BYTES = 60_000_000;

  /** Clients and servers on segments of their own, with two directors between them. */
  private static final class Pair {
    final Lab lab;
    final String kind;
    final VirtualSwitch near;
    final VirtualSwitch far;
    final LabHost client;
    final List<LabHost> webs = new ArrayList<>();
    final Path key;
    final LabDirector a;
    final LabDirector b;

    Pair(Lab lab, boolean shares) {
      this(lab, shares, "FNAT");
    }

    Pair(Lab lab, boolean shares, String kind) {
      this.lab = lab;
      this.kind = kind;
      near = lab.segment("near");
      far = lab.segment("far");
      client = near.join(lab.host("client"), "10.96.1.9/24");
      for (int i = 1; i <= 2; i++) {
        LabHost web = far.join(lab.host("web0" + i), "10.96.2.1" + i + "/24");
        webs.add(web);
        web.ip("route", "add", "default", "via", SEEN); // only NAT needs it
        HeldConnections.serve(web, PORT, 2);
      }
      key = shares ? lab.folder("key").resolve("sync.key") : Path.of("");
      a = director("a", 1, 150);
      b = director("b", 2, 100);
      if (shares) {
        SyncKey.writeTo(key);
      }
      a.start();
      a.awaitMaster("web", VIP);
      lab.await("services", () -> a.process().log().contains("services added"));
    }

    Pair withSpare() {
      b.start();
      lab.await("services", () -> b.process().log().contains("services added"));
      a.awaitMaster("web", VIP);
      return this;
    }

    private LabDirector director(String name, int number, int priority) {
      LabHost host = near.join(lab.host(name), "10.96.1." + number + "/24");
      far.join(host, "eth1", "10.96.2." + number + "/24");
      host.sysctl("net.ipv4.ip_forward", "1");
      return LabDirector.of(
          DenyingFirewall.on(host), Requirements.sluice(), configuration(priority, kind, kind));
    }

    /** The first service may have another kind than the others. */
    String configuration(int priority, String first, String others) {
      return (key.toString().isEmpty()
              ? ""
              : ConfigBlocks.connectionSync(key, "10.96.2.1", "10.96.2.2"))
          + ConfigBlocks.instance(priority, "0.2", VIP + "/24\n" + SEEN + "/24 dev eth1")
          + service(PORT, first)
          + service(PORT + 1, others)
          + service(80, others);
    }

    private static String service(int port, String kind) {
      var text = new StringBuilder("virtual_server %s %d {\n".formatted(VIP, port));
      text.append("  lb_algo rr\n  protocol TCP\n  lb_kind ").append(kind).append('\n');
      for (int i = 1; i <= 2; i++) {
        text.append("  real_server 10.96.2.1%d %d {\n  }\n".formatted(i, port));
      }
      return text.append("}\n").toString();
    }

    void reload(String first, String others) {
      long before = reloads();
      a.configure(configuration(150, first, others));
      a.reload();
      lab.await("the new configuration", () -> reloads() > before);
    }

    private long reloads() {
      return a.query("status").get("generation").number();
    }

    void powerFails() {
      near.isolate(a.host());
      far.isolate(a.host(), "eth1");
    }

    void awaitShared(int connections) {
      lab.await("connections at the other one", () -> b.connections() >= connections);
    }

    void assertKept(HeldConnections holder) {
      assertThat(holder.kept().values())
          .as("%s%n%s", holder.log(), lab.logs(60))
          .containsOnly(CONNECTIONS);
    }
  }

  @Test
  void aDownloadAndAnUploadGoOnWhenTheMastersPowerFails(Lab lab) {
    transferThroughATakeover(lab, "FNAT");
  }

  @ParameterizedTest
  @ValueSource(strings = {"FNAT", "NAT"})
  @Tag("long")
  void alsoBehindASynProxy(String kind, Lab lab) {
    transferThroughATakeover(lab, kind + "\n  syn_proxy");
  }

  private static void transferThroughATakeover(Lab lab, String kind) {
    Requirements.nginx();
    Requirements.tool("curl", "curl");
    Path files = lab.folder("files");
    String sum = Site.bigFile(files.resolve("big"), FILE_BYTES);
    Pair pair = new Pair(lab, true, kind).withSpare();
    for (LabHost web : pair.webs) {
      LabNginx _ =
          LabNginx.start(
              web,
              "0.0.0.0",
              80,
              "server { listen 80; root %s; dav_methods PUT; client_max_body_size 0; }"
                  .formatted(files));
    }
    pair.b.awaitInSync();
    HeldConnections holder = HeldConnections.hold(pair.client, VIP, PORT, 1, CONNECTIONS);
    LabProcess download =
        pair.client.start(
            "download", shell("curl -sS --limit-rate 6M http://" + VIP + "/big | sha256sum"));
    LabProcess upload =
        pair.client.start(
            "upload",
            shell(
                "curl -sS --limit-rate 6M -T "
                    + files.resolve("big")
                    + " http://"
                    + VIP
                    + "/copy"));
    pair.awaitShared(CONNECTIONS + 2);

    pair.powerFails();
    pair.b.awaitMaster("web", VIP);
    assertThat(download.alive() && upload.alive()).as("in mid-transfer").isTrue();
    lab.await("the transfers to end", () -> !download.alive() && !upload.alive());
    assertThat(download.log()).as("%s", lab.logs(60)).startsWith(sum);
    assertThat(upload.log()).as("%s", lab.logs(60)).isEmpty();
    assertThat(Site.sum(files.resolve("copy"))).isEqualTo(sum);
    pair.assertKept(holder);
  }

  private static List<String> shell(String command) {
    return List.of("sh", "-c", command);
  }

  /**
   * A reload brings the first services with full NAT, for which another plane takes over; later the
   * daemon is killed, servers see another address, and one is drained.
   */
  @Test
  @Tag("rest")
  void connectionsOutliveTheDaemonAndReloads(Lab lab) {
    Pair pair = new Pair(lab, false);
    pair.a.process().terminate(Lab.AWAIT_TIMEOUT);
    pair.a.configure(pair.configuration(150, "NAT", "NAT"));
    pair.a.start();
    pair.a.awaitMaster("web", VIP);
    HeldConnections nat = HeldConnections.hold(pair.client, VIP, PORT, 1, CONNECTIONS);
    pair.reload("NAT", "FNAT");
    HeldConnections holder = HeldConnections.hold(pair.client, VIP, PORT + 1, 1, CONNECTIONS);
    assertThat(pair.webs.getFirst().exec("ss", "-Htn", "sport", "=", ":" + (PORT + 1)).lines())
        .as("the server sees an address that moves with a takeover")
        .isNotEmpty()
        .allMatch(line -> line.contains(SEEN));
    pair.a.process().kill();
    pair.a.start();
    pair.a.awaitMaster("web", VIP);
    pair.reload("NAT", "FNAT\n  local_address 10.96.2.1");
    assertThat(pair.a.runCommand("drain", "real", "10.96.2.12").status()).isZero();
    HeldConnections more = HeldConnections.hold(pair.client, VIP, PORT + 1, 1, CONNECTIONS);
    assertThat(pair.a.runCommand("undrain", "real", "10.96.2.12").status()).isZero();
    pair.assertKept(nat);
    pair.assertKept(holder);
    pair.assertKept(more);
  }

  /**
   * The servers still have connections from the same address, of which the new master knows
   * nothing: a port that it gives again must not keep its client waiting.
   */
  @Test
  @Tag("long")
  void newConnectionsOfTheNewMasterFindTheirPorts(Lab lab) {
    Pair pair = new Pair(lab, false).withSpare();
    for (LabHost web : pair.webs) {
      LabWebServer.start(web, 80, 0);
    }
    HttpTrafficProbe.Summary before = HttpTrafficProbe.runSequentially(pair.client, VIP, 80, 200);
    assertThat(before.failures()).as("%s", lab.logs(30)).isEmpty();
    pair.powerFails();
    pair.b.awaitMaster("web", VIP);
    HttpTrafficProbe.Summary after = HttpTrafficProbe.runSequentially(pair.client, VIP, 80, 200);
    assertThat(after.failures()).as("%s", lab.logs(30)).isEmpty();
  }
}
