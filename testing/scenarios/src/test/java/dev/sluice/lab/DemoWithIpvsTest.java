package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The demo on a machine that falls back to IPVS. */
@Tag("netns")
@Tag("ipvs")
@Tag("long")
@ExtendWith(InKernelWithIpvs.class)
class DemoWithIpvsTest {
  @Test
  void theDemoSaysWhichStepsCannotPass(Lab lab) {
    // This kernel rejects the nftables rule of --drop-refusals, which only redispatch needs.
    Lab.Verbs verbs = lab.verbs();
    lab.verbs((host, command, deadline) -> {
      List<String> words = new ArrayList<>(command);
      words.removeAll(List.of("--drop-refusals", "80"));
      return verbs.run(host, words, deadline);
    });
    var shown = new ByteArrayOutputStream();
    var output = new DemoOutput(new PrintStream(shown, true, StandardCharsets.UTF_8), false);
    var demo = new DirectorsDemo(lab, Requirements.launcher(), output, false);
    List<Host> _ = demo.build();
    int status = demo.run();
    String show = shown.toString(StandardCharsets.UTF_8);
    DemoReport report = output.report("directors", status == 0);
    assertThat(report.plane()).as(show).isEqualTo("ipvs");
    assertThat(report.steps())
        .as(show)
        .filteredOn(step -> step.cannotPass() != null)
        .extracting(DemoOutput.Step::number)
        .containsExactly(3, 9);
    assertThat(report.steps().get(2).failedRequests()).isPositive();
    assertThat(show).contains("Steps 3 and 9 cannot pass", "Step 9 cannot pass on this machine");
  }
}
