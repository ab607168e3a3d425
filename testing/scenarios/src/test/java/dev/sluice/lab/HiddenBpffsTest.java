package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.scenarios.ConfigBlocks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Somebody mounts another bpffs over the one in which the running plane is pinned. The daemon has a
 * mount namespace of its own, so that the machine's bpffs stays as it is.
 */
@Tag("netns")
@Tag("xdp")
@ExtendWith(LabExtension.class)
@Tag("long")
class HiddenBpffsTest {
  private static final String VIP = "10.98.1.100";
  private static final String FIRST = "10.98.1.11";
  private static final String SECOND = "10.98.1.12";
  private static final String MOUNT = "mount -t bpf bpf /sys/fs/bpf";

  /** A larger plane would stand behind the running one, and no change would reach the packets. */
  @Test
  void aPlaneThatCannotBeFoundStaysAndIsObeyed(Lab lab) throws IOException {
    Requirements.tool("unshare", "util-linux");
    VirtualSwitch lan = lab.segment("lan");
    LabHost client = lan.join(lab.host("client"), "10.98.1.9/24");
    LabHost host = lan.join(lab.host("director"), "10.98.1.1/24").address("eth0", VIP + "/32");
    LabWebServer.start(lan.join(lab.host("web01"), FIRST + "/24").hideVip(VIP), 80, 0);
    LabWebServer.start(lan.join(lab.host("web02"), SECOND + "/24").hideVip(VIP), 80, 0);
    LabDirector director =
        LabDirector.sluice(host, launcher(lab), configuration(65_536, FIRST)).start();
    awaitOnly(director, client, FIRST, "web01");

    String namespace = "--mount=/proc/" + director.process().pid() + "/ns/mnt";
    ExternalCommand.run(List.of("nsenter", namespace, "sh", "-c", MOUNT)).orThrow();
    director.configure(configuration(131_072, FIRST));
    director.reload();
    director
        .process()
        .awaitLog(
            "could not be enlarged: its files in /sys/fs/bpf cannot be found", Lab.AWAIT_TIMEOUT);

    director.configure(configuration(131_072, SECOND));
    director.reload();
    awaitOnly(director, client, SECOND, "web02");

    // Full NAT needs tables that this plane lacks.
    host.sysctl("net.ipv4.ip_forward", "1");
    director.configure(configuration(131_072, FIRST).replace("DR", "FNAT"));
    assertThat(director.runCommand("reload").out()).contains("could not be enlarged");
    ExternalCommand.run(List.of("nsenter", namespace, "umount", "/sys/fs/bpf")).orThrow();
    lab.await(
        "the next attempt",
        () -> !director.runCommand("status").out().contains("could not be enlarged"));
    awaitOnly(director, client, FIRST, "web01");
  }

  private static void awaitOnly(LabDirector director, LabHost client, String server, String name) {
    director.awaitReal(server, "up");
    HttpTrafficProbe.Summary summary = HttpTrafficProbe.runSequentially(client, VIP, 80, 10);
    assertThat(summary.failures()).isEmpty();
    assertThat(summary.perServer()).containsOnlyKeys(name);
  }

  private static Path launcher(Lab lab) throws IOException {
    Path wrapper =
        Files.writeString(
            lab.folder("launcher").resolve("sluice"),
            """
            #!/bin/sh
            exec unshare --mount --propagation private sh -c '%s && exec %s "$@"' sh "$@"
            """
                .formatted(MOUNT, Requirements.launcher()));
    Files.setPosixFilePermissions(wrapper, PosixFilePermissions.fromString("rwxr-xr-x"));
    return wrapper;
  }

  private static String configuration(int connections, String server) {
    return "lvs_settings {\n  connections %d\n}\n".formatted(connections)
        + ConfigBlocks.service(VIP, "DR", "TCP_CHECK {\n}", server);
  }
}
