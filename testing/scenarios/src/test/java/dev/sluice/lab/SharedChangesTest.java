package dev.sluice.lab;

import static dev.sluice.lab.Phrases.phrases;
import static dev.sluice.lab.SyncedPair.SECOND_VIP;
import static dev.sluice.lab.SyncedPair.SERVERS;
import static dev.sluice.lab.SyncedPair.VIP;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.scenarios.ConfigBlocks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** {@code share_changes}: a change on one director is active on both. */
@Tag("netns")
@Tag("xdp")
@ExtendWith(LabExtension.class)
@Tag("rest")
class SharedChangesTest {
  private static final String LINE = "share_changes\n";

  @Test
  void aChangeReachesThePeerAlsoIfThatWasAway(Lab lab) throws IOException {
    var pair =
        new SyncedPair(
            lab,
            priority ->
                ConfigBlocks.instance(priority, "1", VIP + "/24") + SyncedPair.service(VIP));
    LabDirector a = pair.a;
    LabDirector b = pair.b;
    String withoutLine = Files.readString(b.configurationFile());
    String withLine = withoutLine.replace("sync_wait", LINE + "sync_wait");
    a.configure(Files.readString(a.configurationFile()).replace("sync_wait", LINE + "sync_wait"));
    pair.start();

    // b gets the line late, and with it the change.
    lab.await(
        "a to miss the line", () -> warnings(a).anyMatch(text -> text.contains("does not share")));
    assertThat(succeeds(a, "drain", "real", SERVERS[0]).err())
        .contains("(10.98.0.2) does not share changes: add share_changes");
    assertThat(overrides(b)).isEmpty();
    b.configure(withLine);
    b.reload();
    b.awaitReal(SERVERS[0], "draining");
    lab.await(
        "a to hear of it", () -> warnings(a).noneMatch(text -> text.contains("does not share")));

    // The command ends when the peer has the change, so there is no wait.
    Path block =
        Files.writeString(
            lab.folder("block").resolve("service.conf"),
            "# \u20ac\n".repeat(5_000) + SyncedPair.service(SECOND_VIP));
    assertThat(succeeds(b, "add", "service", block.toString()).out())
        .contains("also active on ", "(10.98.0.1)");
    assertThat(a.query("status").get("services").items()).hasSize(2);
    assertThat(succeeds(a, "add", "service", block.toString()).out()).contains("nothing to change");
    succeeds(a, "remove", "service", SECOND_VIP);
    succeeds(b, "set", "real", SERVERS[1], "weight", "7", "--local");
    assertThat(overrides(a)).containsExactly("10.98.0.11:80 drain 0");
    assertThat(overrides(b)).containsExactly("10.98.0.11:80 drain 0", "10.98.0.12:80  7");

    // a misses an undrain and a weight.
    a.process().terminate(Lab.AWAIT_TIMEOUT);
    b.awaitMaster("web", VIP);
    lab.await(
        "b to miss a", () -> warnings(b).anyMatch(text -> text.contains("a does not answer")));
    assertThat(succeeds(b, "undrain", "real", SERVERS[0]).err())
        .contains("(10.98.0.1) is unreachable");
    succeeds(b, "set", "real", SERVERS[1], "weight", "3");
    a.start();
    a.awaitMaster("web", VIP);
    assertThat(overrides(a)).containsExactly("10.98.0.12:80  3").isEqualTo(overrides(b));
    lab.await("a's log", () -> a.process().log().contains("-> MASTER"));
    assertThat(a.process().log())
        .containsSubsequence("gets new connections again", "-> MASTER")
        .doesNotContain("has lost to");

    // Neither knows of the other's change, and the later one wins.
    b.process().terminate(Lab.AWAIT_TIMEOUT);
    succeeds(a, "set", "real", SERVERS[1], "weight", "4");
    a.process().kill();
    b.start();
    b.awaitReal(SERVERS[1], "up");
    succeeds(b, "set", "real", SERVERS[1], "weight", "5");
    a.start();
    a.process().awaitLog("has lost to the weight 5", Lab.AWAIT_TIMEOUT);
    assertThat(a.process().log()).has(phrases("the weight 4 of 10.98.0.12:80"));
    lab.await("a to follow", () -> overrides(a).equals(List.of("10.98.0.12:80  5")));
  }

  private static ExternalCommand.Result succeeds(LabDirector director, String... words) {
    ExternalCommand.Result result = director.runCommand(words);
    assertThat(result.status()).as("%s", result).isZero();
    return result;
  }

  private static Stream<String> warnings(LabDirector director) {
    return director.query("status").get("warnings").items().stream().map(LenientJson::text);
  }

  /** Each as its server, its state and its weight. */
  private static List<String> overrides(LabDirector director) {
    return director.query("status").get("overrides").items().stream()
        .map(o ->
            o.get("real").text() + " " + o.get("admin").text() + " " + o.get("weight").number())
        .sorted()
        .toList();
  }
}
