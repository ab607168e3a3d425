package dev.sluice.vrrp.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.LoadResult;
import dev.sluice.vrrp.simulation.ConfiguredCluster.Member;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code fast_failover on}, with an advert a second. */
class FastFailoverTest {
  private static final long MILLI = 1_000_000L;
  private static final long SECOND = 1_000 * MILLI;
  private static final int SEEDS = 500;

  /** When something befalls a cluster that has settled. */
  private static final long BLOW = 20 * SECOND;

  /** BFD's 50 ms × 3, from the last packet: that was sent up to 50 ms before the blow. */
  private static final long LEAST_SILENCE = 100 * MILLI;

  private static final long MAX_SILENCE = 150 * MILLI;

  private static Cluster cluster(long seed, String more, int... priorities) {
    List<Member> members = new ArrayList<>();
    for (int priority : priorities) {
      members.add(member("r" + members.size(), priority, more));
    }
    Conditions network = new Conditions(0, 0, MILLI / 20, MILLI);
    var cluster = new Cluster(ConfiguredCluster.of(members), network, seed, new Observer() {});
    for (int i = 0; i < priorities.length; i++) {
      cluster.at(i * MILLI, new ClusterEvent.Started(i));
    }
    cluster.runUntil(BLOW - 1);
    assertThat(masters(cluster, priorities.length)).containsExactly(0);
    return cluster;
  }

  private static Member member(String name, int priority, String more) {
    LoadResult loaded =
        ConfigLoader.parse(
            name,
            """
            global_defs {
              dynamic_interfaces
            }
            vrrp_instance web {
              version 3
              interface eth0
              virtual_router_id 51
              priority %d
              advert_int 1
              fast_failover on
              %s
              virtual_ipaddress {
                192.0.2.100
              }
            }
            """
                .formatted(priority, more),
            ConfigEnvironment.ofThisHost("test"));
    return new Member(name, loaded.configuration(), List.of());
  }

  private static List<Integer> masters(Cluster cluster, int routers) {
    return IntStream.range(0, routers).filter(r -> cluster.master(r, 0)).boxed().toList();
  }

  @Test
  void threeBackupsLeaveOneMasterWithinAnIntervalAfterTheFailure() {
    threeBackups(1, SEEDS / 10);
  }

  @Test
  @Tag("rest")
  void threeBackupsLeaveOneMasterWithinAnIntervalAfterTheFailureInTheOtherRounds() {
    threeBackups(SEEDS / 10 + 1, SEEDS);
  }

  private static void threeBackups(int first, int last) {
    for (int seed = first; seed <= last; seed++) {
      var random = new Random(seed);
      int[] priorities = {200, 100 + random.nextInt(90), 100 + random.nextInt(90), 100};
      Cluster cluster = cluster(seed, seed % 3 == 0 ? "fast_release on" : "", priorities);
      cluster.at(BLOW, new ClusterEvent.Killed(0));
      for (int backup = 1; backup < priorities.length; backup++) {
        long silence = random.nextLong(LEAST_SILENCE, MAX_SILENCE);
        cluster.at(BLOW + silence, new ClusterEvent.NeighbourLost(backup, 0));
      }
      cluster.runUntil(BLOW + MAX_SILENCE + 61 * MILLI);
      assertThat(masters(cluster, priorities.length)).as("seed %d, taken over", seed).isNotEmpty();
      cluster.runUntil(BLOW + SECOND);
      assertThat(masters(cluster, priorities.length)).as("seed %d", seed).hasSize(1);
    }
  }

  @Test
  void aPairNeedsNoSkew() {
    Cluster cluster = cluster(1, "fast_release on", 150, 1);
    cluster.at(BLOW, new ClusterEvent.Killed(0));
    cluster.at(BLOW + MAX_SILENCE, new ClusterEvent.NeighbourLost(1, 0));
    cluster.runUntil(BLOW + MAX_SILENCE + 10 * MILLI);
    assertThat(cluster.master(1, 0)).isTrue();
  }

  /** BFD's thread alone stood still, or its packets alone are lost. */
  @Test
  void aBfdOnlyFailureCausesNoSecondMaster() {
    unheardByBfd(1, SEEDS / 10);
  }

  @Test
  @Tag("rest")
  void aBfdOnlyFailureCausesNoSecondMasterInTheOtherRounds() {
    unheardByBfd(SEEDS / 10 + 1, SEEDS);
  }

  private static void unheardByBfd(int first, int last) {
    for (int seed = first; seed <= last; seed++) {
      Cluster cluster = cluster(seed, seed % 2 == 0 ? "fast_release on" : "", 150, 100);
      cluster.at(BLOW, new ClusterEvent.NeighbourLost(1, 0));
      for (int i = 0; i < 500; i++) {
        cluster.runUntil(BLOW + i * 10L * MILLI);
        assertThat(masters(cluster, 2)).as("seed %d", seed).containsExactly(0);
      }
    }
  }

  /** As in plain VRRP there are two masters as long as the way from one to the other is cut. */
  @Test
  void afterALossInOneDirectionOneMasterIsLeftWithinAnInterval() {
    lossInOneDirection(1, SEEDS / 10);
  }

  @Test
  @Tag("rest")
  void afterALossInOneDirectionOneMasterIsLeftWithinAnIntervalInTheOtherRounds() {
    lossInOneDirection(SEEDS / 10 + 1, SEEDS);
  }

  private static void lossInOneDirection(int first, int last) {
    for (int seed = first; seed <= last; seed++) {
      Cluster cluster = cluster(seed, "", 150, 100);
      cluster.at(BLOW, new ClusterEvent.Cut(0, 1, null));
      cluster.at(BLOW + MAX_SILENCE, new ClusterEvent.NeighbourLost(1, 0));
      long mended = BLOW + 5 * SECOND + new Random(seed).nextLong(SECOND);
      cluster.at(mended, new ClusterEvent.Mended(0, 1, null));
      cluster.runUntil(mended - 1);
      assertThat(masters(cluster, 2)).as("seed %d, cut", seed).containsExactly(0, 1);
      cluster.runUntil(mended + SECOND + 2 * MILLI);
      assertThat(masters(cluster, 2)).as("seed %d", seed).containsExactly(0);
    }
  }
}
