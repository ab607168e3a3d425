package dev.sluice.lvs.pool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.service.AdminState;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.Exclusion;
import dev.sluice.lvs.ServiceTable.Real;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** An operator takes servers out of service, and gives them back. */
class AdminStateTest extends PoolFixture {
  private String ask(int real, @Nullable AdminState admin) {
    VirtualServer written = setup.service();
    List<RealServer> reals = new ArrayList<>(written.realServers());
    if (admin != null) {
      reals.set(real - 1, reals.get(real - 1).withAdminState(admin));
    }
    return feed(SampleInputs.reconfigured(written.with(reals)));
  }

  private List<Exclusion> why() {
    return pool.desiredService().reals().stream().map(Real::exclusion).toList();
  }

  @Test
  void aDrainedServerKeepsItsSlotAndGetsNoNewClients() {
    setup.weights = new int[] {3, 2};
    start();
    up(1);
    up(2);
    ask(1, AdminState.DRAIN);
    assertThat(table()).isEqualTo("1:0 2:2");
    assertThat(why()).containsExactly(Exclusion.DRAINED, Exclusion.NONE);
    assertThat(states()).isEqualTo("up draining up");
    ask(1, AdminState.ENDED);
    assertThat(why()).containsExactly(Exclusion.DRAIN_EXPIRED, Exclusion.NONE);
    ask(1, AdminState.LEFT);
    assertThat(table()).isEqualTo("2:2");
    ask(1, null);
    assertThat(table()).as("until a new check has passed").isEqualTo("1:0 2:2");
    assertThat(up(1)).as("it was never down").isEmpty();
    assertThat(table()).isEqualTo("1:3 2:2");
  }

  /** Else the sorry server would cost the clients of the healthy one their connections. */
  @Test
  void theOthersKeepTheirClientsWhenTheQuorumIsLost() {
    setup.weights = new int[] {1, 1};
    setup.quorum = 2;
    setup.sorry = true;
    start();
    up(1);
    up(2);
    assertThat(ask(1, AdminState.DRAIN)).contains("sorry");
    assertThat(table()).startsWith("1:0 2:0 ");
    assertThat(why()).startsWith(Exclusion.DRAINED, Exclusion.DRAINED);
  }

  @Test
  void maintenanceSendsNoNotification() {
    setup.weights = new int[] {1, 1};
    start();
    up(1);
    assertThat(down(2)).contains("down2");
    assertThat(ask(2, AdminState.MAINTENANCE)).doesNotContain("up2", "down2");
    assertThat(states()).endsWith("up maintenance");
    assertThat(ask(2, null)).doesNotContain("up2", "down2");
    assertThat(table()).as("nobody has checked it yet").isEqualTo("1:1 2:0");
    assertThat(why())
        .as("it keeps its connections")
        .containsExactly(Exclusion.NONE, Exclusion.DRAINED);
    assertThat(up(2)).contains("up2");
    assertThat(table()).isEqualTo("1:1 2:1");
  }

  @Test
  void aDrainedServerKeepsItsConnectionsWhenItsCheckFails() {
    setup.weights = new int[] {1, 1};
    start();
    up(1);
    up(2);
    ask(1, AdminState.DRAIN);
    assertThat(down(1)).contains("down1");
    assertThat(why()).containsExactly(Exclusion.DRAINED, Exclusion.NONE);
    ask(1, null);
    assertThat(why()).as("it may be up by now").containsExactly(Exclusion.DRAINED, Exclusion.NONE);
    down(1);
    assertThat(table()).as("without the drain it is a failed server").isEqualTo("2:1");
  }

  @Test
  void aServerThatFailsItsFirstCheckAfterMaintenanceLeaves() {
    setup.weights = new int[] {1, 1};
    start();
    up(1);
    up(2);
    ask(2, AdminState.MAINTENANCE);
    ask(2, null);
    down(2);
    assertThat(table()).isEqualTo("1:1");
  }
}
