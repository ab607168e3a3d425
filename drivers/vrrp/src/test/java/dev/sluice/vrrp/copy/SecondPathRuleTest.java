package dev.sluice.vrrp.copy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.vrrp.copy.AdvertCopyMessage.Fitness;
import dev.sluice.vrrp.copy.SecondPathRule.Verdict;
import dev.sluice.vrrp.machine.VrrpTimers;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** V-98 and V-99. */
class SecondPathRuleTest {
  private static final long INTERVAL = 100;
  private static final long GRACE = 5_000_000_000L;

  private final SecondPathRule rule = new SecondPathRule(-GRACE);

  @Test
  void aLostLinkIsAFaultWithoutProof() {
    assertThat(rule.verdict(false)).isEqualTo(Verdict.LINKED);
    rule.setLinkLost(true, INTERVAL, 0);
    assertThat(rule.verdict(false)).isEqualTo(Verdict.UNPROVEN);
    assertThat(rule.verdict(true)).isEqualTo(Verdict.CONTINUES);
  }

  @Test
  void aMasterWithoutItsLinkCountsIfOurCarrierIsGoneBeforeTheKernelSaysSo() {
    assertThat(rule.onCopy(Fitness.LINK_LOST, false, 150, INTERVAL, 0)).isFalse();
    rule.onCarrierRead(false, 10);
    assertThat(rule.onCopy(Fitness.LINK_LOST, false, 150, INTERVAL, 100)).isTrue();
  }

  @Test
  void aMasterHasFiveSecondsToGetItsLinkBackAfterOursOrAfterOurStart() {
    rule.setLinkLost(true, INTERVAL, -GRACE);
    rule.setLinkLost(false, INTERVAL, 0);
    for (SecondPathRule each : List.of(rule, new SecondPathRule(0))) {
      each.onCarrierRead(true, 10);
      assertThat(each.onCopy(Fitness.LINK_LOST, false, 150, INTERVAL, GRACE - 1)).isTrue();
      assertThat(each.onCopy(Fitness.LINK_LOST, false, 150, INTERVAL, GRACE)).isFalse();
    }
  }

  @Test
  void aMasterThatDiedTogetherWithTheLinkDoesNotCount() {
    assertThat(rule.onCopy(Fitness.FIT, false, 150, INTERVAL, 0)).isTrue();
    rule.setLinkLost(true, INTERVAL, 1);
    assertThat(rule.verdict(true)).isEqualTo(Verdict.CONTINUES);
  }

  @Test
  void anotherMasterCountsUntilItHasBeenSilentForThreeIntervals() {
    rule.setLinkLost(true, INTERVAL, 0);
    rule.onOtherMaster(INTERVAL, 10);
    rule.setLinkLost(true, INTERVAL, 20);
    assertThat(rule.tick(INTERVAL, 309)).isTrue();
    assertThat(rule.verdict(true)).isEqualTo(Verdict.YIELDS);
    assertThat(rule.deadlineNanos()).isEqualTo(310);
    assertThat(rule.tick(INTERVAL, 310)).isFalse();
    assertThat(rule.verdict(true)).isEqualTo(Verdict.CONTINUES);
  }

  @ParameterizedTest
  @CsvSource({"LINK_LOST, 150", "FIT, 0"})
  void anotherMasterThatLosesItsLinkOrResignsEndsTheFaultAtOnce(Fitness fitness, int priority) {
    rule.setLinkLost(true, INTERVAL, 0);
    assertThat(rule.onCopy(Fitness.INELIGIBLE, false, 150, INTERVAL, 10)).isTrue();
    assertThat(rule.verdict(true)).isEqualTo(Verdict.YIELDS);
    assertThat(rule.onCopy(fitness, false, priority, INTERVAL, 20)).isTrue();
    assertThat(rule.verdict(true)).isEqualTo(Verdict.CONTINUES);
  }

  @ParameterizedTest
  @CsvSource({
    "FIT, false, true",
    "INELIGIBLE, false, false",
    "INELIGIBLE, true, true",
    "LINK_LOST, false, false",
    "LINK_LOST, true, false"
  })
  void aLessFitMasterDoesNotKeepADirectorWithALinkFromTakingOver(
      Fitness sender, boolean ineligible, boolean counts) {
    assertThat(rule.onCopy(sender, ineligible, 150, INTERVAL, 0)).isEqualTo(counts);
  }

  @Test
  void probesRunOnlyWhileTheLinkIsLost() {
    assertThat(rule.tick(INTERVAL, 1000)).isFalse();
    rule.setLinkLost(true, INTERVAL, 1000);
    assertThat(rule.tick(INTERVAL, 1049)).isFalse();
    assertThat(rule.tick(INTERVAL, 1050)).isTrue();
    assertThat(rule.deadlineNanos()).isEqualTo(1150);
    rule.onOtherMaster(INTERVAL, 1060);
    rule.setLinkLost(false, INTERVAL, 1070);
    assertThat(rule.verdict(true)).isEqualTo(Verdict.LINKED);
    assertThat(rule.deadlineNanos()).isEqualTo(VrrpTimers.NONE);
  }
}
