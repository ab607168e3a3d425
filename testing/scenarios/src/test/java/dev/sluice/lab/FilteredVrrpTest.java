package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Severity;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Isolated;

/** A cluster with the default timers and steady clients, behind a filter for either advert path. */
@Tag("netns")
@Tag("xdp")
@Tag("rest")
@Isolated("it measures takeovers, and a master without a processor for 0.8 s loses its address")
@ExtendWith(LabExtension.class)
class FilteredVrrpTest {
  private static final String VIP = "192.0.2.10";
  private static final String VRRP = "meta l4proto 112";

  /** Three advert intervals and the skew are below this. */
  private static final Duration TAKEOVER = Duration.ofSeconds(1);

  private Lab lab;
  private VirtualSwitch lan;
  private Path key;
  private String file;
  private LabDirector lb1;
  private LabDirector lb2;
  private HttpTrafficProbe probe;
  private long cutAt;

  @BeforeEach
  void needsTools() {
    Requirements.tool("nft", "nftables");
  }

  @Test
  void aFilterForVrrpCausesNoSecondMaster(Lab lab) {
    build(lab);
    startPairAndClients();
    var problems = new LiveProblems(lb2);
    drop(lb2, "input", VRRP);
    Problem notice = problems.awaitRaised(ProblemCode.ADVERTS_FILTERED, "IP protocol 112");
    assertThat(lb2.runCommand("why", "instance", "web").out()).contains("only the copies arrive");
    assertThat(lb2.runCommand("doctor").out()).contains("depends on their copies");
    lab.await(
        "the notice in the log", () -> lab.logs(60).contains("problem adverts_filtered began"));
    lb2.configure(file + "connection_sync {\n  key " + key + "\n  port 8850\n}\n");
    ExternalCommand.Result refused = lb2.runCommand("reload");
    assertThat(refused.status()).isNotZero();
    assertThat(refused.out() + refused.err()).contains("changes the sync port");
    lb2.configure(file);
    lab.await(
        "the notice on lb1",
        () -> lb1.runCommand("status", "--json").out().contains("adverts_filtered"));
    lb1.configure(file + "connection_sync {\n  key " + key + "\n  port 8850\n}\n");
    refused = lb1.runCommand("reload");
    assertThat(refused.out() + refused.err())
        .contains("lb2 gets this master's adverts only as copies");
    lb1.configure(file);
    lb2.host().exec("nft", "delete table inet f");
    problems.awaitEnded(notice);

    for (LabDirector director : List.of(lb1, lb2)) {
      drop(director, "input", VRRP);
      drop(director, "output", VRRP);
    }
    for (String step : List.of("--add", "--drop-old")) {
      lb1.host().exec(Requirements.launcher().toString(), "sync-key", step, key.toString());
      for (LabDirector director : List.of(lb1, lb2)) {
        director.runCommand("reload").orThrow();
        awaitCopies(lb2);
      }
    }
    // The copies wait in the socket of a frozen backup, and count when it resumes.
    lb2.process().signal("STOP");
    long enough = counter(lb1, "send_failed") + 6;
    lab.await("six advert intervals", () -> counter(lb1, "send_failed") >= enough);
    lb2.process().signal("CONT");
    awaitCopies(lb2);
    awaitPair();
    assertThat(counter(lb2, "became_master")).isZero();
    assertOnlyNotices(lb1);

    lb1.runCommand("switchover", "web").orThrow();
    awaitCopies(lb1);
    lb1.runCommand("switchover", "web", "--back").orThrow();
    awaitPair();

    lb1.process().terminate(Lab.AWAIT_TIMEOUT);
    assertThat(lb2.holds(VIP)).isTrue();
    lb1.start();
    awaitPair();
    assertThat(counter(lb1, "became_master")).isOne();
    assertThat(counter(lb2, "became_master")).isEqualTo(2);

    lb2.process().kill();
    lb2.start();
    awaitCopies(lb2);
    awaitPair();
    assertThat(counter(lb2, "became_master")).isZero();

    assertThat(cutPower()).as("%s", lab.logs(60)).isEmpty();
  }

  @Test
  @Tag("long")
  void aFilterForTheUdpPortCausesNoSecondMaster(Lab lab) {
    build(lab);
    drop(lb1, "input", "udp dport 8849");
    drop(lb2, "input", "udp dport 8849");
    startPairAndClients();
    assertThat(lb2.runCommand("why", "instance", "web").out())
        .contains("no answer from 192.0.2.11");
    assertThat(lb2.runCommand("doctor").out())
        .contains("no copies of adverts arrive from 192.0.2.11");
    assertThat(counter(lb2, "became_master")).isZero();
    assertThat(counter(lb2, "copy_used")).isZero();
    // Without records, the backup does not know the connections of the last scan interval.
    assertThat(cutPower()).allMatch(failed -> Math.abs(failed.startNanos() - cutAt) < 200_000_000L);
  }

  private void build(Lab in) {
    lab = in;
    lan = lab.segment("lan");
    for (int n = 1; n <= 2; n++) {
      LabWebServer.start(
          lan.join(lab.host("web" + n), "192.0.2.2" + n + "/24").hideVip(VIP), 80, 0);
    }
    key = lab.folder("key").resolve("sync.key");
    SyncKey.writeTo(key);
    file = ClusterPairTest.FILE.replace("/etc/sluice/sync.key", key.toString());
    lb1 = LabDirector.of(lan.join(lab.host("lb1"), "192.0.2.11/24"), Requirements.sluice(), file);
    lb2 = LabDirector.of(lan.join(lab.host("lb2"), "192.0.2.12/24"), Requirements.sluice(), file);
  }

  private void startPairAndClients() {
    lb1.start().awaitMaster("web", VIP);
    lb2.start();
    awaitPair();
    LabHost client = lan.join(lab.host("client"), "192.0.2.9/24");
    probe = HttpTrafficProbe.start(client, new HttpTrafficProbe.Plan(VIP, 80, "/", 20, 10_000, 0));
    probe.awaitResponses(20, Lab.AWAIT_TIMEOUT);
  }

  private void awaitPair() {
    lb1.awaitMaster("web", VIP);
    lb2.awaitBackupOf("web", "192.0.2.11");
    for (LabDirector director : List.of(lb1, lb2)) {
      director.awaitInSync();
      director.awaitReal("192.0.2.21", "up");
      director.awaitReal("192.0.2.22", "up");
    }
  }

  private static void drop(LabDirector director, String hook, String match) {
    LabHost host = director.host();
    host.exec("nft", "add table inet f");
    host.exec("nft", "add chain inet f %1$s { type filter hook %1$s priority 0; }".formatted(hook));
    host.exec("nft", "add rule inet f %s %s drop".formatted(hook, match));
  }

  private static long counter(LabDirector director, String name) {
    return director.vrrp("web").get("counters").get(name).number();
  }

  /** Waits for longer than a backup would wait for a silent master. */
  private void awaitCopies(LabDirector backup) {
    long enough = Math.max(0, counter(backup, "copy_used")) + 5;
    lab.await("copies to arrive", () -> counter(backup, "copy_used") >= enough);
  }

  private static void assertOnlyNotices(LabDirector director) {
    assertThat(new LiveProblems(director).all()).allMatch(p -> p.severity() == Severity.NOTICE);
  }

  /** Returns the requests that have failed since the start. */
  private List<HttpTrafficProbe.Sample> cutPower() {
    lan.isolate(lb1.host());
    cutAt = System.nanoTime();
    Instant cut = Instant.now();
    lab.await("lb2 to take over", () -> lb2.vrrpState("web").equals("MASTER"));
    Duration took = Duration.between(cut, Instant.parse(lb2.vrrp("web").get("since").text()));
    probe.awaitResponses(100, Lab.AWAIT_TIMEOUT);
    List<HttpTrafficProbe.Sample> samples = probe.awaitOutcomes(Lab.AWAIT_TIMEOUT);
    System.out.printf("takeover after %d ms, %d requests%n", took.toMillis(), samples.size());
    assertThat(took).isLessThan(TAKEOVER);
    return samples.stream().filter(sample -> !sample.ok()).toList();
  }
}
