package dev.sluice.daemon.command;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.maintenance.RestartDrain;
import dev.sluice.daemon.DamagedFiles;
import dev.sluice.director.port.DirectorDrainState;
import dev.sluice.director.port.DirectorDrainState.Until;
import dev.sluice.linux.state.StateFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which drain a daemon finds after a restart, a reboot or an upgrade. */
class DrainFilesTest {
  private static final Instant NOON = Instant.parse("2026-11-01T12:00:00Z");
  private static final Map<String, Instant> STANDBY = Map.of("web shop", NOON, "VI_12", NOON);
  private static final DirectorDrainState DIRECTOR =
      new DirectorDrainState(STANDBY, NOON, NOON, new Until.Reboot());
  private static final DirectorDrainState MACHINE =
      DIRECTOR.withDirector(NOON, new Until.Command());

  private RuntimeDir runtime;

  @BeforeEach
  void createFolders(@TempDir Path folder) {
    runtime = new RuntimeDir(folder, folder.resolve("state"));
  }

  private DrainFiles daemon() {
    var files = new DrainFiles(runtime, Runnable::run);
    var _ = files.load();
    return files;
  }

  private DirectorDrainState restart() {
    return new DrainFiles(runtime, Runnable::run).load();
  }

  private DirectorDrainState reboot() throws IOException {
    Files.deleteIfExists(runtime.standbyFile());
    Files.deleteIfExists(runtime.drained());
    return restart();
  }

  @Test
  void aPlainDrainSurvivesARestartButNoReboot() throws IOException {
    daemon().store(DIRECTOR);
    assertThat(restart()).isEqualTo(DIRECTOR);
    assertThat(reboot()).isEqualTo(DirectorDrainState.NONE);
  }

  @Test
  void theDrainOfAMachineSurvivesRebootsUntilItEnds() throws IOException {
    daemon().store(MACHINE);
    assertThat(reboot()).isEqualTo(MACHINE);
    daemon().store(DirectorDrainState.NONE);
    assertThat(restart()).isEqualTo(DirectorDrainState.NONE);
    assertThat(runtime.machineDrain()).doesNotExist();
  }

  @Test
  void anUpgradeEndsOnlyThePlainDrain() throws IOException {
    daemon().store(DIRECTOR);
    new RestartDrain(Set.of("web shop"), Set.of("VI_12")).store(runtime.untilRestart());
    assertThat(restart())
        .isEqualTo(
            new DirectorDrainState(
                Map.of("web shop", NOON), NOON, null, new Until.Restart(Set.of("web shop"))));

    daemon().store(MACHINE);
    assertThat(restart()).isEqualTo(MACHINE);
    daemon().deleteRestartDrain();
    assertThat(runtime.untilRestart()).doesNotExist();
  }

  @Test
  void aDamagedFileIsNeverMisread() throws Exception {
    daemon().store(DirectorDrainState.NONE.withInstances(STANDBY));
    assertThat(Files.readAllLines(runtime.standbyFile()).getFirst())
        .as("older versions skip the checksum")
        .doesNotContain(" ");
    DamagedFiles.areNeverMisread(runtime.standbyFile(), () -> restart().instances(), Map.of());
  }

  @Test
  void aFailedWriteIsRepeated() throws IOException {
    DrainFiles files = daemon();
    Path obstacle = Files.createDirectories(runtime.standbyFile().resolve("obstacle"));
    files.store(DIRECTOR);
    assertThat(files.all()).anyMatch(file -> file.writeError() != null);

    Files.delete(obstacle);
    Files.delete(runtime.standbyFile());
    files.all().forEach(StateFile::tick);
    assertThat(restart()).isEqualTo(DIRECTOR);
  }

  @Test
  void theFileOfTheFirstReleaseIsRead() throws IOException {
    Files.writeString(runtime.standbyFile(), NOON + " VI_12\n");
    assertThat(restart()).isEqualTo(DirectorDrainState.NONE.withInstances(Map.of("VI_12", NOON)));
    Files.writeString(runtime.standbyFile(), NOON + " VI_1");
    assertThat(restart()).isEqualTo(DirectorDrainState.NONE);
  }
}
