package dev.sluice.lab;

import static dev.sluice.scenarios.DirectorPair.VIP;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.scenarios.ConfigBlocks;
import dev.sluice.scenarios.DirectorPair;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Isolated;

/** The loop of docs/how-to/rolling-deployment.md as printed, under 1,000 requests a second. */
@Tag("netns")
@Tag("xdp")
@ExtendWith(LabExtension.class)
@Isolated("connections have to reach the backup within a second")
@Tag("rest")
class RollingDeploymentTest {
  private static final List<String> SERVERS = List.of("web1", "web2", "web3");
  private static final long SECOND = 1_000_000_000;

  private final Map<String, LabHost> hosts = new HashMap<>();
  private final Map<String, LabNginx> running = new HashMap<>();
  private final Lab lab;
  private final Path work;

  RollingDeploymentTest(Lab lab) {
    this.lab = lab;
    this.work = lab.folder("work");
  }

  @Test
  void losesNothingWithASwitchoverAndAKilledMasterInTheMiddle() throws IOException {
    Requirements.nginx();

    Files.write(work.resolve("download"), new byte[3_000_000]);
    var pair = new DirectorPair(lab, Requirements.sluice());
    for (String name : SERVERS) {
      hosts.put(name, pair.server(name, address(name)));
      install(name, "old");
    }
    SyncKey.writeTo(pair.key);
    pair.configure(priority -> file(priority, pair.key));
    pair.start();
    LabDirector a = pair.a;
    LabDirector b = pair.b;

    long began = System.nanoTime();
    long killed;
    long takenOver;
    var load =
        new HttpLoad(pair.client, VIP)
            .add(10, "/", Duration.ofMillis(10), Duration.ofMillis(300))
            .add(6, "/download", Duration.ofMillis(10), Duration.ofSeconds(1));
    try (load) {
      lab.await("clients at all servers", () -> load.answers().size() == 2 * SERVERS.size());
      LabProcess loop = startRunbook(a);
      awaitDrain(b, "web1");
      a.runCommand("switchover", "web").orThrow();
      deploy(loop, "web1");

      awaitDrain(b, "web2");
      killed = System.nanoTime();
      b.process().kill();
      a.awaitMaster("web", VIP);
      takenOver = System.nanoTime();
      deploy(loop, "web2");
      deploy(loop, "web3");
      lab.await("the loop to end", () -> !loop.alive());
      assertThat(loop.exitStatus()).as(loop.log()).isZero();
      lab.await(
          "all servers to get clients again",
          () -> SERVERS.stream().allMatch(s -> load.answers().containsKey("/ " + s + "-new")));
    }

    assertThat(load.failures())
        .as("failures of connections that did not begin during the takeover")
        .filteredOn(one -> one.openedNanos() < killed || one.openedNanos() > takenOver)
        .isEmpty();
    assertThat(load.completed())
        .as("connections that outlived the master")
        .anyMatch(one -> one.openedNanos() < killed - SECOND && one.closedNanos() > takenOver);

    long requests = load.answers().values().stream().mapToLong(Long::longValue).sum();
    long seconds = (System.nanoTime() - began) / SECOND;
    assertThat(requests / seconds)
        .as("requests a second, with the wait for the last downloads")
        .isGreaterThan(700);
    System.out.printf(
        "%d requests in %d s; %d failed at the kill%n", requests, seconds, load.failures().size());
  }

  private static String address(String server) {
    return "10.98.0.1" + server.substring(3);
  }

  private static String file(int priority, Path key) {
    String servers =
        SERVERS.stream()
            .map(server ->
                "real_server %s 80 {\nname %s\nHTTP_GET {\nurl {\npath /\n}\nretry 0\n}\n}\n"
                    .formatted(address(server), server))
            .collect(Collectors.joining());
    // The entries of connections that ended at the killed master hold a drain up for drain_idle.
    return ConfigBlocks.connectionSync(key, DirectorPair.A, DirectorPair.B)
            .replace("}", "share_changes\n}")
        + ConfigBlocks.instance(priority, "0.5", VIP + "/24")
        + "virtual_server %s 80 {\ndelay_loop 1\nlb_algo rr\nlb_kind DR\nprotocol TCP\ndrain_idle 5\n%s}\n"
            .formatted(VIP, servers);
  }

  private void install(String server, String release) {
    String http =
        """
        server {
          listen 80;
          keepalive_requests 300;
          add_header X-Release %s-%s;
          location = / { return 200 "hello"; }
          location = /download { root %s; limit_rate 500k; keepalive_timeout 0; }
        }
        """
            .formatted(server, release, work);
    running.put(
        server, LabNginx.start(Objects.requireNonNull(hosts.get(server)), "0.0.0.0", 80, http));
  }

  /** Its command {@code deploy} asks this test to do the work. */
  private LabProcess startRunbook(LabDirector on) throws IOException {
    String page =
        Files.readString(Requirements.repository().resolve("docs/how-to/rolling-deployment.md"));
    String loop = page.split("```sh\n", 2)[1].split("```", 2)[0];
    Path deploy =
        Files.writeString(
            work.resolve("deploy"),
            "#!/bin/sh\ntouch $1.asked\nuntil [ -e $1.done ]; do sleep 0.1; done\n");
    Files.setPosixFilePermissions(deploy, PosixFilePermissions.fromString("rwxr-xr-x"));
    return on.host()
        .start(
            "runbook",
            List.of("env", "-C", work.toString(), "sh", "-c", loop),
            Map.of(
                "PATH",
                Requirements.launcher().getParent() + ":" + System.getenv("PATH"),
                "SLUICE_RUNTIME_DIR",
                on.runtimeDirectory().toString()));
  }

  private void awaitDrain(LabDirector on, String server) {
    lab.await(
        server + " to drain at " + on, () -> on.realState(address(server)).equals("draining"));
  }

  /** Kills the server, so that any connection that is left fails. */
  private void deploy(LabProcess loop, String server) throws IOException {
    lab.await(
        "the turn of " + server,
        () -> !loop.alive() || Files.exists(work.resolve(server + ".asked")));
    assertThat(loop.alive()).as(loop.log()).isTrue();
    Objects.requireNonNull(running.get(server)).process().kill();
    install(server, "new");
    Files.createFile(work.resolve(server + ".done"));
  }
}
