package dev.sluice.lab;

import static dev.sluice.lab.SyncedPair.SERVERS;
import static dev.sluice.lab.SyncedPair.VIP;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.scenarios.ConfigBlocks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Each director of a pair knows how the other stands, says so, and acts on it. */
@Tag("netns")
@Tag("xdp")
@ExtendWith(LabExtension.class)
@Tag("rest")
class WatchfulPairTest {
  private static final String SERVICE = "shop (" + VIP + ":80/tcp)";

  /** Twice a round of checks with its margin: a master that wanted to give way has done so. */
  private static final int ADVERTS = 24;

  private static SyncedPair start(Lab lab, String... lines) {
    return new SyncedPair(
            lab,
            priority ->
                ConfigBlocks.instance(priority, "0.5", VIP + "/24", lines)
                    + SyncedPair.service(VIP)
                        .replace("lb_algo", "name shop\nlb_algo")
                        .replace(SERVERS[0] + " 80 {", SERVERS[0] + " 80 {\nname web1"))
        .start();
  }

  @Test
  @Tag("long")
  void driftAnEditedFileAndADeadPeerAreTrouble(Lab lab) throws IOException {
    SyncedPair pair = start(lab);
    LabDirector a = pair.a;
    LabDirector b = pair.b;
    awaitState(a, "services", "same");
    assertThat(a.runCommand("diff", "--peer").orThrow())
        .contains("b (" + SyncedPair.B + ") has the same");
    for (LabDirector director : List.of(a, b)) {
      lab.await("a calm status within 80 columns", () -> isCalmAndNarrow(director));
    }

    b.runCommand("set", "real", SERVERS[0], "weight", "5").orThrow();
    Files.writeString(b.configurationFile(), "# edited\n", StandardOpenOption.APPEND);
    ExternalCommand.Result diff = a.runCommand("diff", "--peer");
    assertThat(diff.status()).as(diff.err()).isEqualTo(3);
    assertThat(diff.out())
        .contains(SERVICE)
        .containsPattern("web1 \\(" + SERVERS[0] + ":80\\) +weight 1 +weight 5");

    awaitState(a, "services", "different");
    awaitState(b, "services", "different");
    a.awaitOutput(
        "status", SERVICE + " differs", "sluice 0.", "its Trouble: " + b.configurationFile());
    b.awaitOutput(
        "metrics",
        "sluice_config_edited 1",
        "sluice_peer_drifted_services{peer=\"" + SyncedPair.A + "\"} 1");

    b.runCommand("reset", "real", SERVERS[0]).orThrow();
    b.reload();
    lab.await("the trouble to end", () -> warnings(a).isEmpty() && warnings(b).isEmpty());
    a.awaitOutput("metrics", "sluice_vrrp_backups{instance=\"web\"} 1");

    a.process().signal("KILL");
    b.awaitMaster("web", VIP);
    b.awaitOutput("status", "a does not answer on the sync port: there is no known backup");
    b.awaitOutput("metrics", "sluice_vrrp_backups{instance=\"web\"} 0");
    assertThat(b.runCommand("diff", "--peer").status()).isEqualTo(1);
  }

  @Test
  void aMasterThatLosesItsServersStepsDown(Lab lab) {
    Requirements.tool("nft", "nftables");
    SyncedPair pair = start(lab, "track_quorum");
    LabDirector a = pair.a;
    LabDirector b = pair.b;

    refuseChecks(pair, SyncedPair.A);
    b.awaitMaster("web", VIP);
    lab.await("a to release the address", () -> !a.holds(VIP));
    assertThat(pair.serves(VIP)).isTrue();
    a.awaitOutput("status", "web does not preempt (track_quorum: " + SERVICE + " has lost");
    awaitAdverts(lab, a);

    pair.servers.forEach(server -> server.exec("nft", "flush ruleset"));
    a.awaitMaster("web", VIP);
    assertThat(pair.serves(VIP)).isTrue();
    a.process().awaitLog("track_quorum: " + SERVICE + " has lost", Lab.AWAIT_TIMEOUT);
  }

  /** Only a backup under a master that stays receives so many adverts. */
  private static void awaitAdverts(Lab lab, LabDirector backup) {
    LongSupplier received =
        () -> backup.vrrp("web").get("counters").get("advert_received").number();
    long before = received.getAsLong();
    lab.await("more adverts at " + backup, () -> received.getAsLong() > before + ADVERTS);
  }

  /** From now on the servers refuse the checks of this director alone. */
  private static void refuseChecks(SyncedPair pair, String director) {
    for (LabHost server : pair.servers) {
      server.exec(
          "nft",
          "flush ruleset; add table inet f; add chain inet f in { type filter hook input priority 0; };"
              + " add rule inet f in ip saddr { %s } tcp dport 80 reject with tcp reset"
                  .formatted(director));
    }
  }

  private static List<String> warnings(LabDirector director) {
    return director.query("status").get("warnings").items().stream()
        .map(LenientJson::text)
        .toList();
  }

  private static void awaitState(LabDirector director, String field, String value) {
    Await.until(
        field + " " + value + " on " + director,
        Lab.AWAIT_TIMEOUT,
        () ->
            director
                .query("status")
                .get("peers")
                .items()
                .getFirst()
                .get("state")
                .get(field)
                .text()
                .equals(value),
        () -> director.status().toString());
  }

  /** The path of the lab's configuration file may be of any length. */
  private static boolean isCalmAndNarrow(LabDirector director) {
    String status = director.runCommand("status").out();
    return status.contains("in sync")
        && !status.contains("Trouble")
        && status
            .lines()
            .allMatch(line ->
                line.length() <= 80 || line.equals(director.configurationFile().toString()));
  }
}
