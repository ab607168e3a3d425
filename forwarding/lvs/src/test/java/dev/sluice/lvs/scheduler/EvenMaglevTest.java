package dev.sluice.lvs.scheduler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.sluice.lvs.scheduler.SchedulerServerOrder.Server;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The table of {@code maglev}. */
class EvenMaglevTest {
  private static List<Server<Integer>> servers(int count, int first, int others) {
    return IntStream.range(0, count)
        .mapToObj(i -> new Server<>(i, i == 0 ? first : others))
        .toList();
  }

  private static int[] table(List<Server<Integer>> servers) {
    return HashSchedulerTable.evenMaglev(servers, key -> key);
  }

  @ParameterizedTest
  @CsvSource({"2, 1, 10", "2, 1, 1000", "50, 1, 100", "100, 99, 100", "3, 1, 2147483647"})
  void eachServerHasItsShare(int count, int first, int others) {
    List<Server<Integer>> servers = servers(count, first, others);
    double sum = servers.stream().mapToDouble(Server::weight).sum();
    int[] slots = table(servers);
    for (Server<Integer> server : servers) {
      assertThat((double) Arrays.stream(slots).filter(i -> i == server.key()).count())
          .as("the slots of %s", server)
          .isPositive()
          .isCloseTo(HashSchedulerTable.MAGLEV_SLOTS * (server.weight() / sum), within(2.0));
    }
  }

  /** Directors compare the proportions of weights, and not their tables. */
  @Test
  void onlyProportionsCount() {
    assertThat(table(servers(20, 300, 700))).isEqualTo(table(servers(20, 3, 7)));
    assertThat(table(servers(20, 5, 5)))
        .isEqualTo(HashSchedulerTable.maglev(servers(20, 1, 1), key -> key));
  }

  /** As with a canary, or while {@code slow_start} runs. */
  @Test
  void fewClientsMoveWhenOneWeightChanges() {
    int[] before = table(servers(50, 100, 100));
    int[] after = table(servers(50, 99, 100));
    assertThat(IntStream.range(0, before.length).filter(i -> before[i] != after[i]).count())
        .isLessThan(HashSchedulerTable.MAGLEV_SLOTS / 20);
  }
}
