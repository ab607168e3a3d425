package dev.sluice.lab;

import static dev.sluice.lab.Phrases.phrases;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.scenarios.ConfigBlocks;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** {@code sluice switchover}: the addresses go to the other director, and back. */
@Tag("netns")
@ExtendWith(LabExtension.class)
@Order(1)
class SwitchoverTest {
  private static final String VIP = "10.98.0.100";
  private static final int HELD_PORT = 8000;
  private static final int HELD = 20;
  private static final int CLIENTS = 3;
  private static final int ROUNDS = 2;

  private static Host host(Lab lab, Segment lan, String name, int number) {
    return lan.join(lab.host(name), "10.98.0." + number + "/24");
  }

  private static String pair(int priority, Path key) {
    String reals = "10.98.0.11 10.98.0.12";
    return ConfigBlocks.connectionSync(key, "10.98.0.1", "10.98.0.2")
        + ConfigBlocks.instance(priority, "1", VIP + "/24")
        + ConfigBlocks.service(VIP, "DR", "TCP_CHECK {\n    }", reals.split(" ", -1))
        + ConfigBlocks.service(VIP, "DR", "TCP_CHECK {\n    }", reals.split(" ", -1))
            .replace(" 80 {", " " + HELD_PORT + " {");
  }

  @Test
  @Tag("xdp")
  void thereAndBackNobodyLosesAnything(Lab lab) throws Exception {
    Segment lan = lab.segment("lan");
    Host client = host(lab, lan, "client", 9);
    for (int i = 1; i <= 2; i++) {
      Host web = host(lab, lan, "web0" + i, 10 + i).hideVip(VIP);
      WebServer.start(web, 80, 200);
      HeldConnections.serve(web, HELD_PORT, 1);
    }
    Path key = lab.folder("key").resolve("sync.key");
    Director a = Director.of(host(lab, lan, "a", 1), Requirements.sluice(), pair(150, key));
    Director b = Director.of(host(lab, lan, "b", 2), Requirements.sluice(), pair(100, key));
    SyncKey.writeTo(key);
    a.start();
    a.awaitMaster("web", VIP);
    for (String real : List.of("10.98.0.11", "10.98.0.12")) {
      a.awaitRealEverywhere(real, "up");
    }
    refused(a.verb("switchover", "web"), "10.98.0.2 does not answer");
    assertThat(a.holds(VIP)).isTrue();

    b.start();
    b.awaitInStep();
    b.awaitRealEverywhere("10.98.0.11", "up");
    b.awaitRealEverywhere("10.98.0.12", "up");
    b.awaitBackupOf("web", "10.98.0.1");
    refused(
        b.verb("switchover", "web"),
        "web is BACKUP here, not MASTER: run this command on the master, 10.98.0.1");
    refused(a.verb("switchover", "web", "--to", "10.98.0.7"), "names no director 10.98.0.7");
    refused(a.verb("switchover", "web", "--back"), "web is not drained here");

    HeldConnections holder = HeldConnections.hold(client, VIP, HELD_PORT, 1, HELD);
    List<Probe> probes = new ArrayList<>();
    for (int i = 0; i < CLIENTS; i++) {
      probes.add(Probe.start(client, new Probe.Plan(VIP, 80, "/", 0, 10_000, 0)));
    }
    awaitAnswers(probes, 300);
    for (int round = 0; round < ROUNDS; round++) {
      a.awaitSuccessor();
      done(a.verb("switchover", "web"), "10.98.0.2 is MASTER of web after ");
      lab.await("b to have the address", () -> b.holds(VIP));
      assertThat(a.holds(VIP)).isFalse();
      done(backOnceInSync(a), "this director is MASTER of web after ");
      assertThat(a.holds(VIP)).isTrue();
      awaitAnswers(probes, 300);
    }
    // These clients take a whole processor.
    for (Probe probe : probes) {
      Probe.Summary all = probe.summary(Long.MIN_VALUE);
      assertThat(all.failures()).as("%s%n%s", all, lab.logs(60)).isEmpty();
      probe.kill();
    }

    a.awaitSuccessor();
    done(a.verb("switchover", "web"), "10.98.0.2 is MASTER");
    b.process().awaitLog("BACKUP -> MASTER (priority 100): switchover by ", Lab.PATIENCE);
    a.process().awaitLog("MASTER -> BACKUP (priority 150): switchover by ", Lab.PATIENCE);
    standsBackUntilItIsCalled(a);
    done(backOnceInSync(a), "this director is MASTER of web after ");
    assertThat(holder.kept()).containsExactly(Map.entry(HELD_PORT, HELD));

    a.awaitSuccessor();
    done(a.verb("switchover", "web"), "10.98.0.2 is MASTER");
    b.process().kill();
    a.awaitMaster("web", VIP);
    assertThat(a.verb("status").out()).doesNotContain("drained for");
  }

  /** Through adverts of a lower master, a reload and a restart. */
  private static void standsBackUntilItIsCalled(Director director) {
    assertThat(director.verb("status").out()).contains("drained for");
    assertThat(director.verb("reload").status()).isZero();
    director.process().terminate(Lab.PATIENCE);
    director.start();
    director.awaitInStep();
    director.awaitRealEverywhere("10.98.0.12", "up");
    long heard = advertsReceived(director);
    director.host().lab().await("an election's time", () -> advertsReceived(director) > heard + 4);
    assertThat(director.process().log()).doesNotContain("-> MASTER");
  }

  private static long advertsReceived(Director director) {
    return director.vrrp("web").get("counters").get("advert_received").number();
  }

  @Test
  @Tag("rest")
  void besideKeepalivedItIsForced(Lab lab) {
    Director.Program keepalived = Requirements.keepalived();
    Segment lan = lab.segment("lan");
    Director a =
        Director.of(
            host(lab, lan, "a", 1),
            Requirements.sluice(),
            ConfigBlocks.instance(150, "1", VIP + "/24"));
    Director b =
        Director.of(
            host(lab, lan, "b", 2), keepalived, ConfigBlocks.instance(100, "1", VIP + "/24"));
    a.start();
    a.awaitMaster("web", VIP);
    refused(
        a.verb("switchover", "web"),
        "use --force to leave the addresses to any router that responds");

    Command.Result alone = a.verb("switchover", "web", "--force");
    assertThat(alone.status()).as(alone.err()).isEqualTo(1);
    assertThat(alone.err()).contains("no other router took over");
    assertThat(a.vrrpState("web")).isEqualTo("MASTER");

    b.start();
    lab.await("keepalived to listen", () -> b.process().log().contains("Entering BACKUP STATE"));
    done(a.verb("switchover", "web", "--force"), "10.98.0.2 is MASTER of web after ");
    lab.await("keepalived to have the address", () -> b.holds(VIP) && !a.holds(VIP));
    done(a.verb("switchover", "web", "--back"), "this director is MASTER of web");
    lab.await("keepalived to yield", () -> a.holds(VIP) && !b.holds(VIP));
  }

  /** The clients can starve sync for seconds, and a return is refused while it lags. */
  private static Command.Result backOnceInSync(Director director) {
    return Await.value(
        "sync to catch up",
        Lab.PATIENCE,
        () ->
            Optional.of(director.verb("switchover", "web", "--back"))
                .filter(result -> !result.err().contains("not all in sync")),
        () -> director.verb("get", "peers").out());
  }

  private static void awaitAnswers(List<Probe> probes, int count) {
    probes.forEach(probe -> probe.awaitAnswers(count, Lab.PATIENCE));
  }

  private static void done(Command.Result result, String text) {
    assertThat(result.status()).as(result.out() + result.err()).isZero();
    assertThat(result.out()).has(phrases(text));
  }

  private static void refused(Command.Result result, String reason) {
    assertThat(result.status()).as(result.out() + result.err()).isEqualTo(3);
    assertThat(result.err()).has(phrases(reason));
  }
}
