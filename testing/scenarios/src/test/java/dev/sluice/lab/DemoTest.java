package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.UnsupportedKernelException;
import dev.sluice.linux.process.ProcessEvents;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Isolated;

/** The demo does what it promises: exit status 0 only if all of it happened. */
@Isolated("its client gives up after two seconds")
class DemoTest {
  private final ByteArrayOutputStream shown = new ByteArrayOutputStream();
  private final PrintStream out = new PrintStream(shown, true, StandardCharsets.UTF_8);

  @Test
  void anUnknownWordIsAUsageError() {
    assertThat(Demo.run(out, out, Path.of("sluice"), List.of("circus"))).isEqualTo(2);
    assertThat(shown.toString(StandardCharsets.UTF_8)).contains("'circus'", "usage: sluice demo");
  }

  @Test
  @Tag("netns")
  @Tag("xdp")
  void directors() {
    Requirements.root();
    Requirements.tool("nft", "nftables");
    int status = Demo.run(out, out, Requirements.launcher(), List.of());
    assertThat(status).as(shown.toString(StandardCharsets.UTF_8)).isZero();
  }

  @Test
  @Tag("netns")
  @Tag("nginx")
  @Tag("long")
  void proxies() {
    Requirements.root();
    Requirements.nginx();
    Requirements.tool("curl", "curl");
    int status = Demo.run(out, out, Requirements.launcher(), List.of("nginx"));
    assertThat(status).as(shown.toString(StandardCharsets.UTF_8)).isZero();
  }

  @Test
  @Tag("netns")
  @Tag("xdp")
  @Tag("long")
  void sites() {
    Requirements.root();
    Requirements.tool("bird", "bird2");
    int status = Demo.run(out, out, Requirements.launcher(), List.of("sites"));
    String show = shown.toString(StandardCharsets.UTF_8);
    assertThat(status).as(show).isZero();
    assertThat(show).containsPattern("ok +sluice drain site north .* 0 of 40 downloads lost");
  }

  @Test
  @Tag("netns")
  @Tag("xdp")
  @Tag("long")
  void kubernetes() {
    Requirements.root();
    Path launcher = Requirements.launcher();
    Assumptions.assumeTrue(
        KubernetesCluster.programs(launcher).isPresent(), KubernetesCluster.MISSING);
    int status = Demo.run(out, out, launcher, List.of("kubernetes"));
    assertThat(status).as(shown.toString(StandardCharsets.UTF_8)).isZero();
  }

  /**
   * With the demo's configuration, real keepalived moves the VIP at the same events. The demo's
   * client and web servers are left out: their four JVMs are too much for an emulated processor.
   */
  @Test
  @Tag("netns")
  @Tag("nginx")
  @Tag("keepalived")
  @Tag("long")
  @ExtendWith(LabExtension.class)
  void proxiesWatchedByKeepalived(Lab lab) throws IOException {
    Requirements.nginx();
    Requirements.tool("curl", "curl");
    Director.Program keepalived = keepalivedThatSeesProcesses(lab);
    Segment lan = lab.segment("lan");
    Host first = lan.join(lab.host("director1"), DemoNetwork.DIRECTOR1 + "/24");
    Host second = lan.join(lab.host("director2"), DemoNetwork.DIRECTOR2 + "/24");
    Nginx nginx = ProxyDemo.proxy(first, "nginx1");
    ProxyDemo.proxy(second, "nginx2");
    String preferred = ProxyDemo.configuration("nginx1", 150, DemoNetwork.DIRECTOR2);
    String other = ProxyDemo.configuration("nginx2", 100, DemoNetwork.DIRECTOR1);
    LabProcess watcher = Director.of(first, keepalived, preferred).start().process();
    Director.of(second, keepalived, other).start();
    awaitVip("at first", first, second);

    nginx.process().kill();
    // The script alone would move the VIP, too.
    lab.await("track_process to notice", () -> watcher.log().contains("Quorum lost"));
    awaitVip("after nginx died", second, first);

    nginx.restart();
    awaitVip("after nginx returned", first, second);

    nginx.process().freeze();
    awaitVip("while nginx hangs", second, first);
  }

  private static void awaitVip(String when, Host master, Host backup) {
    Lab lab = master.lab();
    lab.await(
        "only " + master + " to hold the VIP " + when,
        () -> master.holds(DemoNetwork.VIP) && !backup.holds(DemoNetwork.VIP));
  }

  /**
   * Linux has the process connector only in the first network namespace, so keepalived has to start
   * there, and enter its host's namespace by itself.
   */
  private static Director.Program keepalivedThatSeesProcesses(Lab lab) throws IOException {
    Requirements.tool("keepalived", "keepalived");
    try {
      ProcessEvents.open().close();
    } catch (UnsupportedKernelException e) {
      Assumptions.abort(e.getMessage());
    }
    String script =
        """
        #!/bin/sh
        host=$(ip netns identify)
        exec nsenter --net=/proc/%d/ns/net %s --namespace "${host:?}" "$@"
        """
            .formatted(ProcessHandle.current().pid(), Director.Program.keepalived().binary());
    Path launcher = Files.writeString(lab.folder("bin").resolve("keepalived"), script);
    Files.setPosixFilePermissions(launcher, PosixFilePermissions.fromString("rwx------"));
    return new Director.Program.Keepalived(launcher);
  }
}
