package dev.sluice.lvs.pool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Servers that a reload or a discovery adds in a cluster. */
class NewServerProbationRuleTest extends PoolFixture {
  private void startWith(int... weights) {
    setup.weights = weights;
    start();
    setup.weights = new int[] {1, 1, 1};
  }

  private String reload(VirtualServer service, boolean inCluster) {
    return feed(new PoolInput.Reconfigured(service, false, true, Set.of(), inCluster));
  }

  @Test
  void anAddedServerGetsClientsOnlyAfterItHasPassedItsCheck() {
    startWith(1);
    reload(setup.service(), true);
    assertThat(table()).isEqualTo("1:1 2:0 3:0");
    up(2);
    down(3);
    assertThat(table()).isEqualTo("1:1 2:1");
  }

  @Test
  void withoutAClusterItGetsClientsAtOnceAsInKeepalived() {
    startWith(1);
    reload(setup.service(), false);
    assertThat(table()).isEqualTo("1:1 2:1 3:1");
  }

  @Test
  void replacingAllServersCausesNoOutage() {
    startWith(1);
    VirtualServer all = setup.service();
    assertThat(reload(all.with(all.realServers().subList(1, 3)), true)).isEqualTo("down1");
    assertThat(table()).isEqualTo("2:1 3:1");
  }

  @Test
  void theWaitEndsWhenTheLastOtherServerFails() {
    startWith(1);
    reload(setup.service(), true);
    assertThat(down(1)).isEqualTo("down1");
    assertThat(table()).isEqualTo("2:1 3:1");
  }

  @Test
  void theWaitDoesNotCostTheQuorum() {
    setup.quorum = 2;
    setup.sorry = true;
    startWith(1, 1);
    VirtualServer all = setup.service();
    assertThat(reload(all.with(all.realServers().subList(1, 3)), true)).isEqualTo("down1");
    assertThat(table()).isEqualTo("2:1 3:1");
  }

  @Test
  void anAddedServerDoesNotWaitForAnAdvisoryCheck() {
    startWith(1);
    var target = ((Checker.Agent) AGENT).connection();
    var advisory =
        new Checker.Udp(target, null, false, null, 0, 255, Checker.Advisory.ON, AGENT.pace());
    RealServer first = setup.service().realServers().getFirst();
    var second =
        new RealServer(
            ip("10.0.0.2"),
            80,
            1,
            first.forwarding(),
            first.thresholds(),
            false,
            false,
            List.of(advisory),
            List.of(),
            first.notification());
    reload(setup.service().with(List.of(first, second)), true);
    assertThat(table()).isEqualTo("1:1 2:1");
  }
}
