package dev.sluice.vrrp.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.vrrp.machine.EffectivePriority.Source;
import dev.sluice.vrrp.simulation.ConfiguredCluster.Member;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A master whose service dies: it has a fault (priority 0), or its priority falls. Four routers
 * with an advert a second; the first is master.
 */
class StepDownTest {
  private static final long MILLI = 1_000_000L;
  private static final long SECOND = 1_000 * MILLI;
  private static final int SEEDS = 500;
  private static final long BLOW = 20 * SECOND;

  /** A wire, and the machine's own haste. */
  private static final Conditions NETWORK = new Conditions(0, 0, MILLI / 20, MILLI);

  private static Cluster cluster(long seed, String more, int... priorities) {
    List<Member> members = new ArrayList<>();
    for (int priority : priorities) {
      String name = "r" + members.size();
      String text =
          """
          global_defs {
            dynamic_interfaces
          }
          vrrp_instance web {
            interface eth0
            virtual_router_id 51
            priority %d
            %s
            track_interface {
              eth1
            }
            virtual_ipaddress {
              192.0.2.100
            }
          }
          """
              .formatted(priority, more.replace("PEER", "192.0.2." + (2 - members.size())));
      members.add(
          new Member(
              name,
              ConfigLoader.parse(name, text, ConfigEnvironment.ofThisHost("test")).configuration(),
              List.of()));
    }
    var cluster = new Cluster(ConfiguredCluster.of(members), NETWORK, seed, new Observer() {});
    for (int i = 0; i < priorities.length; i++) {
      cluster.at(i * MILLI, new ClusterEvent.Started(i));
    }
    cluster.runUntil(BLOW - 1);
    assertThat(masters(cluster, priorities.length)).containsExactly(0);
    return cluster;
  }

  private static int[] priorities(long seed) {
    var random = new Random(seed);
    return new int[] {200, 100 + random.nextInt(90), 100 + random.nextInt(90), 100};
  }

  private static List<Integer> masters(Cluster cluster, int routers) {
    return IntStream.range(0, routers).filter(r -> cluster.master(r, 0)).boxed().toList();
  }

  private static ClusterEvent weight(int router, int value) {
    return new ClusterEvent.TermSet(router, 0, Source.PROCESS, "nginx", value);
  }

  /** The better ones are 4 ms apart for each 1/256 s of skew: a message arrives before that. */
  @Test
  void afterAFaultTheBestOfThreeBackupsFollowsAlone() {
    fault(1, SEEDS / 10);
  }

  @Test
  @Tag("rest")
  void afterAFaultTheBestOfThreeBackupsFollowsAloneInTheOtherRounds() {
    fault(SEEDS / 10 + 1, SEEDS);
  }

  private static void fault(int first, int last) {
    for (int seed = first; seed <= last; seed++) {
      int[] priorities = priorities(seed);
      int best = Arrays.stream(priorities).skip(1).max().orElseThrow();
      Cluster cluster = cluster(seed, "", priorities);
      cluster.at(BLOW, new ClusterEvent.InterfaceDown(0, "eth1"));
      for (long t = 0; t < 2 * SECOND; t += 5 * MILLI) {
        cluster.runUntil(BLOW + t);
        long rivals = Arrays.stream(priorities).skip(1).filter(p -> p == best).count();
        assertThat(masters(cluster, priorities.length))
            .as("seed %d", seed)
            .hasSizeLessThanOrEqualTo((int) rivals)
            .allMatch(router -> priorities[router] == best);
      }
      assertThat(masters(cluster, priorities.length)).as("seed %d", seed).hasSize(1);
    }
  }

  @Test
  void aMasterThatFallsBehindIsRelievedWithinAnEighthOfASecond() {
    fallBehind(1, SEEDS / 10);
  }

  @Test
  @Tag("rest")
  void aMasterThatFallsBehindIsRelievedWithinAnEighthOfASecondInTheOtherRounds() {
    fallBehind(SEEDS / 10 + 1, SEEDS);
  }

  private static void fallBehind(int first, int last) {
    for (int seed = first; seed <= last; seed++) {
      int[] priorities = priorities(seed);
      Cluster cluster = cluster(seed, "fast_release on", priorities);
      cluster.at(BLOW, weight(0, -150));
      cluster.runUntil(BLOW + 125 * MILLI);
      assertThat(masters(cluster, priorities.length))
          .as("seed %d", seed)
          .hasSize(1)
          .doesNotContain(0);
      cluster.runUntil(BLOW + 10 * SECOND);
      List<Integer> settled = masters(cluster, priorities.length);
      assertThat(settled).as("seed %d, settled", seed).hasSize(1);
      assertThat(priorities[settled.getFirst()])
          .as("seed %d, the best", seed)
          .isEqualTo(Arrays.stream(priorities).skip(1).max().orElseThrow());
    }
  }

  /** Without the option the takeover takes keepalived's time, in which both may find the same. */
  @Test
  void withoutTheLineItIsRelievedAfterThreeAdverts() {
    for (String more : List.of("", "unicast_peer {\nPEER\n}")) {
      Cluster cluster = cluster(1, more, 150, 100);
      cluster.at(BLOW, weight(0, -60));
      cluster.at(BLOW + SECOND, weight(1, -60));
      for (int i = 0; i < 100; i++) {
        cluster.runUntil(BLOW + i * SECOND / 10);
        assertThat(masters(cluster, 2)).containsExactly(0);
      }
    }
  }

  /** A service that dies on both, on the backup while its skew still runs. */
  @Test
  void aBackupThatIsAlsoDegradedDoesNotTakeOver() {
    Cluster cluster = cluster(1, "fast_release on", 150, 100);
    cluster.at(BLOW, weight(0, -60));
    cluster.at(BLOW + 20 * MILLI, weight(1, -60));
    for (int i = 0; i < 1000; i++) {
      cluster.runUntil(BLOW + i * 10L * MILLI);
      assertThat(masters(cluster, 2)).containsExactly(0);
    }
  }

  /** A priority that falls and rises again within a short moment changes nothing. */
  @Test
  void aMasterThatRecoversWithinTheSkewStays() {
    Cluster cluster = cluster(1, "fast_release on", 150, 100);
    cluster.at(BLOW, weight(0, -60));
    cluster.at(BLOW + 10 * MILLI, weight(0, 0));
    for (int i = 0; i < 500; i++) {
      cluster.runUntil(BLOW + i * 10L * MILLI);
      assertThat(masters(cluster, 2)).containsExactly(0);
    }
  }
}
