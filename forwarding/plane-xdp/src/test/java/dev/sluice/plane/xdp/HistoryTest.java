package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lab.Lab;
import dev.sluice.linux.NetworkNamespace;
import dev.sluice.linux.process.ThreadScheduling;
import dev.sluice.plane.xdp.HistorySetup.Trait;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Plays seeded histories of two real planes (docs/development/histories.md). */
@Tag("xdp")
@Tag("netns")
@Tag("rest")
class HistoryTest {
  private static final int MAX_LOGS = 200;
  private static final int PROGRESS_SEEDS = 2_000;
  private static final String RARE_SEEDS =
      "1929,3782,6881,11597,11991,13106,14027,15791,16768,18466,21021,21258,26459,34173,36042,46929,"
          + "205159,215027,317418,508339,511368,603025,606713,710116,801347,807783,1001720,1016187,1101677,1104741,1645702,21732,10704,11888,5755,18539,20817,125628,56938,59905,75129,168761,94876,95703,46429,7508,1818,9058,1412,2102762,"
          + "3010396,3011228,2106752,3005461,3019348,3007870,3024194,3026046,3066679,3082268,3102569,"
          + "3131190,3140348,3135192,3149075,3168455,3190051";

  private static void writeLog(long seed, History history) {
    try {
      Path folder = Files.createDirectories(Path.of("target", "histories"));
      Files.writeString(folder.resolve(seed + ".log"), history.setup + "\n" + history.time.log);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void withHosts(Consumer<List<HistoryHost>> test) throws Exception {
    Assumptions.assumeTrue(Rig.isRoot(), "needs root");
    // The thread changes its namespace, so it must not be the test's own.
    try (Lab lab = Lab.open()) {
      boolean _ =
          NetworkNamespace.in(
              Path.of("/proc/self/ns/net"),
              () -> {
                // Records are numbered for each CPU, which decides when a loss is noticed.
                ThreadScheduling.affinity(List.of(ThreadScheduling.affinity().getLast()));
                try (var a = new HistoryHost(lab, 1);
                    var b = new HistoryHost(lab, 2)) {
                  test.accept(List.of(a, b));
                  return true;
                }
              });
    }
  }

  private static History play(long seed, List<HistoryHost> hosts, Set<Trait> traits, boolean logs) {
    var history = new History(seed, hosts, traits, logs);
    try {
      history.play();
    } catch (RuntimeException | AssertionError e) {
      throw new AssertionError("seed " + seed + ", " + history.setup + "\n" + history.time.log, e);
    }
    return history;
  }

  private static Set<Trait> traits(String names) {
    Set<Trait> traits = EnumSet.allOf(Trait.class);
    traits.removeIf(t -> !names.equals("all") && !List.of(names.split(",")).contains(t.name()));
    return traits;
  }

  @Test
  void aSeedRepeatsItsHistory() throws Exception {
    withHosts(hosts -> {
      for (long seed = 1; seed <= 10; seed++) {
        String log = play(seed, hosts, traits("all"), true).time.log.toString();
        assertThat(log).contains("gets the record", "gets the copy");
        assertThat(play(seed, hosts, traits("all"), true).time.log.toString().lines())
            .as("seed %d", seed)
            .containsExactlyElementsOf(log.lines().toList());
      }
    });
  }

  @Test
  void noClientNoticesWhatHappensToTheDirectors() throws Exception {
    long first = Long.getLong("sluice.histories.first", 1);
    int count = Integer.getInteger("sluice.histories.seeds", 1000);
    judge(LongStream.range(first, first + count).toArray(), count == 1);
  }

  /** Each of these seeds has found a fault that the first thousand do not find. */
  @Test
  void rareFaultsStayFixed() throws Exception {
    String seeds = System.getProperty("sluice.histories.replay", RARE_SEEDS);
    judge(Arrays.stream(seeds.split(",")).mapToLong(Long::parseLong).toArray(), true);
  }

  private static void judge(long[] seeds, boolean logs) throws Exception {
    Set<Trait> traits = traits(System.getProperty("sluice.histories.traits", "all"));
    List<String> findings = new ArrayList<>();
    Map<HistoryJudge.Excuse, Integer> excused = new TreeMap<>();
    withHosts(hosts -> {
      long connections = 0;
      int played = 0;
      for (long seed : seeds) {
        History history = play(seed, hosts, traits, false);
        if (logs || (!history.judge.findings.isEmpty() && findings.size() < MAX_LOGS)) {
          writeLog(seed, play(seed, hosts, traits, true));
        }
        for (String finding : history.judge.findings) {
          findings.add("seed %d, %s: %s".formatted(seed, history.setup, finding));
          System.out.println(findings.getLast());
        }
        history.judge.excused.forEach((excuse, n) -> excused.merge(excuse, n, Integer::sum));
        connections += history.judge.connections();
        if (++played % PROGRESS_SEEDS == 0) {
          System.out.printf(
              "%tT %d seeds, %d findings%n", System.currentTimeMillis(), played, findings.size());
        }
      }
      System.out.printf(
          "%d connections, %d findings, excused: %s%n", connections, findings.size(), excused);
    });
    assertThat(findings).isEmpty();
  }
}
