package dev.sluice.lvs.pool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.service.PoolPolicy;
import dev.sluice.config.model.service.PoolPolicy.Share;
import dev.sluice.config.model.service.Site;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Servers 1 to 3 are the site's own, 4 and 5 another's: docs/how-to/sites.md. */
class LocalSiteServersTest extends PoolFixture {
  private void site(int borrowBelow, PoolPolicy.@Nullable FailOpen failOpen) {
    setup.weights = new int[] {1, 1, 1, 1, 1};
    var tiers =
        new Site.Tiers(
            List.of(new Net(ip("10.0.0.0"), 30)),
            new Share(borrowBelow, false),
            new Share(1, false));
    setup.policy = new PoolPolicy(Duration.ZERO, failOpen, 0, List.of(), tiers, null);
    String _ = start();
  }

  @Test
  void theOtherSitesServersJoinWhileTooFewAreLeft() {
    site(2, null);
    assertThat(table()).isEqualTo("1:1 2:1 3:1 4:0 5:0");
    assertThat(down(1)).isEqualTo("down1");
    assertThat(down(2)).isEqualTo("down2 borrow1");
    assertThat(table()).isEqualTo("3:1 4:1 5:1");
    assertThat(pool.localSiteServers())
        .isEqualTo(new LocalSiteServers(1, 3, true, true, List.of()));
    assertThat(down(3)).isEqualTo("down3");
    assertThat(pool.localSiteServers())
        .isEqualTo(new LocalSiteServers(0, 3, false, true, List.of()));
    assertThat(up(1) + " " + up(2)).isEqualTo("up1 up2 own2");
    assertThat(table()).as("they keep their clients").isEqualTo("1:1 2:1 4:0 5:0");
  }

  @Test
  void theyJoinWhereTheServicesQuorumNeedsThem() {
    setup.quorum = 3;
    site(1, null);
    assertThat(down(1)).isEqualTo("down1 borrow2");
    assertThat(table()).isEqualTo("2:1 3:1 4:1 5:1");
  }

  @Test
  void anUnreachableSiteDoesNotMakeThisOneFailOpen() {
    var most = new Share(60, true);
    site(1, new PoolPolicy.FailOpen(most, most));
    assertThat(down(4) + " " + down(5) + " " + down(1)).isEqualTo("down4 down5 down1");
    assertThat(table()).isEqualTo("2:1 3:1");
  }
}
