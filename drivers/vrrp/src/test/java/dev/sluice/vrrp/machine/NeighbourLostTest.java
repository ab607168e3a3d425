package dev.sluice.vrrp.machine;

import static dev.sluice.vrrp.VrrpState.MASTER;
import static dev.sluice.vrrp.machine.SampleInstances.HIGHER;
import static dev.sluice.vrrp.machine.SampleInstances.LOWER;
import static dev.sluice.vrrp.machine.SampleInstances.SECOND;
import static dev.sluice.vrrp.machine.SampleInstances.settings;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.vrrp.machine.SampleInstances.Bench;
import org.junit.jupiter.api.Test;

/** BFD reports that it no longer hears a neighbour. */
class NeighbourLostTest {
  private static final long MILLI = 1_000_000L;
  private static final VrrpMachineEvent LOST =
      new VrrpMachineEvent.NeighborLost(LOWER, 150 * MILLI);

  private static Bench following() {
    return Bench.started(settings().fastRelease()).advert(150, LOWER).pass(SECOND / 2);
  }

  @Test
  void theMasterHasTenMillisecondsToAnswer() {
    Bench bench = following().give(LOST);
    assertThat(bench.untilDeadline()).isEqualTo(10 * MILLI);
    bench.runToDeadline();
    assertThat(bench.state.kind()).isEqualTo(MASTER);
    assertThat(bench.state.decisions().getLast().text()).endsWith("MASTER after 160 ms");
  }

  @Test
  void afterItsAnswerAllIsAsBefore() {
    Bench bench = following().give(LOST).pass(MILLI).advert(150, LOWER);
    assertThat(bench.untilDeadline()).isGreaterThan(3 * SECOND);
  }

  /** The answer takes another way through the machine than the news. */
  @Test
  void theMastersResponseMayPrecedeTheBfdNotification() {
    Bench bench = following().pass(MILLI).advert(150, LOWER);
    bench.pass(-MILLI).give(LOST);
    assertThat(bench.untilDeadline()).isGreaterThan(3 * SECOND);
  }

  @Test
  void outsideOfAPairTheBetterBackupIsFirst() {
    Bench bench = Bench.started(settings()).advert(150, LOWER).give(LOST);
    assertThat(bench.untilDeadline())
        .isEqualTo(10 * MILLI + VrrpTimers.skewNanos(3, 100, 50 * MILLI));
  }

  @Test
  void anotherNeighbourIsOfNoInterest() {
    Bench bench = following();
    long deadline = bench.deadline();
    bench.give(new VrrpMachineEvent.NeighborLost(HIGHER, 150 * MILLI));
    assertThat(bench.deadline()).isEqualTo(deadline);
  }

  @Test
  void aMasterThatLeftIsNotAskedAgain() {
    Bench bench = Bench.started(settings()).advert(150, LOWER).advert(0, LOWER);
    long deadline = bench.deadline();
    bench.give(LOST);
    assertThat(bench.deadline()).isEqualTo(deadline);
  }
}
