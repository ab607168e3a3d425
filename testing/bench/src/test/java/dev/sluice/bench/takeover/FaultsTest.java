package dev.sluice.bench.takeover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.bench.rig.BenchRun;
import dev.sluice.bench.rig.FaultOptions;
import dev.sluice.lab.ExternalCommand;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A fixed slice of {@code ./dev bench faults}, in which real daemons send their path probes. */
@Tag("netns")
@Tag("xdp")
@Tag("rest")
class FaultsTest {
  private static final Path ROOT = Path.of(System.getProperty("sluice.root"));

  @Test
  void theVipLeavesAFilteredMasterAndStaysIfBothAreFiltered() {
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
            PairwiseTest.SLICE,
            List.of("dr", "sluice", "forwarded", "all-forwarded"),
            null,
            List.of(),
            new FaultOptions(1, 10, null));
    assertThat(new FaultsBench(run).measure()).as(".build/faults has the logs").isEmpty();
  }
}
