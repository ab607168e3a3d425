package dev.sluice.lab;

import static dev.sluice.lab.ApplyAllTest.run;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.scenarios.DirectorPair;
import dev.sluice.scenarios.DirectorPair.Layout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** An operator on the backup drains and undrains the master, through a real sshd. */
@Tag("netns")
@Tag("xdp")
@Tag("rest")
@ExtendWith(LabExtension.class)
class RemoteDrainTest {
  private static final String VIP = "192.0.2.10";

  @Test
  void anotherDirectorIsDrainedWithoutLosingARequest(Lab lab) throws IOException {
    Requirements.tool("sshd", "openssh-server");
    var pair = new DirectorPair(lab, Requirements.sluice(), Layout.MANUAL);
    LabDirector lb1 = pair.a.start();
    LabDirector lb2 = pair.b.start();
    LabWebServer.start(pair.server("web", "192.0.2.21"), 80, 0);
    String ssh = ApplyAllTest.startSshd(lab, lb1);
    Path work = lab.folder("work");
    SyncKey.writeTo(lb2.configurationFile().resolveSibling("key"));
    Path file = Files.writeString(work.resolve("new.conf"), ApplyAllTest.configuration(lb1, lb2));
    Files.writeString(
        Files.createDirectory(work.resolve("servers")).resolve("first"),
        "real_server 192.0.2.21 80 { }\n");
    lab.await("both daemons", () -> lb1.status().present() && lb2.status().present());
    run(lb2, "apply", file.toString(), "--all", ssh).orThrow();
    lb1.awaitMaster("web", VIP);
    lb2.awaitInSync();
    HttpTrafficProbe probe =
        HttpTrafficProbe.start(pair.client, new HttpTrafficProbe.Plan(VIP, 80, "/", 50, 30_000, 0));
    awaitRow(lab, lb2, "lb1 +MASTER +\\S+ +1 +[1-9]");

    assertThat(run(lb2, "drain", "director", "lb1").err()).contains("nothing was changed");
    assertThat(
            run(lb2, "drain", "director", "lb1", "--remote", "--wait", "--deadline", "1m", ssh)
                .orThrow())
        .contains("lb1: 192.0.2.12 is MASTER of web");
    awaitRow(lab, lb2, "lb1 +DRAINED .* drained by an operator");
    awaitRow(lab, lb1, "lb2 +MASTER +\\S+ +1 +[1-9]");
    assertThat(run(lb2, "drain", "director", "lb2", "--remote").status())
        .as("the last")
        .isEqualTo(3);

    run(lb2, "undrain", "director", "lb1", "--remote", ssh).orThrow();
    lb1.awaitMaster("web", VIP);
    ExternalCommand.Result again = run(lb2, "undrain", "director", "lb1", "--remote", ssh);
    assertThat(again.status()).isEqualTo(3);
    assertThat(again.err()).contains("lb1: ", "not drained");
    probe.awaitResponses(5, Lab.AWAIT_TIMEOUT);
    assertThat(probe.summary(Long.MIN_VALUE).failures()).isEmpty();
  }

  private static void awaitRow(Lab lab, LabDirector at, String row) {
    lab.await(row, () -> at.runCommand("get", "directors").out().matches("(?s).*" + row + ".*"));
  }
}
