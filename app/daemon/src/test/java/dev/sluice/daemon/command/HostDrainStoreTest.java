package dev.sluice.daemon.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which standby a daemon finds after a reboot. */
class HostDrainStoreTest {
  private static final Instant SINCE = Instant.parse("2026-11-01T12:00:00Z");
  private static final Map<String, Instant> STANDBY = Map.of("web shop", SINCE);

  @TempDir Path state;

  private HostDrainStore boot() {
    return new HostDrainStore(state.resolve("machine-drain"), Runnable::run);
  }

  @Test
  void aPlainDrainEndsWithAReboot() {
    boot().onStandbyChanged(STANDBY);
    assertThat(boot().instances()).isEmpty();
  }

  @Test
  void aHostDrainSurvivesRebootsUntilAnOperatorEndsIt() {
    HostDrainStore drain = boot();
    drain.onStandbyChanged(STANDBY);
    drain.onAnnouncedDrainChanged(SINCE);
    drain.begin(STANDBY);

    drain = boot();
    assertThat(drain.instances()).isEqualTo(STANDBY);
    assertThat(drain.announcedDrainedSince()).isEqualTo(SINCE);
    drain.onAnnouncedDrainChanged(null);
    assertThat(boot().instances()).isEqualTo(STANDBY);

    drain.onStandbyChanged(Map.of());
    assertThat(drain.isInterrupted()).as("elected for lack of a peer").isTrue();
    assertThat(boot().instances()).isEqualTo(STANDBY);
    drain.onStandbyChanged(STANDBY);
    assertThat(drain.isInterrupted()).isFalse();

    drain.end();
    drain.onStandbyChanged(Map.of());
    assertThat(drain.isInterrupted()).isFalse();
    drain.onStandbyChanged(STANDBY);
    assertThat(boot().instances()).as("a later plain drain").isEmpty();
  }

  @Test
  void theStandbyMayBeginAfterTheAnswer() {
    HostDrainStore drain = boot();
    drain.begin(Map.of());
    drain.onStandbyChanged(STANDBY);
    assertThat(boot().instances()).isEqualTo(STANDBY);
  }
}
