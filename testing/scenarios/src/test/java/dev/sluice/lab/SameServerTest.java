package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.scenarios.ConfigBlocks;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Directors notice when {@code maglev} would give a client another server on one of them. */
@Tag("netns")
@Tag("xdp")
@Tag("long")
@ExtendWith(LabExtension.class)
class SameServerTest {
  private static final String VIP = "10.98.0.100";

  private static LabDirector director(
      Lab lab, VirtualSwitch lan, int number, Path key, String... servers) {
    LabHost host = lan.join(lab.host("d" + number), "10.98.0." + number + "/24");
    return LabDirector.of(
        host,
        Requirements.sluice(),
        ConfigBlocks.connectionSync(key, "10.98.0.1", "10.98.0.2")
            + ConfigBlocks.service(VIP, "DR", "", servers).replace("lb_algo rr", "lb_algo maglev"));
  }

  private static void awaitTrouble(Lab lab, LabDirector of, String text) {
    lab.await(text, () -> of.runCommand("status").out().contains(text));
  }

  @Test
  void aDifferenceIsAWarningWithItsCause(Lab lab) {
    VirtualSwitch lan = lab.segment("lan");
    Path key = lab.folder("key").resolve("sync.key");
    LabDirector a = director(lab, lan, 1, key, "10.98.0.11", "10.98.0.12", "10.98.0.13");
    LabDirector b = director(lab, lan, 2, key, "10.98.0.13", "10.98.0.11");
    SyncKey.writeTo(key);
    a.start();
    b.start();
    awaitTrouble(
        lab,
        a,
        "10.98.0.2 gives some clients of 10.98.0.100:80/tcp another server than this director: it"
            + " is configured with other servers");

    assertThat(b.runCommand("add", "real", "10.98.0.12:80", "--service", VIP).status()).isZero();
    a.process().awaitLog("10.98.0.2 chooses the same servers again", Lab.AWAIT_TIMEOUT);
    lab.await(
        "the warning to end", () -> !a.runCommand("status").orThrow().contains("another server"));

    assertThat(b.runCommand("drain", "real", "10.98.0.11").status()).isZero();
    awaitTrouble(lab, a, "10.98.0.11:80 gets clients here and not there");
    awaitTrouble(lab, b, "10.98.0.11:80 gets clients there and not here");
  }
}
