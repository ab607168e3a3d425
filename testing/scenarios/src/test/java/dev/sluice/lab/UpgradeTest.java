package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import dev.sluice.scenarios.DirectorPair;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Isolated;

/** Upgrades a pair under traffic from the previous release, and takes it back. */
@Tag("long")
@Tag("netns")
@Tag("xdp")
@Isolated("building the previous release takes all processors")
@ExtendWith(LabExtension.class)
class UpgradeTest {
  private static final String VIP = DirectorPair.VIP;
  private static final String SPARE = "10.98.0.13";
  private static final int HELD_PORT = 8000;
  private static final int HELD = 50;
  private static final int NO_HISTORY = 3;
  private static final String FILE =
      """
      cluster {
        key %s
        director a 10.98.0.1
        director b 10.98.0.2
      }
      api {
        listen 127.0.0.1:9180
      }
      vrrp_instance web {
        virtual_router_id 51
        virtual_ipaddress {
          10.98.0.100/24
        }
        virtual_ipaddress_excluded {
          10.98.0.101/24
        }
      }
      virtual_server 10.98.0.100 80 {
        lb_algo wrr
        lb_kind DR
        real_server 10.98.0.11 80 {
          weight %d
        }
        real_server 10.98.0.12 80 { }
        real_server 10.98.0.13 80 { }
      }
      virtual_server 10.98.0.100 8000 {
        lb_kind DR
        real_server 10.98.0.11 8000 { }
        real_server 10.98.0.12 8000 { }
      }
      virtual_server 10.98.0.100 8080 {
        lb_kind FNAT
        real_server 10.98.0.11 80 { }
        real_server 10.98.0.12 80 { }
      }
      """;

  private Lab lab;
  private DirectorPair pair;
  private HttpTrafficProbe clients;
  private final List<HeldConnections> held = new ArrayList<>();
  private final List<String> steps = new ArrayList<>();
  private final List<String> blocks = new ArrayList<>();
  private final Map<LabDirector, List<String>> tokens = new HashMap<>();
  private int weight = 1;
  private String ssh;

  /** When a daemon last ended. In the end, that was the last one of this version. */
  private long lastExit;

  @Test
  void noRequestConnectionOrSettingIsLost(Lab given) throws IOException {
    Requirements.tool("curl", "curl");
    Path previous = previousRelease();
    lab = given;
    startPair(previous);
    pair.a.runCommand("maintenance", "server", SPARE).orThrow();
    pair.both().forEach(LabDirector::awaitTable);
    clients =
        HttpTrafficProbe.start(pair.client, new HttpTrafficProbe.Plan(VIP, 80, "/", 20, 10_000, 0));
    HttpTrafficProbe fullNat =
        startProxy(42, 8, new HttpTrafficProbe.Plan(VIP, 8080, "/", 0, 10_000, 0));
    List<HttpTrafficProbe> probes =
        List.of(
            clients,
            startProxy(41, 8, new HttpTrafficProbe.Plan(VIP, 80, "/", 0, 10_000, 0)),
            fullNat,
            // Its ports rest long enough to get another server, and some are always open.
            startProxy(43, 1000, new HttpTrafficProbe.Plan(VIP, 80, "/drip/3", 10, 10_000, 0)));
    change(pair.a);
    String released = version(pair.a);

    // Each director makes a change while its peer has the other version.
    replace(pair.b, Requirements.launcher(), true);
    assertThat(version(pair.b)).isNotEqualTo(released);
    change(pair.b);
    change(pair.a);
    replace(pair.a, Requirements.launcher(), true);
    change(pair.a);

    // The package replaces a master in place if no peer is fit, so that way is tested, too.
    replace(pair.a, previous, false);
    replace(pair.a, Requirements.launcher(), false);
    replace(pair.b, previous, true);
    replace(pair.a, previous, true);
    assertThat(pair.both()).extracting(UpgradeTest::version).containsOnly(released);
    pair.a.runCommand("rollback", "--all", ssh).orThrow();
    weight--;
    assertSettings();

    List<String> failures = new ArrayList<>();
    for (HttpTrafficProbe probe : probes) {
      for (HttpTrafficProbe.Sample sample : probe.awaitOutcomes(Lab.AWAIT_TIMEOUT)) {
        // In a move between two daemons of 0.4.0, full NAT loses ports that are reused at once.
        if (!sample.ok() && !(probe.equals(fullNat) && sample.startNanos() - lastExit > 0)) {
          Instant at = Instant.now().plusNanos(sample.startNanos() - System.nanoTime());
          failures.add("%s client %d: %s".formatted(at, probes.indexOf(probe), sample));
        }
      }
      System.out.println(probe.summary(Long.MIN_VALUE));
    }
    assertThat(failures).as(() -> String.join("\n", steps)).isEmpty();
    for (HttpTrafficProbe probe : probes) {
      assertThat(probe.summary(Long.MIN_VALUE).perServer()).containsOnlyKeys("web1", "web2");
    }
    for (HeldConnections connections : held) {
      assertThat(connections.kept()).as(connections::log).containsEntry(HELD_PORT, HELD);
    }
  }

  /** Starts a client that has only so many ports. */
  private HttpTrafficProbe startProxy(int number, int ports, HttpTrafficProbe.Plan plan) {
    LabHost proxy = pair.lan.join(lab.host("proxy" + number), "10.98.0." + number + "/24");
    proxy.sysctl("net.ipv4.ip_local_port_range", "40000 " + (39_999 + ports));
    return HttpTrafficProbe.start(proxy, plan);
  }

  private static Path previousRelease() {
    String tool = Requirements.repository().resolve("tools/previous-release").toString();
    ExternalCommand.Result built = ExternalCommand.run(List.of(tool), "", Duration.ofMinutes(30));
    assumeFalse(built.status() == NO_HISTORY, built::err);
    return Path.of(built.orThrow().strip());
  }

  private void startPair(Path version) throws IOException {
    // The last word is the runtime directory, beside which a link selects each director's version.
    Path launcher = lab.folder("bin").resolve("sluice");
    Files.writeString(
        launcher, "#!/bin/sh\nfor last; do :; done\nexec \"$last/../installed\" \"$@\"\n");
    assertThat(launcher.toFile().setExecutable(true)).isTrue();
    pair = new DirectorPair(lab, new LabDirector.Program.Sluice(launcher));
    SyncKey.writeTo(pair.key);
    for (int n = 1; n <= 3; n++) {
      LabHost server = pair.server("web" + n, "10.98.0.1" + n);
      // Without TIME_WAIT, a server resets each segment that is meant for another.
      server.sysctl("net.ipv4.tcp_max_tw_buckets", "0");
      LabWebServer.start(server, 80, 100);
      HeldConnections.serve(server, HELD_PORT, 1);
    }
    for (LabDirector director : pair.both()) {
      director.host().sysctl("net.ipv4.ip_forward", "1");
      install(director, version);
      tokens.put(director, new ArrayList<>());
    }
    pair.configure(_ -> FILE.formatted(pair.key, weight));
    pair.start();

    Path standIn = lab.folder("bin").resolve("ssh");
    Files.writeString(
        standIn,
        "#!/bin/sh\ncase $* in *%s*) exec %s ;; *) exec %s ;; esac\n"
            .formatted(DirectorPair.A, agent(pair.a, launcher), agent(pair.b, launcher)));
    assertThat(standIn.toFile().setExecutable(true)).isTrue();
    ssh = "--ssh=" + standIn;
  }

  private static String agent(LabDirector director, Path launcher) {
    String command = launcher + " apply --agent - --runtime-dir " + director.runtimeDirectory();
    return String.join(" ", director.host().inside(List.of(command)));
  }

  private static void install(LabDirector director, Path version) throws IOException {
    Path link = Files.createDirectories(director.runtimeDirectory()).resolveSibling("installed");
    Files.deleteIfExists(link);
    Files.createSymbolicLink(link, version);
  }

  /** Changes the configuration, and adds an override and a token on one director. */
  private void change(LabDirector director) throws IOException {
    weight++;
    Path file =
        Files.writeString(
            lab.folder("work").resolve(weight + ".conf"), FILE.formatted(pair.key, weight));
    director.runCommand("apply", file.toString(), "--all", ssh).orThrow();
    blocks.add("203.0.113." + weight);
    director.runCommand("block", blocks.getLast()).orThrow();
    tokens
        .get(director)
        .add(director.runCommand("token", "create", "t" + weight).orThrow().strip());
    assertSettings();
  }

  /** Takes the steps of packaging/systemd/replace-daemon. */
  private void replace(LabDirector director, Path version, boolean handsOver) throws IOException {
    held.add(HeldConnections.hold(pair.client, VIP, HELD_PORT, 1, HELD));
    pair.a.awaitSuccessor();
    steps.add("%s %s gets %s".formatted(Instant.now(), director.host().name(), version));
    install(director, version);
    director.runCommand("reload", "--dry-run").orThrow();
    if (handsOver) {
      director.runCommand("drain", "director", "--until-restart").orThrow();
      assertThat(director.holds(VIP)).isFalse();
    }
    LabProcess replaced = director.process();
    director.host().run("sh", "-c", "kill -s RTMIN+3 " + replaced.pid()).orThrow();
    lab.await("the daemon to end", () -> !replaced.alive());
    lastExit = System.nanoTime();
    director.start();
    pair.awaitInSync(DirectorPair.FIRST_SERVER, DirectorPair.SECOND_SERVER);
    clients.awaitResponses(50, Lab.AWAIT_TIMEOUT);
    assertSettings();
  }

  private void assertSettings() {
    for (LabDirector director : pair.both()) {
      director.awaitOutput("get blocks", blocks.toArray(String[]::new));
      assertThat(director.configurationFile()).content().contains("weight " + weight);
      assertThat(director.realState(SPARE)).isEqualTo("maintenance");
      for (String token : tokens.get(director)) {
        lab.await(
            "the API to accept a token",
            () -> RecordedStatesTest.httpStatus(director, token).equals("200"));
        assertThat(RecordedStatesTest.httpStatus(director, token + "x")).isEqualTo("401");
      }
      assertThat(director.query("status").get("problems").items())
          .extracting(problem -> problem.get("code").text())
          .noneMatch(code -> code.startsWith("state_") || code.equals("peer_too_old"));
    }
  }

  private static String version(LabDirector director) {
    return director.query("status").get("version").text();
  }
}
