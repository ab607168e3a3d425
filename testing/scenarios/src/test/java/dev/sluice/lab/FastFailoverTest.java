package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.scenarios.IcmpProbe;
import java.net.Inet4Address;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code fast_failover on}: the master's cable is pulled, with an advert a second. */
@Tag("netns")
@Isolated("a master that has no processor for 0.15 s is no longer master")
@ExtendWith(LabExtension.class)
@Tag("rest")
class FastFailoverTest {
  private static final String VIP = "10.96.0.100";

  /** Three adverts, and what a client waits at least without BFD. */
  private static final int PLAIN_MILLIS = 2000;

  private static String router(int number, int priority, String more) {
    return """
    vrrp_instance web {
      version 3
      interface eth0
      virtual_router_id 51
      priority %d
      advert_int 1
      %s
      virtual_ipaddress {
        %s/24
      }
    }
    """
        .formatted(priority, more.replace("PEER", "10.96.0." + (3 - number)), VIP);
  }

  private static boolean inSession(LabDirector director) {
    return director.query("status").get("bfd").items().stream()
        .anyMatch(session -> session.get("state").text().equals("up"));
  }

  /** The client's outage when the master's cable is pulled, in milliseconds. */
  private static double outage(
      Lab lab, VirtualSwitch lan, LabDirector master, List<LabDirector> backups) {
    LabHost client = lan.join(lab.host("client"), "10.96.0.9/24");
    var probe = new IcmpProbe(client.namespaceFile(), Inet4Address.ofLiteral(VIP));
    try (probe) {
      lab.await("answers", probe::isResponding);
      lan.cut(master.host());
      lab.await("a backup to take over", () -> backups.stream().anyMatch(each -> each.holds(VIP)));
      lab.await("answers again", probe::isResponding);
    }
    return probe.maxGapMillis();
  }

  @Test
  void aPulledCableIsNoticedInATenthOfASecond(Lab lab) {
    pullTheCable("unicast_peer {\nPEER\n}", lab);
  }

  @ParameterizedTest
  @ValueSource(strings = {"fast_release on", ""})
  @Tag("long")
  void alsoWithMulticast(String more, Lab lab) {
    pullTheCable(more, lab);
  }

  private static void pullTheCable(String more, Lab lab) {
    VirtualSwitch lan = lab.segment("lan");
    String lines = "fast_failover on\n" + more;
    LabDirector a =
        LabDirector.of(
                lan.join(lab.host("a"), "10.96.0.1/24"),
                Requirements.sluice(),
                router(1, 150, lines))
            .start();
    LabDirector b =
        LabDirector.of(
                lan.join(lab.host("b"), "10.96.0.2/24"),
                Requirements.sluice(),
                router(2, 100, lines))
            .start();
    a.awaitMaster("web", VIP);
    b.awaitBackupOf("web", "10.96.0.1");
    lab.await("the BFD session", () -> inSession(a) && inSession(b));

    double outage = outage(lab, lan, a, List.of(b));
    System.out.printf("outage with '%s': %.0f ms%n", more.replace('\n', ' '), outage);
    assertThat(outage).as(() -> lab.logs(40)).isLessThan(PLAIN_MILLIS / 2.0);
    b.awaitOutput("why instance web", "BFD lost contact with master 10.96.0.1: MASTER after ");

    lan.reconnect(a.host());
    lab.await("a to be MASTER again", () -> a.isMaster("web", VIP) && !b.holds(VIP));
    lab.await("a session with the new master", () -> inSession(a) && inSession(b));
  }

  @Test
  @Tag("long")
  void ofThreeBackupsOneIsLeft(Lab lab) {
    VirtualSwitch lan = lab.segment("lan");
    List<LabDirector> all = new ArrayList<>();
    for (int i = 1; i <= 4; i++) {
      LabHost host = lan.join(lab.host("r" + i), "10.96.0." + i + "/24");
      String configuration = router(i, 150 - 10 * i, "fast_failover on");
      all.add(LabDirector.of(host, Requirements.sluice(), configuration).start());
    }
    LabDirector master = all.getFirst();
    master.awaitMaster("web", VIP);
    all.subList(1, 4).forEach(backup -> backup.awaitBackupOf("web", "10.96.0.1"));
    lab.await("a BFD session each", () -> all.stream().allMatch(FastFailoverTest::inSession));

    double outage = outage(lab, lan, master, all.subList(1, 4));
    System.out.printf("outage with three backups: %.0f ms%n", outage);
    assertThat(outage).as(() -> lab.logs(40)).isLessThan(PLAIN_MILLIS / 2.0);
    lab.await(
        "r2 to be the only MASTER",
        () ->
            all.subList(1, 4).stream()
                .filter(each -> each.holds(VIP))
                .toList()
                .equals(List.of(all.get(1))));
  }

  @Test
  @Tag("long")
  void aLongGarbageCollectionIsNoFailure(Lab lab) {
    VirtualSwitch lan = lab.segment("lan");
    LabDirector a =
        LabDirector.of(
            lan.join(lab.host("a"), "10.96.0.1/24"),
            Requirements.sluice(),
            router(1, 150, "fast_failover on"));
    // A heap dump prolongs each full collection. A large young generation lets garbage pile up.
    a.environment(
            "SLUICE_JAVA_OPTS",
            "-XX:TieredStopAtLevel=1 -Xms160m -XX:MaxNewSize=128m -XX:NewSize=128m"
                + " -XX:+HeapDumpBeforeFullGC -XX:HeapDumpGzipLevel=1"
                + " -XX:HeapDumpPath="
                + a.configurationFile().getParent())
        .start()
        .awaitMaster("web", VIP);
    LabDirector b =
        LabDirector.of(
                lan.join(lab.host("b"), "10.96.0.2/24"),
                Requirements.sluice(),
                router(2, 100, "fast_failover on"))
            .start();
    b.awaitBackupOf("web", "10.96.0.1");
    lab.await("the BFD session", () -> inSession(a) && inSession(b));

    double earlier = lastPauseSeconds(a);
    lab.await(
        "a collection",
        () -> {
          IntStream.range(0, 100).forEach(_ -> a.status());
          return lastPauseSeconds(a) != earlier;
        });
    assertThat(lastPauseSeconds(a)).as("longer than BFD's timeout").isGreaterThan(0.15);
    assertThat(inSession(a) && inSession(b)).isTrue();
    assertThat(b.process().log()).doesNotContain("BFD lost contact", "-> MASTER");
    lab.await(
        "the configured timeout to apply again",
        () -> b.status().get("bfd").items().getFirst().get("detection_ms").number() == 150);
  }

  private static double lastPauseSeconds(LabDirector director) {
    String name = "sluice_heap_last_pause_seconds ";
    return director
        .runCommand("metrics")
        .orThrow()
        .lines()
        .filter(line -> line.startsWith(name))
        .mapToDouble(line -> Double.parseDouble(line.substring(name.length())))
        .sum();
  }

  @Test
  @Tag("keepalived")
  void withKeepalivedAllIsAsItWas(Lab lab) {
    VirtualSwitch lan = lab.segment("lan");
    LabDirector a =
        LabDirector.of(
                lan.join(lab.host("a"), "10.96.0.1/24"),
                Requirements.keepalived(),
                router(1, 150, ""))
            .start();
    LabDirector b =
        LabDirector.of(
                lan.join(lab.host("b"), "10.96.0.2/24"),
                Requirements.sluice(),
                router(2, 100, "fast_failover on"))
            .start();
    lab.await("a to have the address", () -> a.holds(VIP));
    b.awaitBackupOf("web", "10.96.0.1");
    double outage = outage(lab, lan, a, List.of(b));
    System.out.printf("outage with keepalived as master: %.0f ms%n", outage);
    assertThat(outage).isGreaterThan(PLAIN_MILLIS);
    assertThat(b.process().log()).doesNotContain("WARNING", "BFD");
  }
}
