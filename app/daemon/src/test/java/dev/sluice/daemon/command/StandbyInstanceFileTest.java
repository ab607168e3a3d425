package dev.sluice.daemon.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.daemon.DamagedFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The file of switchovers. */
class StandbyInstanceFileTest {
  private static final Instant NOON = Instant.parse("2026-11-01T12:00:00Z");

  @Test
  void aDamagedFileIsNeverMisread(@TempDir Path folder) throws Exception {
    Path file = folder.resolve("standing-back");
    new StandbyInstanceFile(file).store(Map.of("VI_12", NOON, "VI_2", NOON));
    assertThat(Files.readAllLines(file).getFirst())
        .as("older versions skip it")
        .doesNotContain(" ");
    DamagedFiles.areNeverMisread(file, () -> new StandbyInstanceFile(file).instances(), Map.of());
  }

  @Test
  void aFailedWriteIsRepeated(@TempDir Path folder) throws Exception {
    Path obstacle = Files.createFile(folder.resolve("run"));
    Path file = obstacle.resolve("standing-back");
    var standby = new StandbyInstanceFile(file);
    assertThatThrownBy(() -> standby.store(Map.of("VI_1", NOON))).isInstanceOf(IOException.class);
    standby.retry();
    assertThat(standby.isOutdated()).isTrue();

    Files.delete(obstacle);
    Path _ = Files.createDirectory(obstacle);
    standby.retry();
    assertThat(standby.isOutdated()).isFalse();
    assertThat(new StandbyInstanceFile(file).instances()).isEqualTo(Map.of("VI_1", NOON));
  }

  @Test
  void theFileOfAnOlderVersionIsRead(@TempDir Path folder) throws Exception {
    Path file = Files.writeString(folder.resolve("standing-back"), NOON + " VI_12\n");
    assertThat(new StandbyInstanceFile(file).instances()).isEqualTo(Map.of("VI_12", NOON));
    Path _ = Files.writeString(file, NOON + " VI_1");
    assertThat(new StandbyInstanceFile(file).instances()).isEmpty();
  }
}
