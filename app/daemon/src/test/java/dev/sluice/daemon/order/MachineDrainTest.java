package dev.sluice.daemon.order;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which standby a daemon finds after a reboot. */
class MachineDrainTest {
  private static final Instant SINCE = Instant.parse("2026-11-01T12:00:00Z");
  private static final Map<String, Instant> STANDBY = Map.of("web shop", SINCE);

  @TempDir Path state;

  private MachineDrain boot() {
    return new MachineDrain(state.resolve("machine-drain"), Runnable::run);
  }

  @Test
  void aPlainDrainEndsWithAReboot() {
    boot().onStandby(STANDBY);
    assertThat(boot().instances()).isEmpty();
  }

  @Test
  void aMachinesDrainSurvivesRebootsUntilAnOperatorEndsIt() {
    MachineDrain drain = boot();
    drain.onStandby(STANDBY);
    drain.onAnnounced(SINCE);
    drain.begin(STANDBY);

    drain = boot();
    assertThat(drain.instances()).isEqualTo(STANDBY);
    assertThat(drain.announcedSince()).isEqualTo(SINCE);
    drain.onAnnounced(null);
    assertThat(boot().instances()).isEqualTo(STANDBY);

    drain.onStandby(Map.of());
    assertThat(drain.isInterrupted()).as("elected for lack of a peer").isTrue();
    assertThat(boot().instances()).isEqualTo(STANDBY);
    drain.onStandby(STANDBY);
    assertThat(drain.isInterrupted()).isFalse();

    drain.end();
    drain.onStandby(Map.of());
    assertThat(drain.isInterrupted()).isFalse();
    drain.onStandby(STANDBY);
    assertThat(boot().instances()).as("a later plain drain").isEmpty();
  }

  @Test
  void theStandbyMayBeginAfterTheAnswer() {
    MachineDrain drain = boot();
    drain.begin(Map.of());
    drain.onStandby(STANDBY);
    assertThat(boot().instances()).isEqualTo(STANDBY);
  }
}
