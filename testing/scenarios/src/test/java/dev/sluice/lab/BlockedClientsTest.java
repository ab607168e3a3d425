package dev.sluice.lab;

import static dev.sluice.lab.SyncedPair.VIP;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.scenarios.ConfigBlocks;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** {@code sluice block} and {@code max_new_connections_per_client}, through a takeover. */
@Tag("netns")
@Tag("xdp")
@ExtendWith(LabExtension.class)
@Tag("rest")
class BlockedClientsTest {
  private static final String CLIENT = "10.98.0.9";
  private static final String ROGUE = "10.98.0.66";

  @Test
  void blocksAndTheLimitApplyOnWhicheverDirectorIsMaster(Lab lab) throws IOException {
    String service =
        SyncedPair.service(VIP)
            .replace("protocol TCP", "protocol TCP\nmax_new_connections_per_client 2");
    var pair =
        new SyncedPair(
            lab, priority -> ConfigBlocks.instance(priority, "1", VIP + "/24") + service);
    LabHost rogue = pair.lan.join(lab.host("rogue"), ROGUE + "/24");
    for (LabDirector one : pair.both()) {
      String file = Files.readString(one.configurationFile());
      one.configure(file.replace("sync_wait", "share_changes\nsync_wait"));
    }
    LabDirector a = pair.start().a;
    LabDirector b = pair.b;
    HeldConnections open = HeldConnections.hold(rogue, VIP, 80, 1, 1);

    assertThat(a.runCommand("block", "10.98.0.0/24").err()).contains("contains", "--force");
    assertThat(a.runCommand("block", ROGUE, "--for", "soon").status()).isEqualTo(2);
    assertThat(networks(a)).isEmpty();

    // The backup takes the command, and the master drops the packets.
    fail2ban(b, "actionban", "-1");
    lab.await("a to have the block", () -> networks(a).equals(List.of(ROGUE + "/32")));
    // Without actionflush, a stopping fail2ban would run actionunban for each of its addresses.
    fail2ban(b, "actionflush", "-1");
    assertThat(networks(b)).containsExactly(ROGUE + "/32");
    assertBlocked(lab, a, rogue);
    assertThat(a.runCommand("which", ROGUE, VIP + ":80").out()).contains("sluice unblock " + ROGUE);
    assertThat(a.runCommand("status").out()).contains("1 block of clients");
    assertThat(a.runCommand("metrics").out()).contains("\nsluice_blocks 1\n");
    assertLimited(lab, a, pair.client);

    a.process().terminate(Lab.AWAIT_TIMEOUT);
    b.awaitMaster("web", VIP);
    assertBlocked(lab, b, rogue);
    assertLimited(lab, b, pair.client);
    assertThat(open.kept()).as(open::log).isEqualTo(Map.of(80, 1));

    // A daemon that is killed leaves its blocks in the plane, and its successor can end them.
    b.process().kill();
    b.start().awaitMaster("web", VIP);
    assertThat(b.runCommand("get", "blocks").out()).contains(ROGUE + "/32", "until unblocked");
    fail2ban(b, "actionunban", "-1");
    lab.await("the client to be served", () -> connects(rogue));

    fail2ban(b, "actionban", "1");
    b.process().awaitLog(ROGUE + "/32 is blocked until", Lab.AWAIT_TIMEOUT);
    lab.await("the block to expire", () -> networks(b).isEmpty() && connects(rogue));
  }

  private static void assertBlocked(Lab lab, LabDirector master, LabHost rogue) {
    lab.await(
        "a dropped SYN",
        () -> {
          assertThat(connects(rogue)).isFalse();
          return dropped(master, "blocked") > 0;
        });
  }

  /** Each round has more connections than the limit, and they all get through by retrying. */
  private static void assertLimited(Lab lab, LabDirector master, LabHost client) {
    lab.await(
        CLIENT + " to be limited",
        () -> {
          assertThat(HeldConnections.hold(client, VIP, 80, 1, 4).kept()).isEqualTo(Map.of(80, 4));
          return dropped(master, "limited") > 0;
        });
    assertThat(master.runCommand("why", "service", VIP).out()).contains("(limited)", "(blocked)");
  }

  private static boolean connects(LabHost client) {
    return client.run("timeout", "1", "bash", "-c", "</dev/tcp/" + VIP + "/80").status() == 0;
  }

  private static long dropped(LabDirector director, String verdict) {
    return director.query("status").get("plane").get("verdicts").get(verdict).number();
  }

  private static List<String> networks(LabDirector director) {
    return director.query("blocks").get("blocks").items().stream()
        .map(block -> block.get("network").text())
        .toList();
  }

  /** Runs a command of the shipped action, with the tags that fail2ban would fill in. */
  private static void fail2ban(LabDirector director, String action, String seconds)
      throws IOException {
    String command =
        Files.readAllLines(Requirements.repository().resolve("packaging/fail2ban/sluice.conf"))
            .stream()
            .filter(line -> line.startsWith(action + " = "))
            .findFirst()
            .orElseThrow()
            .substring(action.length() + " = ".length())
            .replace("<sluice>", Requirements.launcher().toString())
            .replace("<options>", "--runtime-dir " + director.runtimeDirectory())
            .replace("<ip>", ROGUE)
            .replace("<restored>", "0")
            .replace("<bantime>", seconds);
    director.host().exec("sh", "-c", command);
  }
}
