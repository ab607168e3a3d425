package dev.sluice.lab;

import static dev.sluice.lab.Phrases.phrases;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.scenarios.ConfigBlocks;
import dev.sluice.scenarios.DenyingFirewall;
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
@Tag("rest")
class SwitchoverTest {
  private static final String VIP = "10.98.0.100";
  private static final int HELD_PORT = 8000;
  private static final int HELD = 20;
  private static final int CLIENTS = 3;
  private static final int ROUNDS = 2;

  private static LabHost host(Lab lab, VirtualSwitch lan, String name, int number) {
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
    VirtualSwitch lan = lab.segment("lan");
    LabHost client = host(lab, lan, "client", 9);
    for (int i = 1; i <= 2; i++) {
      LabHost web = host(lab, lan, "web0" + i, 10 + i).hideVip(VIP);
      LabWebServer.start(web, 80, 200);
      HeldConnections.serve(web, HELD_PORT, 1);
    }
    Path key = lab.folder("key").resolve("sync.key");
    LabDirector a =
        LabDirector.of(
            DenyingFirewall.on(host(lab, lan, "a", 1)), Requirements.sluice(), pair(150, key));
    LabDirector b =
        LabDirector.of(
            DenyingFirewall.on(host(lab, lan, "b", 2)), Requirements.sluice(), pair(100, key));
    SyncKey.writeTo(key);
    a.start();
    a.awaitMaster("web", VIP);
    for (String real : List.of("10.98.0.11", "10.98.0.12")) {
      a.awaitRealEverywhere(real, "up");
    }
    refused(a.runCommand("switchover", "web"), "10.98.0.2 does not answer");
    assertThat(a.holds(VIP)).isTrue();

    b.start();
    b.awaitInSync();
    b.awaitRealEverywhere("10.98.0.11", "up");
    b.awaitRealEverywhere("10.98.0.12", "up");
    b.awaitBackupOf("web", "10.98.0.1");
    refused(
        b.runCommand("switchover", "web"),
        "web is BACKUP here, not MASTER: run this command on the master, 10.98.0.1");
    refused(a.runCommand("switchover", "web", "--to", "10.98.0.7"), "names no director 10.98.0.7");
    refused(a.runCommand("switchover", "web", "--back"), "web is not drained here");

    HeldConnections holder = HeldConnections.hold(client, VIP, HELD_PORT, 1, HELD);
    List<HttpTrafficProbe> probes = new ArrayList<>();
    for (int i = 0; i < CLIENTS; i++) {
      probes.add(
          HttpTrafficProbe.start(client, new HttpTrafficProbe.Plan(VIP, 80, "/", 0, 10_000, 0)));
    }
    awaitAnswers(probes, 300);
    for (int round = 0; round < ROUNDS; round++) {
      a.awaitSuccessor();
      done(a.runCommand("switchover", "web"), "10.98.0.2 is MASTER of web after ");
      lab.await("b to have the address", () -> b.holds(VIP));
      assertThat(a.holds(VIP)).isFalse();
      done(backOnceInSync(a), "this director is MASTER of web after ");
      assertThat(a.holds(VIP)).isTrue();
      awaitAnswers(probes, 300);
    }
    // These clients take a whole processor.
    for (HttpTrafficProbe probe : probes) {
      HttpTrafficProbe.Summary all = probe.summary(Long.MIN_VALUE);
      assertThat(all.failures()).as("%s%n%s", all, lab.logs(60)).isEmpty();
      probe.kill();
    }

    a.awaitSuccessor();
    done(a.runCommand("switchover", "web"), "10.98.0.2 is MASTER");
    b.process().awaitLog("BACKUP -> MASTER (priority 100): switchover by ", Lab.AWAIT_TIMEOUT);
    a.process().awaitLog("MASTER -> BACKUP (priority 150): switchover by ", Lab.AWAIT_TIMEOUT);
    standsBackUntilItIsCalled(a);
    done(backOnceInSync(a), "this director is MASTER of web after ");
    assertThat(holder.kept()).containsExactly(Map.entry(HELD_PORT, HELD));

    a.awaitSuccessor();
    done(a.runCommand("switchover", "web"), "10.98.0.2 is MASTER");
    b.process().kill();
    a.awaitMaster("web", VIP);
    assertThat(a.runCommand("status").out()).doesNotContain("drained for");
  }

  /** Through adverts of a lower master, a reload and a restart. */
  private static void standsBackUntilItIsCalled(LabDirector director) {
    assertThat(director.runCommand("status").out()).contains("drained for");
    assertThat(director.runCommand("reload").status()).isZero();
    director.process().terminate(Lab.AWAIT_TIMEOUT);
    director.start();
    director.awaitInSync();
    director.awaitRealEverywhere("10.98.0.12", "up");
    long heard = advertsReceived(director);
    director.host().lab().await("an election's time", () -> advertsReceived(director) > heard + 4);
    assertThat(director.process().log()).doesNotContain("-> MASTER");
  }

  private static long advertsReceived(LabDirector director) {
    return director.vrrp("web").get("counters").get("advert_received").number();
  }

  @Test
  void besideKeepalivedItIsForced(Lab lab) {
    LabDirector.Program keepalived = Requirements.keepalived();
    VirtualSwitch lan = lab.segment("lan");
    LabDirector a =
        LabDirector.of(
            DenyingFirewall.on(host(lab, lan, "a", 1)),
            Requirements.sluice(),
            ConfigBlocks.instance(150, "1", VIP + "/24"));
    LabDirector b =
        LabDirector.of(
            DenyingFirewall.on(host(lab, lan, "b", 2)),
            keepalived,
            ConfigBlocks.instance(100, "1", VIP + "/24"));
    a.start();
    a.awaitMaster("web", VIP);
    refused(
        a.runCommand("switchover", "web"),
        "use --force to leave the addresses to any router that responds");

    ExternalCommand.Result alone = a.runCommand("switchover", "web", "--force");
    assertThat(alone.status()).as(alone.err()).isEqualTo(1);
    assertThat(alone.err()).contains("no other router took over");
    assertThat(a.vrrpState("web")).isEqualTo("MASTER");

    b.start();
    lab.await("keepalived to listen", () -> b.process().log().contains("Entering BACKUP STATE"));
    done(a.runCommand("switchover", "web", "--force"), "10.98.0.2 is MASTER of web after ");
    lab.await("keepalived to have the address", () -> b.holds(VIP) && !a.holds(VIP));
    done(a.runCommand("switchover", "web", "--back"), "this director is MASTER of web");
    lab.await("keepalived to yield", () -> a.holds(VIP) && !b.holds(VIP));
  }

  /** The clients can starve sync for seconds, and a return is refused while it lags. */
  private static ExternalCommand.Result backOnceInSync(LabDirector director) {
    return Await.value(
        "sync to catch up",
        Lab.AWAIT_TIMEOUT,
        () ->
            Optional.of(director.runCommand("switchover", "web", "--back"))
                .filter(result -> !result.err().contains("not all in sync")),
        () -> director.runCommand("get", "peers").out());
  }

  private static void awaitAnswers(List<HttpTrafficProbe> probes, int count) {
    probes.forEach(probe -> probe.awaitResponses(count, Lab.AWAIT_TIMEOUT));
  }

  private static void done(ExternalCommand.Result result, String text) {
    assertThat(result.status()).as(result.out() + result.err()).isZero();
    assertThat(result.out()).has(phrases(text));
  }

  private static void refused(ExternalCommand.Result result, String reason) {
    assertThat(result.status()).as(result.out() + result.err()).isEqualTo(3);
    assertThat(result.err()).has(phrases(reason));
  }
}
