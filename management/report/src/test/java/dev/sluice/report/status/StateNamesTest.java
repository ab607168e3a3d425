package dev.sluice.report.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.status.CheckState;
import dev.sluice.api.status.InstanceState;
import dev.sluice.api.status.ServerCondition;
import dev.sluice.api.status.ServiceCondition;
import dev.sluice.api.status.SessionState;
import dev.sluice.api.status.TrackerKind;
import dev.sluice.api.status.WayState;
import dev.sluice.bfd.BfdState;
import dev.sluice.check.CheckPhase;
import dev.sluice.lvs.pool.RealServerHealthState;
import dev.sluice.lvs.pool.ServiceState;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.machine.EffectivePriority.Source;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Drivers do not know the API, so the reports find the state of the same name there. */
class StateNamesTest {
  @Test
  void everyStateOfDriverIsInTheApi() {
    assertCovers(InstanceState.values(), VrrpState.values());
    assertCovers(InstanceState.values(), DirectorSummary.State.values());
    assertCovers(SessionState.values(), BfdState.values());
    assertCovers(WayState.values(), SyncSnapshot.Stage.values());
    assertCovers(ServiceCondition.values(), ServiceState.values());
    assertCovers(ServerCondition.values(), RealServerHealthState.values());
    assertCovers(CheckState.values(), CheckPhase.values());
    // A predecessor is a term of the priority, and no tracker.
    assertCovers(
        TrackerKind.values(),
        EnumSet.complementOf(EnumSet.of(Source.PREDECESSOR)).toArray(Source[]::new));
  }

  private static void assertCovers(Enum<?>[] api, Enum<?>[] driver) {
    assertThat(names(api)).containsAll(names(driver));
  }

  private static List<String> names(Enum<?>[] constants) {
    return Arrays.stream(constants).map(Enum::name).toList();
  }
}
