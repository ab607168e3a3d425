package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.NetworkNamespace;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Isolated;

/** The README's file, unchanged on both directors: a power cut, the return, and a drain. */
@Tag("netns")
@Tag("xdp")
@Isolated("a master that has no processor for 0.6 s may no longer be master")
@ExtendWith(LabExtension.class)
@Tag("rest")
class ClusterPairTest {
  static final String FILE =
      """
      cluster {
        key /etc/sluice/sync.key
        director lb1 192.0.2.11
        director lb2 192.0.2.12
      }
      vrrp_instance web {
        virtual_router_id 51
        virtual_ipaddress {
          192.0.2.10/24
        }
      }
      virtual_server 192.0.2.10 80 {
        lb_kind DR
        real_server 192.0.2.21 80 { }
        real_server 192.0.2.22 80 { }
      }
      """;
  private static final String VIP = "192.0.2.10";
  private static final int CONNECTIONS = 200;
  private static final int PATIENT_MILLIS = 30_000;
  private static final int IMPATIENT_MILLIS = 20;

  @Test
  void clientsSurviveAPowerCutTheReturnAndADrain(Lab lab) throws Exception {
    assertThat(Requirements.repository().resolve("README.md")).content().contains(FILE);
    VirtualSwitch lan = lab.segment("lan");
    LabHost client = lan.join(lab.host("client"), "192.0.2.9/24");
    for (int n = 1; n <= 2; n++) {
      HeldConnections.serve(
          lan.join(lab.host("web" + n), "192.0.2.2" + n + "/24").hideVip(VIP), 80, 1);
    }
    Path launcher = launcherWithKey(lab);
    LabDirector lb1 =
        LabDirector.sluice(lan.join(lab.host("lb1"), "192.0.2.11/24"), launcher, FILE);
    LabDirector lb2 =
        LabDirector.sluice(lan.join(lab.host("second"), "192.0.2.12/24"), launcher, FILE);
    awaitPair(lb1.start(), lb2.start());
    lab.await(
        "lb1 to know its peer by name",
        () -> lb1.query("status").get("peers").toString().contains("lb2"));
    HeldConnections held = HeldConnections.hold(client, VIP, 80, 1, CONNECTIONS);
    lab.await("lb2 to know the connections", () -> lb2.connections() >= CONNECTIONS);

    lan.isolate(lb1.host());
    long cut = System.nanoTime();
    lab.await("a new connection", () -> failure(client, IMPATIENT_MILLIS).isEmpty());
    System.out.printf("no new connection for %d ms%n", (System.nanoTime() - cut) / 1_000_000);
    loseMemory(lb1);

    List<String> results = new CopyOnWriteArrayList<>();
    try (var arrivals = Executors.newSingleThreadScheduledExecutor()) {
      var _ =
          arrivals.scheduleWithFixedDelay(
              () -> results.add(failure(client, PATIENT_MILLIS)), 0, 20, TimeUnit.MILLISECONDS);
      lan.readmit(lb1.host());
      lb1.start();
      lab.await(
          "lb1 to wait",
          () -> lb1.query("status").toString().contains("none of the directors' addresses"));
      lb1.host().address("eth0", "192.0.2.11/24");
      awaitPair(lb1, lb2);

      lb1.runCommand("drain", "director").orThrow();
      lb2.awaitMaster("web", VIP);
      int enough = results.size() + 20;
      lab.await("requests after the drain", () -> results.size() >= enough);
    }
    assertThat(results).as("%s", lab.logs(60)).containsOnly("");
    assertThat(held.kept()).as("%s", lab.logs(60)).isEqualTo(Map.of(80, CONNECTIONS));
  }

  /** Runs sluice with a private /etc that has the key. */
  private static Path launcherWithKey(Lab lab) throws IOException {
    Path etc = lab.folder("etc");
    SyncKey.writeTo(Files.createDirectory(etc.resolve("sluice")).resolve("sync.key"));
    Path script = lab.folder("bin").resolve("sluice");
    Files.writeString(
        script,
        """
        #!/bin/sh
        exec unshare --mount sh -ec '
          mount -t overlay -o lowerdir=%s:/etc none /etc
          exec "$0" "$@"' '%s' "$@"
        """
            .formatted(etc, Requirements.launcher()));
    return Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));
  }

  private static void awaitPair(LabDirector master, LabDirector backup) {
    master.awaitMaster("web", VIP);
    backup.awaitBackupOf("web", "192.0.2.11");
    for (LabDirector director : List.of(master, backup)) {
      director.awaitInSync();
      director.awaitReal("192.0.2.21", "up");
      director.awaitReal("192.0.2.22", "up");
    }
  }

  /** Leaves what a machine has early in its boot: no daemon, no tables and no address. */
  private static void loseMemory(LabDirector director) {
    director.process().kill();
    PinnedPlaneDirectories.remove(director.host().namespaceFile());
    director.host().ip("-4", "address", "flush", "dev", "eth0");
  }

  /** Why a new connection was not served; empty: it was. */
  private static String failure(LabHost client, int connectMillis) {
    try {
      return NetworkNamespace.in(
          client.namespaceFile(),
          () -> {
            try (var socket = new Socket()) {
              socket.connect(new InetSocketAddress(VIP, 80), connectMillis);
              socket.setSoTimeout(PATIENT_MILLIS);
              socket.getOutputStream().write('?');
              return socket.getInputStream().read() == '?' ? "" : "closed without an answer";
            }
          });
    } catch (Exception e) {
      return e.toString();
    }
  }
}
