package dev.sluice.vrrp.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.LoadResult;
import dev.sluice.vrrp.machine.InstanceState;
import dev.sluice.vrrp.simulation.ConfiguredCluster.Member;
import java.util.List;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.Test;

/** {@code track_bfd { NAME fused }}: a pair with an advert a second and BFD between them. */
class BfdFailoverSimulationTest {
  private static final long MILLI = 1_000_000L;
  private static final long SECOND = 1_000 * MILLI;
  private static final int A = 0;
  private static final int B = 1;

  /** When something befalls a pair that has settled. */
  private static final long BLOW = 20 * SECOND;

  /** The time that BFD takes to notice: 50 ms × 3. */
  private static final long NOTICED = BLOW + 150 * MILLI;

  /** The master had its time to answer, and a better backup to be first. */
  private static final long OVER = NOTICED + 60 * MILLI;

  private final Cluster cluster = cluster("fused");

  private static Cluster cluster(String word) {
    var spec = ConfiguredCluster.of(List.of(member("a", 150, word), member("b", 100, word)));
    var cluster = new Cluster(spec, Conditions.perfect(MILLI), 1, new Observer() {});
    cluster.at(0, new ClusterEvent.Started(A));
    cluster.at(0, new ClusterEvent.Started(B));
    cluster.runUntil(BLOW - 1);
    assertThat(cluster.master(A, 0)).isTrue();
    assertThat(cluster.master(B, 0)).isFalse();
    return cluster;
  }

  private static Member member(String name, int priority, String word) {
    LoadResult loaded =
        ConfigLoader.parse(
            name,
            """
            global_defs {
              dynamic_interfaces
            }
            bfd_instance other {
              neighbor_ip 192.0.2.9
            }
            vrrp_instance web {
              version 3
              interface eth0
              virtual_router_id 51
              priority %d
              advert_int 1
              track_bfd {
                other %s
              }
              virtual_ipaddress {
                192.0.2.100
              }
            }
            """
                .formatted(priority, word),
            ConfigEnvironment.ofThisHost("test"));
    return new Member(name, loaded.configuration(), List.of());
  }

  @Test
  void theBackupTakesOverAsSoonAsBfdLosesTheMaster() {
    cluster.at(BLOW, new ClusterEvent.Killed(A));
    cluster.at(NOTICED, new ClusterEvent.NeighbourLost(B, A));
    cluster.runUntil(NOTICED + 10 * MILLI - 1);
    assertThat(cluster.master(B, 0)).isFalse();
    cluster.runUntil(OVER);
    assertThat(cluster.master(B, 0)).isTrue();
  }

  @Test
  void withoutTheKeywordTheBackupWaitsForItsTimer() {
    Cluster plain = cluster("weight 10");
    plain.at(BLOW, new ClusterEvent.Killed(A));
    plain.at(NOTICED, new ClusterEvent.NeighbourLost(B, A));
    plain.runUntil(BLOW + 2 * SECOND);
    assertThat(plain.master(B, 0)).isFalse();
    plain.runUntil(BLOW + 4 * SECOND);
    assertThat(plain.master(B, 0)).isTrue();
  }

  @Test
  void aMasterThatAnswersStays() {
    cluster.at(NOTICED, new ClusterEvent.NeighbourLost(B, A));
    cluster.runUntil(BLOW + 5 * SECOND);
    assertThat(cluster.master(A, 0)).isTrue();
    assertThat(cluster.master(B, 0)).isFalse();
    assertThat(cluster.state(B, 0))
        .isNotNull()
        .extracting(InstanceState::decisions, InstanceOfAssertFactories.LIST)
        .anyMatch(decision -> decision.toString().contains("BFD session is down"));
  }

  @Test
  void aMasterThatLosesItsBackupStays() {
    cluster.at(BLOW, new ClusterEvent.Killed(B));
    cluster.at(NOTICED, new ClusterEvent.NeighbourLost(A, B));
    cluster.runUntil(BLOW + 5 * SECOND);
    assertThat(cluster.master(A, 0)).isTrue();
  }

  /** As in plain VRRP there are two masters as long as the way from one to the other is cut. */
  @Test
  void afterALossInOneDirectionOneMasterIsLeftWithinAnInterval() {
    cluster.at(BLOW, new ClusterEvent.Cut(A, B, null));
    cluster.at(NOTICED, new ClusterEvent.NeighbourLost(B, A));
    long mended = BLOW + 10 * SECOND;
    cluster.at(mended, new ClusterEvent.Mended(A, B, null));
    cluster.runUntil(mended - 1);
    assertThat(cluster.master(A, 0)).isTrue();
    assertThat(cluster.master(B, 0)).isTrue();
    cluster.runUntil(mended + SECOND + 2 * MILLI);
    assertThat(cluster.master(A, 0)).isTrue();
    assertThat(cluster.master(B, 0)).isFalse();
  }
}
