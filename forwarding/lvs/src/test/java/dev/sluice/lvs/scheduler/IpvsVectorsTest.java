package dev.sluice.lvs.scheduler;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.golden.IpvsVectors;
import dev.sluice.lvs.golden.IpvsVectors.Change;
import dev.sluice.lvs.golden.IpvsVectors.Close;
import dev.sluice.lvs.golden.IpvsVectors.Listing;
import dev.sluice.lvs.golden.IpvsVectors.Open;
import dev.sluice.lvs.golden.IpvsVectors.Step;
import dev.sluice.lvs.golden.IpvsVectors.Vector;
import dev.sluice.lvs.golden.IpvsadmLine;
import dev.sluice.lvs.scheduler.Scheduler.Pick;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/** The schedulers that only remember their last choice choose as the kernel's IPVS did. */
@Tag("golden")
class IpvsVectorsTest {
  private static final Set<String> SERVERS = Set.of("-a", "-e", "-d");

  @TestFactory
  Stream<DynamicTest> schedulersChooseAsRecorded() {
    return IpvsVectors.read(IpvsVectors.file("sched-conn.tsv")).stream()
        .filter(v -> Scheduler.named(v.scheduler()).isPresent())
        .filter(v -> v.steps().stream().skip(1).allMatch(IpvsVectorsTest::isOrderAndWeight))
        .map(v -> DynamicTest.dynamicTest(v.id(), () -> replay(v)));
  }

  /** Whether it matters to them alone; the rest is replayed by the forwarding plane. */
  private static boolean isOrderAndWeight(Step step) {
    if (step instanceof Change c) {
      return SERVERS.contains(c.line().command()) && c.line().real().upperThreshold() == 0;
    }
    return step instanceof Open || step instanceof Close || step instanceof Listing;
  }

  private static void replay(Vector vector) {
    Scheduler<RealKey> scheduler = Scheduler.<RealKey>named(vector.scheduler()).orElseThrow();
    int number = 0;
    for (Step step : vector.steps()) {
      number++;
      if (step instanceof Change c) {
        scheduler = change(scheduler, c.line());
      } else if (step instanceof Open o) {
        Pick<RealKey> pick = scheduler.pick();
        RealKey chosen = pick.key();
        assertThat(chosen == null ? "REFUSED" : chosen.toString())
            .as("step %d of %s (%s)", number, vector.id(), vector.description())
            .isEqualTo(o.chosen());
        scheduler = pick.next();
      }
    }
  }

  private static Scheduler<RealKey> change(Scheduler<RealKey> scheduler, IpvsadmLine line) {
    return switch (line.command()) {
      case "-a" -> scheduler.add(line.server(), line.real().weight());
      case "-e" -> scheduler.withWeight(line.server(), line.real().weight());
      case "-d" -> scheduler.remove(line.server());
      default -> scheduler;
    };
  }
}
