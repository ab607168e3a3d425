package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * A pair in migration: one director is keepalived with the kernel's IPVS, the other is sluice. Each
 * goes on with the connections of the other.
 */
@Tag("netns")
@Tag("xdp")
@Tag("keepalived")
@ExtendWith(LabExtension.class)
@Tag("rest")
class IpvsPairTest {
  private static final String VIP = "10.96.1.100";
  private static final int PORT = 8000;
  private static final int CONNECTIONS = 30;

  @Test
  void connectionsOutliveChangesOfTheirDirector(Lab lab) {
    IpvsGuest.need();
    VirtualSwitch lan = lab.segment("lan");
    LabHost client = lan.join(lab.host("client"), "10.96.1.9/24");
    LabHost web = lan.join(lab.host("web"), "10.96.1.11/24").hideVip(VIP);
    HeldConnections.serve(web, PORT, 1);
    LabProcess old =
        IpvsGuest.start(
            lan.join(lab.host("old"), "10.96.1.1/24"), "10.96.1.1/24", configuration("vec0", 150));
    old.awaitLog("known 0", Lab.AWAIT_TIMEOUT);
    LabDirector ours =
        LabDirector.sluice(
                lan.join(lab.host("new"), "10.96.1.2/24"),
                Requirements.launcher(),
                configuration("eth0", 100))
            .start();
    ours.awaitBackupOf("web", "10.96.1.1");
    ours.process().awaitLog("1 service added", Lab.AWAIT_TIMEOUT);
    awaitService(lab, client);

    HeldConnections first = HeldConnections.hold(client, VIP, PORT, 1, CONNECTIONS);
    assertThat(ours.holds(VIP)).isFalse();
    awaitKnown(lab, ours, CONNECTIONS);

    ours.configure(configuration("eth0", 200));
    ours.reload();
    lab.await("sluice to be MASTER", () -> ours.holds(VIP));
    HeldConnections second = HeldConnections.hold(client, VIP, PORT, 1, CONNECTIONS);
    old.awaitLog("known " + 2 * CONNECTIONS, Lab.AWAIT_TIMEOUT);

    ours.process().terminate(Lab.AWAIT_TIMEOUT);
    awaitService(lab, client);
    for (HeldConnections holder : List.of(first, second)) {
      assertThat(holder.kept()).as(holder.log()).isEqualTo(Map.of(PORT, CONNECTIONS));
    }
  }

  /**
   * Both are sluice, and each comes back from a restart with the other plane than it had: it leaves
   * the address to the master until it knows the connections.
   */
  @Test
  @Tag("ipvs")
  @Tag("long")
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  void connectionsOutliveChangesOfThePlane(Lab lab) throws IOException {
    IpvsGuest.need();
    VirtualSwitch lan = lab.segment("lan");
    LabHost client = lan.join(lab.host("client"), "10.96.1.9/24");
    HeldConnections.serve(lan.join(lab.host("web"), "10.96.1.11/24").hideVip(VIP), PORT, 1);
    LabDirector xdp =
        LabDirector.sluice(
                lan.join(lab.host("xdp"), "10.96.1.2/24"),
                Requirements.launcher(),
                configuration("eth0", 100))
            .start();
    xdp.awaitMaster("web", VIP);
    awaitService(lab, client);
    HeldConnections holder = HeldConnections.hold(client, VIP, PORT, 1, CONNECTIONS);

    LabProcess ipvs =
        IpvsGuest.startSluice(
            lan.join(lab.host("ipvs"), "10.96.1.1/24"), "10.96.1.1/24", configuration("vec0", 150));
    ipvs.awaitLog(
        "the plane changes from xdp to ipvs: connections survive through", Lab.AWAIT_TIMEOUT);
    lab.await("IPVS to take over", () -> xdp.vrrpState("web").equals("BACKUP"));

    xdp.process().terminate(Lab.AWAIT_TIMEOUT);
    Files.writeString(xdp.runtimeDirectory().resolve("state/plane"), "ipvs\n");
    xdp.configure(configuration("eth0", 200));
    xdp.start().awaitMaster("web", VIP);
    awaitService(lab, client);
    assertThat(holder.kept()).as(holder.log()).isEqualTo(Map.of(PORT, CONNECTIONS));
  }

  /**
   * The guest forwards with IPVS and the host with eBPF, and each takes the other's connections.
   */
  @Test
  @Tag("ipvs")
  @Tag("long")
  void connectionSyncJoinsBothPlanes(Lab lab) {
    IpvsGuest.need();
    VirtualSwitch lan = lab.segment("lan");
    LabHost client = lan.join(lab.host("client"), "10.96.1.9/24");
    HeldConnections.serve(lan.join(lab.host("web"), "10.96.1.11/24").hideVip(VIP), PORT, 1);
    Path key = lab.folder("key").resolve("sync.key");
    SyncKey.writeTo(key);
    LabDirector xdp =
        LabDirector.sluice(
                lan.join(lab.host("xdp"), "10.96.1.2/24"),
                Requirements.launcher(),
                linked("eth0", 100, key, "10.96.1.1"))
            .start();
    xdp.awaitMaster("web", VIP);
    awaitService(lab, client);
    HeldConnections first = HeldConnections.hold(client, VIP, PORT, 1, CONNECTIONS);
    String xdpMac = macOfVip(client);

    var _ =
        IpvsGuest.startSluice(
            lan.join(lab.host("ipvs"), "10.96.1.1/24"),
            "10.96.1.1/24",
            linked("vec0", 150, key, "10.96.1.2"));
    // The guest has no nftables to hold resets back, so no connection may begin during the move.
    lab.await("the client to follow IPVS", () -> !macOfVip(client).equals(xdpMac));
    HeldConnections second = HeldConnections.hold(client, VIP, PORT, 1, CONNECTIONS);
    xdp.configure(linked("eth0", 200, key, "10.96.1.1"));
    xdp.reload();
    xdp.awaitMaster("web", VIP);
    awaitService(lab, client);
    for (HeldConnections holder : List.of(first, second)) {
      assertThat(holder.kept()).as(holder.log()).isEqualTo(Map.of(PORT, CONNECTIONS));
    }
  }

  private static String macOfVip(LabHost client) {
    return client.exec("ip", "neighbor", "show", VIP).replaceFirst("(?s).*lladdr (\\S+).*", "$1");
  }

  private static String linked(String device, int priority, Path key, String peer) {
    return configuration(device, priority).replaceFirst("lvs_sync_daemon.*", "")
        + "connection_sync {\n key %s\n peer %s\n}\n".formatted(key, peer);
  }

  private static void awaitService(Lab lab, LabHost client) {
    String connect = "exec 3<>/dev/tcp/%s/%d".formatted(VIP, PORT);
    lab.await(
        "the service to answer",
        () -> client.run("timeout", "2", "bash", "-c", connect).status() == 0);
  }

  private static void awaitKnown(Lab lab, LabDirector director, int connections) {
    Await.until(
        director + " to know " + connections + " connections",
        Lab.AWAIT_TIMEOUT,
        () ->
            director.query("status").get("services").items().stream()
                    .flatMap(service -> service.get("reals").items().stream())
                    .mapToLong(real -> real.get("active").number())
                    .sum()
                == connections,
        () -> director.runCommand("status").out() + lab.logs(40));
  }

  /** The configuration of one director; both differ in the interface's name and the priority. */
  private static String configuration(String device, int priority) {
    return """
    global_defs {
      lvs_sync_daemon %1$s inst web id 7
    }
    vrrp_instance web {
      state BACKUP
      interface %1$s
      virtual_router_id 51
      priority %2$d
      advert_int 1
      virtual_ipaddress {
        %3$s/24
      }
    }
    virtual_server %3$s %4$d {
      delay_loop 1
      lb_kind DR
      lb_algo rr
      protocol TCP
      real_server 10.96.1.11 %4$d {
      }
    }
    """
        .formatted(device, priority, VIP, PORT);
  }
}
