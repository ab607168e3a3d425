package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.scenarios.JavaProgram;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The building blocks, on a client and two web servers. */
@Tag("netns")
@ExtendWith(LabExtension.class)
class LabTest {

  @Test
  void clientReachesAServerAndTheCountersSeeIt(Lab lab) {
    VirtualSwitch segment = lab.segment("lan");
    LabHost client = segment.join(lab.host("client"), "10.77.0.9/24");
    LabHost web = segment.join(lab.host("web01"), "10.77.0.1/24");
    LabWebServer.start(web, 80, 5_000);
    DeviceCounters before = web.counters("eth0");
    DeviceCounters atSwitch = segment.counters(web);

    HttpTrafficProbe.Summary all = HttpTrafficProbe.runSequentially(client, "10.77.0.1", 80, 20);

    assertThat(all.perServer()).containsExactly(java.util.Map.entry("web01", 20));
    assertThat(all.failed()).isZero();
    DeviceCounters passed = web.counters("eth0").since(before);
    assertThat(passed.txBytes()).isGreaterThan(20 * 5_000);
    assertThat(passed.rxBytes()).isBetween(20 * 60L, 20 * 5_000L);
    assertThat(segment.counters(web).since(atSwitch).txBytes()).isGreaterThanOrEqualTo(20 * 5_000);
  }

  @Test
  @Tag("rest")
  void aKilledServerLeavesNoClientWaiting(Lab lab) {
    VirtualSwitch segment = lab.segment("lan");
    LabHost client = segment.join(lab.host("client"), "10.77.0.9/24");
    LabHost web = segment.join(lab.host("web01"), "10.77.0.1/24");
    // The clients keep the server so busy that some kills meet it while it accepts a connection.
    var plan = new HttpTrafficProbe.Plan("10.77.0.1", 80, "/", 1, 5_000, 0);
    HttpTrafficProbe probe = HttpTrafficProbe.start(client, plan);
    for (int round = 0; round < 200; round++) {
      LabThreads server = LabWebServer.start(web, 80, 0);
      probe.awaitResponses(3, Lab.AWAIT_TIMEOUT);
      server.kill();
    }

    assertThat(probe.awaitOutcomes(Lab.AWAIT_TIMEOUT))
        .filteredOn(sample -> sample.detail().startsWith(HttpProbeRequester.TIMEOUT))
        .isEmpty();
  }

  @Test
  void aHiddenVipIsServedButNotAnswered(Lab lab) {
    VirtualSwitch segment = lab.segment("lan");
    LabHost client = segment.join(lab.host("client"), "10.77.0.9/24");
    LabHost web = segment.join(lab.host("web01"), "10.77.0.1/24").hideVip("10.77.0.100");
    LabWebServer.start(web, 80, 0);

    HttpTrafficProbe hidden =
        HttpTrafficProbe.start(
            client, new HttpTrafficProbe.Plan("10.77.0.100", 80, "/", 0, 500, 1));
    hidden.awaitDone(Lab.AWAIT_TIMEOUT);
    assertThat(hidden.samples(Long.MIN_VALUE)).singleElement().matches(sample -> !sample.ok());

    // Told where the VIP is, the client reaches it: only ARP was silent.
    String mac =
        LenientJson.parse(web.ip("-j", "link", "show", "dev", "eth0"))
            .items()
            .getFirst()
            .get("address")
            .text();
    client.ip("neigh", "replace", "10.77.0.100", "lladdr", mac, "dev", "eth0");
    assertThat(HttpTrafficProbe.runSequentially(client, "10.77.0.100", 80, 3).failed()).isZero();
  }

  @Test
  void cutAndIsolatedHostsDifferByTheirCarrier(Lab lab) {
    VirtualSwitch segment = lab.segment("lan");
    LabHost client = segment.join(lab.host("client"), "10.77.0.9/24");
    LabHost web = segment.join(lab.host("web01"), "10.77.0.1/24");
    LabWebServer.start(web, 80, 0);
    HttpTrafficProbe probe =
        HttpTrafficProbe.start(client, new HttpTrafficProbe.Plan("10.77.0.1", 80, "/", 20, 300, 0));
    probe.awaitResponses(3, Lab.AWAIT_TIMEOUT);

    segment.isolate(web);
    assertThat(web.ip("link", "show", "dev", "eth0")).contains("LOWER_UP");
    awaitFailure(probe);
    segment.readmit(web);
    probe.awaitResponses(3, Lab.AWAIT_TIMEOUT);

    segment.cut(web);
    lab.await(
        "the carrier to go", () -> web.ip("link", "show", "dev", "eth0").contains("NO-CARRIER"));
    awaitFailure(probe);
    segment.reconnect(web);
    probe.awaitResponses(3, Lab.AWAIT_TIMEOUT);
  }

  @Test
  void aKilledServerRefusesEndsItsConnectionsAndCanStartAgain(Lab lab) {
    LabHost host = lab.host("web01");
    LabThreads server = LabWebServer.start(host, 80, 0);
    try (var download = LongLivedConnection.open(host, "127.0.0.1", 80)) {
      download.awaitMore(Lab.AWAIT_TIMEOUT);
      server.kill();
      assertThat(LabSockets.get(host, null, "127.0.0.1", 80, 30_000)).isEqualTo("refused");
      lab.await("the download to end", () -> download.endReason().equals("the server ended it"));
    }
    LabWebServer.start(host, 80, 0);
    assertThat(HttpTrafficProbe.runSequentially(host, "127.0.0.1", 80, 1).perServer())
        .containsOnlyKeys("web01");
  }

  @Test
  void threadsEndWithTheirLab() {
    Requirements.root();
    try (Lab lab = Lab.open()) {
      LabHost host = lab.host("mortal-threads");
      HeldConnections.serve(host, 80, 1);
      HeldConnections.hold(host, "127.0.0.1", 80, 1, 3).pause();
      assertThat(threadsOf("mortal-threads")).as("a listener, and both ends of each").isEqualTo(7);
    }
    Await.until("the threads to end", Lab.AWAIT_TIMEOUT, () -> threadsOf("mortal-threads") == 0);
  }

  private static long threadsOf(String host) {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().startsWith(host + "-"))
        .count();
  }

  @Test
  void nothingIsLeftBehind() {
    Requirements.root();
    long pid;
    String prefix;
    java.nio.file.Path folder;
    try (Lab lab = Lab.open()) {
      prefix = lab.prefix();
      folder = lab.folder("x");
      LabHost host = lab.segment("lan").join(lab.host("a"), "10.77.0.1/24");
      // Deaf to SIGTERM, and with a child: both must go.
      LabProcess deaf =
          host.start("deaf", List.of("sh", "-c", "trap '' TERM; echo up; sleep 1000; sleep 1000"));
      deaf.awaitLog("up", Lab.AWAIT_TIMEOUT);
      pid = deaf.pid();
    }
    assertThat(ProcessHandle.of(pid)).isEmpty();
    assertThat(ExternalCommand.run(List.of("ip", "netns", "list")).out())
        .doesNotContain(prefix + "-");
    assertThat(Files.exists(folder)).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"INT", "TERM"})
  @Tag("rest")
  void nothingIsLeftBehindWhenInterrupted(String signal, Lab lab) {
    LabHost host = lab.host("runner");
    List<String> command = JavaProgram.command(InterruptedLab.class, GuestTest.FLAGS, List.of());
    LabProcess program = host.start("interrupted", command);
    program.awaitLog("lab slc", Lab.AWAIT_TIMEOUT);
    String[] words =
        program
            .log()
            .lines()
            .filter(line -> line.startsWith("lab slc"))
            .findFirst()
            .orElse("")
            .split(" ", -1);

    program.signal(signal);

    Await.until("the interrupted program to end", Lab.AWAIT_TIMEOUT, () -> !program.alive());
    assertThat(ExternalCommand.run(List.of("ip", "netns", "list")).out())
        .doesNotContain(words[1] + "-");
    assertThat(Files.exists(java.nio.file.Path.of(words[2]))).isFalse();
    assertThat(ProcessHandle.of(Long.parseLong(words[3]))).isEmpty();
  }

  @Test
  void aProcessThatEndsEarlyIsReportedWithItsWords(Lab lab) {
    LabHost host = lab.host("a");
    LabProcess process = host.start("false", List.of("sh", "-c", "echo no such thing; exit 3"));
    assertThatThrownBy(() -> process.awaitLog("ready", Lab.AWAIT_TIMEOUT))
        .isInstanceOf(LabException.class)
        .hasMessageContaining("ended with 3 ")
        .hasMessageContaining("no such thing");
  }

  private static void awaitFailure(HttpTrafficProbe probe) {
    long now = System.nanoTime();
    Await.until(
        "a failed request",
        Lab.AWAIT_TIMEOUT,
        () -> probe.samples(now).stream().anyMatch(sample -> !sample.ok()));
  }
}
