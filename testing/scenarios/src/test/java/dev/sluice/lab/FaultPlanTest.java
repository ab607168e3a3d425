package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lab.FaultPlan.Round;
import dev.sluice.lab.FaultPlan.Step;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.Test;

class FaultPlanTest {
  private static final List<Round> MANY = FaultPlan.rounds(1, 300);

  @Test
  void aSeedPlaysAgain() {
    assertThat(FaultPlan.rounds(7, 20)).isEqualTo(FaultPlan.rounds(7, 20));
    assertThat(FaultPlan.rounds(7, 30).subList(0, 20)).isEqualTo(FaultPlan.rounds(7, 20));
    assertThat(FaultPlan.rounds(8, 20)).isNotEqualTo(FaultPlan.rounds(7, 20));
  }

  @Test
  void everyKindComesAloneAndWithOthers() {
    for (boolean alone : List.of(true, false)) {
      assertThat(MANY)
          .filteredOn(round -> (round.faults().size() == 1) == alone)
          .flatExtracting(Round::faults)
          .extracting(Fault::kind)
          .contains(Fault.Kind.values());
    }
  }

  @Test
  void noTwoFaultsOfARoundUndoEachOther() {
    for (Round round : MANY) {
      for (Fault fault : round.faults()) {
        assertThat(round.faults()).filteredOn(fault::disturbs).containsExactly(fault);
      }
    }
  }

  @Test
  void everyFaultEndsAfterItBegan() {
    for (Round round : MANY) {
      List<Step> steps = round.steps();
      assertThat(steps).isSortedAccordingTo(Comparator.comparingInt(Step::atMillis));
      for (Fault fault : round.faults()) {
        assertThat(steps)
            .filteredOn(step -> step.fault().equals(fault))
            .extracting(Step::begins)
            .containsExactly(true, false);
      }
    }
  }

  @Test
  void settingsChangeOnlyByAReload() {
    for (int i = 1; i < MANY.size(); i++) {
      if (!MANY.get(i).settings().equals(MANY.get(i - 1).settings())) {
        assertThat(MANY.get(i).faults()).extracting(Fault::kind).contains(Fault.Kind.RELOAD);
      }
    }
  }
}
