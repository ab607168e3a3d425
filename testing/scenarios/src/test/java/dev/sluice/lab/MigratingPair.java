package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A pair of keepalived with the kernel's IPVS, its servers and its clients, with the steps of
 * docs/getting-started/migration.md. Both programs read the same file on the same hosts.
 */
final class MigratingPair {
  static final String VIP = "10.98.1.100";
  static final String OFFICE = "10.98.1.9";
  static final String NAT_SERVER = "10.98.1.12";

  /** The ports of the services. The second one has direct routing too, and may use a mark. */
  static final int DIRECT = 8000;

  static final int MARKED = 8001;
  static final int NAT = 8002;

  private static final int CONNECTIONS_PER_PORT = 3;

  final Lab lab;
  final LabHost office;
  final LabHost stranger;
  final LabHost natServer;
  final Director lb1;
  final Director lb2;

  /**
   * Builds the hosts, and starts no daemon yet.
   *
   * @param secondService the head of the second {@code virtual_server}
   */
  MigratingPair(Lab lab, String secondService) {
    Requirements.tool("keepalived", "keepalived");
    Requirements.tool("ipvsadm", "ipvsadm");
    this.lab = lab;
    VirtualSwitch lan = lab.segment("lan");
    office = lan.join(lab.host("office"), OFFICE + "/24");
    stranger = lan.join(lab.host("stranger"), "10.98.1.8/24");
    natServer = lan.join(lab.host("nat"), NAT_SERVER + "/24");
    HeldConnections.serve(lan.join(lab.host("web"), "10.98.1.11/24").hideVip(VIP), DIRECT, 2);
    HeldConnections.serve(natServer, NAT, 1);
    lb1 = new Director(lan.join(lab.host("lb1"), "10.98.1.1/24"), file(150, secondService));
    lb2 = new Director(lan.join(lab.host("lb2"), "10.98.1.2/24"), file(100, secondService));
  }

  /** One of the two hosts, on which either program may run. */
  final class Director {
    final LabHost host;
    final LabDirector sluice;
    private final String text;
    private @Nullable LabProcess keepalived;

    private Director(LabHost host, String text) {
      this.host = host;
      this.text = text;
      this.sluice = LabDirector.sluice(host, Requirements.launcher(), text);
      host.sysctl("net.ipv4.ip_forward", "1");
      host.sysctl("net.ipv4.conf.all.send_redirects", "0");
      host.sysctl("net.ipv4.conf.eth0.send_redirects", "0");
      host.exec("ipvsadm", "-Ln");
    }

    void startKeepalived() {
      Path folder = lab.folder(host.name());
      keepalived =
          host.start(
              "keepalived",
              List.of(
                  "keepalived",
                  "--dont-fork",
                  "--log-console",
                  "--no-syslog",
                  "--use-file=" + sluice.configurationFile(),
                  "--pid=" + folder.resolve("keepalived.pid"),
                  "--vrrp_pid=" + folder.resolve("vrrp.pid"),
                  "--checkers_pid=" + folder.resolve("checkers.pid")));
      awaitKernel("-Sn", NAT_SERVER);
      awaitKernel("-L --daemon", "sync daemon");
    }

    void stopKeepalived() {
      if (keepalived != null) {
        keepalived.terminate(Lab.AWAIT_TIMEOUT);
      }
    }

    /** Stops keepalived on the master, with the manual's spare service that prevents resets. */
    void stopKeepalivedAsMaster() {
      host.exec("ipvsadm", "-A", "-f", "9999");
      stopKeepalived();
      host.exec("ipvsadm", "-D", "-f", "9999");
    }

    /** Starts sluice as its package does, with a file that has nothing in it. */
    void install() {
      sluice.configure("");
      sluice.start();
      lab.await(
          "sluice to respond",
          () -> !sluice.query("status").get("plane").get("kind").text().isEmpty());
      sluice.configure(text);
    }

    void stopSluice() {
      sluice.process().terminate(Lab.AWAIT_TIMEOUT);
    }

    /** Waits until sluice forwards, and returns the plane's status. */
    LenientJson awaitPlane(String kind) {
      sluice.process().awaitLog("3 services added", Lab.AWAIT_TIMEOUT.multipliedBy(3));
      LenientJson plane = sluice.query("status").get("plane");
      assertThat(plane.get("kind").text()).isEqualTo(kind);
      return plane;
    }

    void replaceInFile(String old, String replacement) {
      sluice.configure(text.replace(old, replacement));
    }

    void restoreFile() {
      sluice.configure(text);
    }

    void awaitKernel(String options, String expected) {
      String[] command = ("ipvsadm " + options).split(" ", -1);
      lab.await(host + " to list " + expected, () -> host.exec(command).contains(expected));
    }

    /** Waits until the kernel's IPVS knows every open connection of the office. */
    void awaitKernelConnections() {
      List<String> clients =
          office
              .exec("ss", "-Htn", "state", "established", "dst", VIP)
              .lines()
              .map(line -> line.strip().split("\\s+", -1)[2])
              .map(local -> OFFICE + local.substring(local.lastIndexOf(':')) + " ")
              .toList();
      assertThat(clients).isNotEmpty();
      lab.await(
          host + " to know " + clients,
          () -> clients.stream().allMatch(host.exec("ipvsadm", "-Lnc")::contains));
    }
  }

  void startWithKeepalived() {
    lb1.startKeepalived();
    lb2.startKeepalived();
    awaitMaster(lb1);
    lb1.awaitKernel("-L --daemon", "master sync daemon");
    lb2.awaitKernel("-L --daemon", "backup sync daemon");
  }

  /** Waits until only this director has the VIP, and every service answers the office. */
  void awaitMaster(Director master) {
    Director other = master.equals(lb1) ? lb2 : lb1;
    lab.await(
        master.host + " to be the master", () -> master.host.holds(VIP) && !other.host.holds(VIP));
    for (int port : List.of(DIRECT, MARKED, NAT)) {
      lab.await("port " + port + " to answer", () -> isServed(office, port));
    }
  }

  static boolean isServed(LabHost client, int port) {
    try (Socket socket = LabSockets.connect(client, null, VIP, port, 1_000)) {
      socket.setSoTimeout(5_000);
      socket.getOutputStream().write('\n');
      return socket.getInputStream().read() == '\n';
    } catch (IOException _) {
      return false;
    }
  }

  /** Opens connections to the first ports, which send five lines a second. */
  HeldConnections busy(int ports) {
    return HeldConnections.hold(office, VIP, DIRECT, ports, CONNECTIONS_PER_PORT);
  }

  /** Opens connections to the first ports, which stay silent after their first line. */
  HeldConnections idle(int ports) {
    HeldConnections held = busy(ports);
    held.pause();
    return held;
  }

  /** Asserts that all these connections still work, and closes them. */
  static void assertKept(String what, HeldConnections held) {
    held.resume();
    assertThat(held.kept().values())
        .as("%s: %s", what, held.log())
        .containsOnly(CONNECTIONS_PER_PORT);
  }

  private static String file(int priority, String secondService) {
    String service =
        "virtual_server %s {\n  lb_algo rr\n  lb_kind %s\n  protocol TCP\n  real_server %s %d {\n  }\n}\n";
    // The long interval keeps a slow guest from failing over by itself.
    return """
    global_defs {
      lvs_sync_daemon eth0 inst web
    }
    vrrp_instance web {
      state %s
      interface eth0
      virtual_router_id 51
      priority %d
      advert_int 2
      virtual_ipaddress {
        %s/24
      }
    }
    """
            .formatted(priority > 100 ? "MASTER" : "BACKUP", priority, VIP)
        + service.formatted(VIP + " " + DIRECT, "DR", "10.98.1.11", DIRECT)
        + service.formatted(secondService, "DR", "10.98.1.11", MARKED)
        + service.formatted(VIP + " " + NAT, "NAT", NAT_SERVER, NAT);
  }
}
