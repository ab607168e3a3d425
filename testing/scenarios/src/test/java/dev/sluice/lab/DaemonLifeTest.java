package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Traffic while the daemon is killed, started again, reloaded and stopped. */
@Tag("netns")
@Tag("xdp")
@ExtendWith(LabExtension.class)
@Tag("rest")
class DaemonLifeTest {
  /** Each step begins with the daemon that the step before has left. */
  @Test
  void trafficOutlivesReloadsAKillAndAnUpgradeAndEndsWithAStop(Lab lab) throws IOException {
    DirectRouting net = DirectRouting.serving(lab);
    aBrokenFileChangesNothing(net);
    aChangedFileTouchesOnlyWhatChanged(net);

    net.director.configure(DirectRouting.configuration(DirectRouting.WEIGHTS));
    net.director.runCommand("reload").orThrow();
    net.awaitServing();
    killAndStart(false, net);
    killAndStart(true, net);
    sigtermRemovesVipsAndServices(net);
  }

  @Test
  @Tag("long")
  void aFullHeapIsACrashThatKeepsForwarding(Lab lab) throws IOException {
    LoggedExceptions.allow(lab);
    DirectRouting net = DirectRouting.serving(lab);
    net.director.process().kill();
    net.director.environment("SLUICE_JAVA_OPTS", "-XX:MaxRAM=128m").start();
    net.awaitServing();
    assertThat(net.director.runCommand("metrics").out())
        .as("a limit of about half the memory")
        .containsPattern("(?m)^sluice_heap_limit_bytes [56]\\d{7}$")
        .containsPattern("(?m)^sluice_heap_used_bytes \\d{7,8}$");

    String tooMuch = ("# " + "x".repeat(97) + "\n").repeat(600_000);
    net.director.configure(Files.readString(net.director.configurationFile()) + tooMuch);
    net.director.reload();
    lab.await("the daemon to end", () -> !net.director.process().alive());

    assertThat(net.director.process().log()).contains("OutOfMemoryError");
    assertThat(net.director.process().exitStatus())
        .as("SIGALRM, after which systemd restarts")
        .isEqualTo(142);
    assertThat(net.director.holds(DirectRouting.VIP)).isTrue();
    assertThat(HttpTrafficProbe.runSequentially(net.client, DirectRouting.VIP, 80, 6).failures())
        .isEmpty();
  }

  /**
   * @param upgraded the next one is of a version with other tables
   */
  private static void killAndStart(boolean upgraded, DirectRouting net) throws IOException {
    HttpTrafficProbe probe = net.load();
    LongLivedConnection download = LongLivedConnection.open(net.client, DirectRouting.VIP, 80);
    net.lab.onClose("the download", download::close);
    download.awaitMore(Lab.AWAIT_TIMEOUT);
    long start = System.nanoTime();

    net.director.process().kill();
    probe.awaitResponses(100, Lab.AWAIT_TIMEOUT);
    assertThat(probe.summary(start).failures()).as("without a daemon").isEmpty();
    download.awaitMore(Lab.AWAIT_TIMEOUT);

    if (upgraded) {
      PinnedPlaneDirectories.changeLayout(net.director.host());
    }
    net.director.start();
    net.awaitServing();
    assertThat(net.director.query("status").get("plane").get("adopted").text())
        .isEqualTo(Boolean.toString(!upgraded));
    probe.awaitResponses(100, Lab.AWAIT_TIMEOUT);
    assertThat(probe.summary(start).failures()).as("taken over").isEmpty();
    download.awaitMore(Lab.AWAIT_TIMEOUT);

    HttpTrafficProbe.Summary shares = probe.summary(start);
    assertThat(shares.perServer()).containsOnlyKeys("web01", "web02", "web03");
    probe.kill();
    download.close();
  }

  private static void aBrokenFileChangesNothing(DirectRouting net) {
    HttpTrafficProbe probe = net.load();
    long start = System.nanoTime();
    LenientJson before = net.director.status();

    net.director.configure(
        DirectRouting.configuration(DirectRouting.WEIGHTS)
            .replace("virtual_ipaddress {", "virtual_ipaddress"));
    net.director.reload();
    Await.until(
        "the daemon to complain about the file",
        Lab.AWAIT_TIMEOUT,
        () -> net.director.process().log().contains(net.director.configurationFile() + ":"),
        net.director.process()::log);

    probe.awaitResponses(50, Lab.AWAIT_TIMEOUT);
    assertThat(probe.summary(start).failures()).isEmpty();
    assertThat(net.director.holds(DirectRouting.VIP)).isTrue();
    LenientJson after = net.director.status();
    assertThat(after.get("generation").number()).isEqualTo(before.get("generation").number());
    assertUntouched(before, after);
    probe.kill();
  }

  private static void aChangedFileTouchesOnlyWhatChanged(DirectRouting net) {
    HttpTrafficProbe probe = net.load();
    long start = System.nanoTime();
    LenientJson before = net.director.status();

    net.director.configure(
        DirectRouting.configuration(List.of(1, 1, 1)) + DirectRouting.EACH_IN_TURN);
    net.director.reload();
    Await.until(
        "the next generation",
        Lab.AWAIT_TIMEOUT,
        () ->
            net.director.query("status").get("generation").number()
                > before.get("generation").number(),
        net.director.process()::log);
    probe.awaitResponses(50, Lab.AWAIT_TIMEOUT);
    assertThat(probe.summary(start).failures()).isEmpty();
    assertUntouched(before, net.director.status());
    probe.kill();

    HttpTrafficProbe.Summary even =
        HttpTrafficProbe.runSequentially(net.client, DirectRouting.VIP, 80, 30);
    assertThat(even.perServer()).isEqualTo(DirectRouting.exactShares(30, 1, 1, 1));

    // A server that is no longer configured gets no new request.
    net.director.configure(DirectRouting.configuration(List.of(1, 1)) + DirectRouting.EACH_IN_TURN);
    net.director.reload();
    Await.until(
        "web03 to leave the table",
        Lab.AWAIT_TIMEOUT,
        () -> net.director.realState(DirectRouting.REALS.get(2)).isEmpty(),
        net.director.process()::log);
    net.director.awaitTable();
    HttpTrafficProbe.Summary two =
        HttpTrafficProbe.runSequentially(net.client, DirectRouting.VIP, 80, 30);
    assertThat(two.failures()).isEmpty();
    assertThat(two.perServer()).isEqualTo(DirectRouting.exactShares(30, 1, 1));
  }

  private static void sigtermRemovesVipsAndServices(DirectRouting net) {
    assertThat(HttpTrafficProbe.runSequentially(net.client, DirectRouting.VIP, 80, 6).failures())
        .isEmpty();

    net.director.process().terminate(Lab.AWAIT_TIMEOUT);

    assertThat(net.director.process().exitStatus()).isZero();
    assertThat(net.director.holds(DirectRouting.VIP)).isFalse();
    // Without trouble the log has no error, and nothing of what the daemon tried on its own at the
    // start.
    assertThat(net.director.process().log().lines())
        .isNotEmpty()
        .noneMatch(line -> line.contains(" error ") || line.contains("rehears"));
    // With the VIP put back by hand, its host's own stack answers, and it has nothing on port 80:
    // no service is left.
    net.director.host().address("eth0", DirectRouting.VIP + "/24");
    HttpTrafficProbe refused =
        HttpTrafficProbe.start(
            net.client, new HttpTrafficProbe.Plan(DirectRouting.VIP, 80, "/", 0, 2_000, 1));
    refused.awaitDone(Lab.AWAIT_TIMEOUT);
    assertThat(refused.summary(Long.MIN_VALUE).failures())
        .singleElement()
        .asString()
        .contains("refused");
  }

  @Test
  @Tag("long")
  void anEmptyFileRemovesWhatAKilledDaemonLeft(Lab lab) {
    DirectRouting net = DirectRouting.serving(lab);
    net.director.process().kill();
    assertThat(net.director.holds(DirectRouting.VIP)).isTrue();

    net.director.configure("");
    net.director.start();

    Await.until(
        "the address to go",
        Lab.AWAIT_TIMEOUT,
        () -> !net.director.holds(DirectRouting.VIP),
        net.director.process()::log);
  }

  /**
   * The daemon reckons these times from two clocks at each question, so they may differ a little.
   */
  private static void assertUntouched(LenientJson before, LenientJson after) {
    Map<String, Instant> then = sinces(before);
    Map<String, Instant> now = sinces(after);
    assertThat(now).containsOnlyKeys(then.keySet());
    then.forEach((who, since) ->
        assertThat(now.get(who)).as(who).isCloseTo(since, within(500, ChronoUnit.MILLIS)));
  }

  /**
   * Since when each instance is in its state and each check has its verdict: what an untouched
   * thing keeps.
   */
  private static Map<String, Instant> sinces(LenientJson status) {
    var all = new HashMap<String, Instant>();
    status
        .get("vrrp")
        .items()
        .forEach(each -> all.put(each.get("name").text(), Instant.parse(each.get("since").text())));
    status.get("services").items().stream()
        .flatMap(service -> service.get("reals").items().stream())
        .forEach(real ->
            all.put(
                real.get("address").text(), Instant.parse(real.get("check").get("since").text())));
    return all;
  }
}
