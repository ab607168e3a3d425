package dev.sluice.bench.takeover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.bench.rig.EventRange;
import dev.sluice.bench.takeover.Features.Method;
import dev.sluice.bench.takeover.Features.ServiceKind;
import dev.sluice.bench.takeover.Series.Action;
import dev.sluice.bench.takeover.Series.Step;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** What a seed of the pairwise test stands for. */
class SeriesTest {
  private static final Selection EVERYTHING = new Selection(List.of());

  @Test
  void theServicesHaveEverySupportedPairOfValues() {
    List<Features> chosen = first(1).services(EVERYTHING).stream().map(Service::features).toList();
    assertThat(pairs(chosen)).isEqualTo(pairs(Features.all(Family.IPV4)));
    assertThat(chosen).allMatch(each -> each.isSupported(Family.IPV4)).hasSizeLessThan(64);
  }

  @Test
  void piecesTogetherAreTheWholeRun() {
    List<Step> whole = steps(new EventRange(7, 1, 200));
    for (int first = 1; first < 190; first += 9) {
      List<Step> piece = steps(new EventRange(7, first, 9));
      assertThat(whole).containsSequence(piece);
      assertThat(piece).extracting(Step::number).contains(first, first + 8);
      assertThat(piece.getFirst().action().isReversal()).isFalse();
      assertThat(piece.getLast().action().reversal()).isNull();
    }
    assertThat(steps(new EventRange(8, 1, 200))).isNotEqualTo(whole);
  }

  @Test
  void aWholeRunHasEachKindOfServiceAlone() {
    assertThat(
            Series.of(new EventRange(1, 1, 200)).stream()
                .map(Series::alone)
                .filter(Objects::nonNull))
        .contains(ServiceKind.values());
  }

  @Test
  void theSliceOfTheSecondTierHasEveryEvent() {
    assertThat(steps(PairwiseTest.SLICE)).extracting(Step::action).contains(Action.values());
  }

  @Test
  void onlyNarrowsTheFeaturesAndEventsThatItNames() {
    var selection = new Selection(List.of("nat", "kill"));
    assertThat(first(1).services(selection))
        .isNotEmpty()
        .isSubsetOf(first(1).services(EVERYTHING))
        .allMatch(service -> service.features().method() == Method.NAT);
    assertThat(first(1).select(selection).steps())
        .extracting(Step::action)
        .containsOnly(Action.KILL, Action.RETURN);
  }

  private static Series first(long seed) {
    return Series.of(new EventRange(seed, 1, 200)).getFirst();
  }

  private static List<Step> steps(EventRange piece) {
    return Series.of(piece).stream().flatMap(series -> series.steps().stream()).toList();
  }

  private static Set<Features.ValuePair> pairs(List<Features> combinations) {
    return combinations.stream().flatMap(each -> each.pairs().stream()).collect(Collectors.toSet());
  }
}
