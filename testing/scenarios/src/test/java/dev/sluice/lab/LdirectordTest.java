package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Debian's ldirectord, which adds its services only once, drives our ipvsadm. */
@Tag("netns")
@Tag("long")
@ExtendWith(LabExtension.class)
class LdirectordTest {
  private static final String VIP = "10.90.0.100";

  private static final String SETTINGS =
      """
      supervised=yes
      checkinterval=1
      quiescent=no
      virtual=10.90.0.100:80
      \treal=10.90.0.11:80 gate
      \treal=10.90.0.12:80 gate
      \tscheduler=rr
      \tprotocol=tcp
      \tchecktype=connect
      """;

  @Test
  void itsServicesSurviveARestart(Lab lab) throws IOException {
    driveThroughARestart(lab, "xdp");
  }

  static void driveThroughARestart(Lab lab, String plane) throws IOException {
    Requirements.tool("ldirectord", "ldirectord");
    VirtualSwitch lan = lab.segment("lan");
    LabHost host = lan.join(lab.host("director"), "10.90.0.1/24").address("eth0", VIP + "/24");
    LabHost client = lan.join(lab.host("client"), "10.90.0.9/24");
    LabWebServer.start(lan.join(lab.host("one"), "10.90.0.11/24").hideVip(VIP), 80, 0);
    LabThreads two =
        LabWebServer.start(lan.join(lab.host("two"), "10.90.0.12/24").hideVip(VIP), 80, 0);
    LabDirector director =
        LabDirector.sluice(
                host, Requirements.launcher(), "global_defs {\n lvs_plane " + plane + "\n}\n")
            .start();
    director.awaitOutput("ipvsadm -Ln", "IP Virtual Server");

    LabProcess ldirectord = startLdirectord(lab, director);
    director.awaitOutput("ipvsadm -Ln", "10.90.0.11:80", "10.90.0.12:80");
    lab.await("both servers", () -> answers(client).equals(Set.of("one", "two")));

    director.process().terminate(Lab.AWAIT_TIMEOUT);
    assertThat(answers(client)).as("a stop ends the forwarding").containsExactly("");
    director.start();
    director.awaitTable();
    assertThat(answers(client)).as("%s", lab.logs(30)).containsExactlyInAnyOrder("one", "two");

    two.kill();
    lab.await(
        "ldirectord to remove the dead server",
        () -> !director.runCommand("ipvsadm", "-Ln").out().contains("10.90.0.12:80"));
    assertThat(answers(client)).containsExactly("one");
    assertThat(ldirectord.alive()).isTrue();
  }

  /** Only ldirectord sees sluice as /sbin/ipvsadm. */
  private static LabProcess startLdirectord(Lab lab, LabDirector director) throws IOException {
    Path folder = lab.folder("ldirectord");
    Files.writeString(
        folder.resolve("lab.cf"), "logfile=\"%s/log\"\n%s".formatted(folder, SETTINGS));
    Files.setPosixFilePermissions(
        Files.writeString(
            folder.resolve("ipvsadm"),
            "#!/bin/sh\nexec %s ipvsadm --runtime-dir %s \"$@\"\n"
                .formatted(Requirements.launcher(), director.runtimeDirectory())),
        PosixFilePermissions.fromString("rwxr-xr-x"));
    String start =
        "mount --bind $0/ipvsadm /sbin/ipvsadm && mount -t tmpfs lab /run && exec ldirectord $0/lab.cf start";
    return director
        .host()
        .start("ldirectord", List.of("unshare", "-m", "sh", "-c", start, folder.toString()));
  }

  /** Returns the servers that answer four requests, and an empty name for a failed one. */
  private static Set<String> answers(LabHost client) {
    String request =
        "exec 3<>/dev/tcp/%s/80; printf 'GET / HTTP/1.0\\r\\n\\r\\n' >&3; grep -Eo '^(one|two)' <&3"
            .formatted(VIP);
    return Stream.generate(() -> client.run("timeout", "20", "bash", "-c", request).out().strip())
        .limit(4)
        .collect(Collectors.toSet());
  }
}
