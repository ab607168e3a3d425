package dev.sluice.diagnose.otherdaemons;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.linux.UnixAccounts;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

class OtherDaemonConfigFileTest {
  private static final String TEXT = "! somebody's\n";

  @TempDir private Path folder;

  private static @Nullable OtherDaemonConfigFile read(Path file) {
    return OtherDaemonConfigFile.read(ProcessHandle.current().pid(), file);
  }

  @Test
  void itCountsWhoeverItBelongsTo() throws Exception {
    assumeTrue(UnixAccounts.effectiveUid() == 0, "gives files away: needs root");
    Path file = Files.writeString(folder.resolve("a.conf"), TEXT);
    Files.setAttribute(file, "unix:uid", 65534);
    Files.setAttribute(folder, "unix:uid", 65534);
    assertThat(read(file)).isNotNull().extracting(OtherDaemonConfigFile::text).isEqualTo(TEXT);
  }

  @Test
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void aPipeIsNotWaitedFor() throws Exception {
    Path pipe = folder.resolve("pipe");
    assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
    assertThat(read(pipe)).isNull();
    assertThat(read(folder)).isNull();
    assertThat(read(folder.resolve("none"))).isNull();
  }
}
