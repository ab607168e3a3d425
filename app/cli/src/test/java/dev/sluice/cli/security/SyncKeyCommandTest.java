package dev.sluice.cli.security;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.cli.CommandLine;
import dev.sluice.sync.key.ClusterKeys;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SyncKeyCommandTest {
  @TempDir Path folder;

  @Test
  void aKeyIsMadeAndChangedStepByStep() throws IOException {
    String file = folder.resolve("sync.key").toString();
    CommandLine made = CommandLine.run("sync-key", file);
    assertThat(made.exitCode()).as(made.err()).isZero();
    assertThat(made.out())
        .startsWith(file + " was created: copy it to every director")
        .hasLineCount(1);
    ClusterKeys first = ClusterKeys.read(Path.of(file));

    CommandLine again = CommandLine.run("sync-key", file);
    assertThat(again.exitCode()).isEqualTo(1);
    assertThat(again.err()).contains(file, "--add", "--drop-old").hasLineCount(1);
    assertThat(ClusterKeys.read(Path.of(file))).isEqualTo(first);

    CommandLine added = CommandLine.run("sync-key", "--add", file);
    assertThat(added.exitCode()).as(added.err()).isZero();
    assertThat(added.out()).contains("then run 'sluice sync-key --drop-old " + file + "'");

    CommandLine dropped = CommandLine.run("sync-key", "--drop-old", file);
    assertThat(dropped.exitCode()).as(dropped.err()).isZero();
    assertThat(ClusterKeys.read(Path.of(file))).isNotEqualTo(first);
    assertThat(CommandLine.run("sync-key", "--drop-old", file).exitCode()).isEqualTo(1);
  }
}
