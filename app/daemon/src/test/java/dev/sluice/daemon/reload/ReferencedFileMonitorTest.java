package dev.sluice.daemon.reload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.Configuration;
import dev.sluice.director.port.DirectorInput.LocalFiles;
import dev.sluice.sync.PeerReport;
import dev.sluice.sync.key.KeyFileException;
import dev.sluice.sync.key.KeyRotation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReferencedFileMonitorTest {
  @TempDir Path folder;

  private final List<LocalFiles.File> published = new ArrayList<>();
  private long now;

  private ReferencedFileMonitor watch(Path key, Path list) {
    String text =
        """
        cluster {
          key %s
          director lb1 192.0.2.11
          director lb2 192.0.2.12
        }
        virtual_server 192.0.2.10 80 {
          lb_kind DR
          quorum_up /bin/true
          real_server file %s 80 { }
        }
        """
            .formatted(key, list);
    Configuration running =
        ConfigLoader.parse("x.conf", text, ConfigEnvironment.ofDirector("lb1")).configuration();
    return new ReferencedFileMonitor(
        () -> running, input -> published.addAll(((LocalFiles) input).files()), Runnable::run);
  }

  private long poll(ReferencedFileMonitor watch) {
    now += 2_000_000_000L;
    watch.tick(now);
    return published.getLast().digest();
  }

  @Test
  void aDigestFollowsTheFileAndDependsOnTheKey() throws IOException, KeyFileException {
    Path key = folder.resolve("key");
    KeyRotation.create(key);
    Path list = folder.resolve("list");
    ReferencedFileMonitor watch = watch(key, list);
    assertThat(poll(watch)).isEqualTo(PeerReport.MISSING_FILE);

    Files.writeString(list, "192.0.2.21\n");
    long first = poll(watch);
    assertThat(poll(watch)).isEqualTo(first);
    Files.writeString(list, "192.0.2.21\n192.0.2.22\n");
    long second = poll(watch);
    assertThat(second).isNotEqualTo(first);
    assertThat(published)
        .as("only changes, and no compiled program")
        .hasSize(3)
        .allMatch(file -> file.name().equals(list.toString()));

    KeyRotation.add(key);
    assertThat(poll(watch)).as("during a rotation").isEqualTo(second);
    KeyRotation.dropOld(key);
    assertThat(poll(watch)).isNotEqualTo(second);
  }
}
