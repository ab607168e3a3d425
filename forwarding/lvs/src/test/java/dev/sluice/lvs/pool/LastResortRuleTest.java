package dev.sluice.lvs.pool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.service.AdminState;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests when server 1, which runs on a drained machine, gets the clients of server 2. */
class LastResortRuleTest extends PoolFixture {
  @BeforeEach
  void startTwoServers() {
    setup.weights = new int[] {3, 1};
    start();
    up(1);
    up(2);
  }

  private void set(@Nullable AdminState first, boolean lastResort, @Nullable AdminState second) {
    VirtualServer service = setup.service();
    List<RealServer> servers = new ArrayList<>(service.realServers());
    if (first != null) {
      servers.set(0, servers.get(0).withAdminState(first, lastResort));
    }
    if (second != null) {
      servers.set(1, servers.get(1).withAdminState(second));
    }
    feed(SampleInputs.reconfigured(service.with(servers)));
  }

  @ParameterizedTest
  @EnumSource(names = {"DRAIN", "ENDED", "LEFT"})
  void itServesOnlyWhileTheOtherServerIsDown(AdminState drain) {
    set(drain, true, null);
    String drained = table();
    assertThat(down(2)).isEqualTo("down2 w1=3");
    assertThat(table()).isEqualTo("1:3");
    assertThat(lost()).containsExactly(false);
    assertThat(up(2)).isEqualTo("up2 w1=0");
    assertThat(table()).isEqualTo(drained);
  }

  @Test
  void itServesOnlyWhileItPassesItsCheck() {
    set(AdminState.DRAIN, true, null);
    down(1);
    down(2);
    assertThat(table()).isEqualTo("1:0");
    up(1);
    assertThat(table()).isEqualTo("1:3");
  }

  @Test
  void anOrdinaryDrainIsNoLastResort() {
    set(AdminState.DRAIN, false, null);
    down(2);
    assertThat(table()).isEqualTo("1:0");
  }

  @Test
  void aDrainOfTheOtherServerIsNoFailure() {
    set(AdminState.DRAIN, true, AdminState.DRAIN);
    assertThat(table()).isEqualTo("1:0 2:0");
  }

  @Test
  void itGoesOnServingWhenTheFailedServerIsPutIntoMaintenance() {
    set(AdminState.DRAIN, true, null);
    down(2);
    set(AdminState.DRAIN, true, AdminState.MAINTENANCE);
    assertThat(table()).isEqualTo("1:3 2:0");
  }

  @Test
  void anUndrainDoesNotInterruptItsClients() {
    set(AdminState.DRAIN, true, null);
    down(2);
    set(null, false, null);
    assertThat(table()).isEqualTo("1:3");
  }
}
