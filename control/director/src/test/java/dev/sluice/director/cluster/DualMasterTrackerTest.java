package dev.sluice.director.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.director.testing.Blocks;
import dev.sluice.director.testing.SamplePeers;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.vrrp.VrrpState;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

class DualMasterTrackerTest {
  private static TestDirector master(String more) {
    TestDirector director = TestDirector.of(Blocks.SYNC + Blocks.instance(100) + more);
    director.become(VrrpState.MASTER);
    return director;
  }

  private static Map<String, String> otherMastersAfterAMinute(
      TestDirector director, DirectorSummary peer, Duration behind) {
    var link = new SyncSnapshot.Direction(SyncSnapshot.Stage.IN_STEP, "", 0, behind);
    for (int second = 0; second < 60; second++) {
      director.hear(SamplePeers.peer(Blocks.ip("192.0.2.2"), true, link, link, 0, 0, peer));
      director.pass(1_000);
    }
    return director.view().otherMasters();
  }

  @Test
  void onlyACurrentReportShowsASecondMaster() {
    DirectorSummary peer = master("").told();
    assertThat(otherMastersAfterAMinute(master(""), peer, Duration.ZERO)).containsOnlyKeys("web");
    assertThat(otherMastersAfterAMinute(master(""), peer, Duration.ofMinutes(1))).isEmpty();
  }

  @Test
  void anotherSiteMayHaveItsOwnMaster() {
    DirectorSummary peer = master(Blocks.site("west", "")).told();
    assertThat(otherMastersAfterAMinute(master(Blocks.site("east", "")), peer, Duration.ZERO))
        .isEmpty();
  }
}
