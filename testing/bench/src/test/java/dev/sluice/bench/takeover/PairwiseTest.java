package dev.sluice.bench.takeover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.bench.rig.BenchRun;
import dev.sluice.bench.rig.EventRange;
import dev.sluice.bench.rig.FaultOptions;
import dev.sluice.lab.ExternalCommand;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A fixed slice of {@code ./dev bench pairwise}, with real daemons. */
@Tag("netns")
@Tag("xdp")
@Tag("rest")
class PairwiseTest {
  /** The first series, which has all services and every event. */
  static final EventRange SLICE = new EventRange(1, 1, 19);

  private static final Path ROOT = Path.of(System.getProperty("sluice.root"));

  @Test
  void onlyDocumentedCasesFail() {
    assumeTrue(ProcessHandle.current().info().user().orElse("").equals("root"), "needs root");
    for (String program : List.of("ip", "nsenter", "nft", "ethtool", "clang")) {
      assumeTrue(ExternalCommand.find(program).isPresent(), "needs " + program + ": ./dev setup");
    }
    assumeTrue(Files.exists(ROOT.resolve(".build/stamp")), "needs a build: ./dev build");
    var run =
        new BenchRun(
            ROOT,
            ROOT.resolve("sluice"),
            false,
            System.out,
            SLICE,
            List.of(),
            null,
            List.of(),
            new FaultOptions(1, 1, null));
    List<FailureClassifier.Finding> findings = PairwiseBench.play(run);
    assertThat(findings.stream().limit(10))
        .as("the first of %d findings; .build/pairwise has all, and the logs", findings.size())
        .isEmpty();
  }
}
