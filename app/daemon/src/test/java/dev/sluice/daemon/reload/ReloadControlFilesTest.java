package dev.sluice.daemon.reload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.RuntimeDir;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.ZoneOffset;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code reload_file}. */
class ReloadControlFilesTest {
  @TempDir Path folder;

  private ReloadControlFiles with(String line) {
    var files =
        new ReloadControlFiles(RuntimeDir.of(folder.toString(), Map.of()), () -> ZoneOffset.UTC);
    files.configure(
        ConfigLoader.parse(
                "x", "global_defs {\n" + line + "\n}\n", ConfigEnvironment.ofThisHost(null))
            .configuration());
    return files;
  }

  @Test
  void itIsEmptyDuringAReloadAndGoneAfterIt() throws IOException {
    Path file = Files.writeString(folder.resolve("busy"), "mine");
    Path same = Files.createLink(folder.resolve("same"), file);
    assertThat(with("reload_file " + file).runWithMarker(() -> Files.exists(file) && isEmpty(same)))
        .isTrue();
    assertThat(file).doesNotExist();
  }

  private static boolean isEmpty(Path file) {
    return file.toFile().length() == 0;
  }

  @Test
  void withoutANameItIsInTheRuntimeDirectory() {
    Path file = folder.resolve("keepalived.reload");
    assertThat(with("reload_file").runWithMarker(() -> Files.exists(file))).isTrue();
    assertThat(with("router_id a").runWithMarker(() -> Files.exists(file))).isFalse();
  }

  @Test
  void whatIsNoFileStaysAndStopsNoReload() throws IOException {
    Path other = Files.createDirectory(folder.resolve("busy"));
    assertThat(with("reload_file " + other).runWithMarker(() -> "done")).isEqualTo("done");
    assertThat(other).isDirectory();
  }
}
