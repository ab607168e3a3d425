package dev.sluice.daemon.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.director.testing.Eventually;
import dev.sluice.linux.UnixAccounts;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PidFileTest {
  @Test
  void aStaleFileIsReplacedAndOnlyOursIsRemoved(@TempDir Path folder) throws Exception {
    Path file = folder.resolve("deep/sluice.pid");
    Files.createDirectories(file.getParent());
    Files.writeString(file, "1\n");
    try (var _ = PidFile.write(file)) {
      assertThat(file).hasContent(ProcessHandle.current().pid() + "\n");
    }
    assertThat(file).doesNotExist();
    try (var _ = PidFile.write(file)) {
      Files.writeString(file, "4711\n");
    }
    assertThat(file).hasContent("4711\n");
  }

  /** With -p it may be where others write: their links and pipes must not get our text. */
  @Test
  void aLinkWhereTheDraftWouldBeIsNotFollowed(@TempDir Path folder) throws Exception {
    Path precious = Files.writeString(folder.resolve("precious"), "of somebody else\n");
    Files.createSymbolicLink(folder.resolve("sluice.pid"), precious);
    Files.createSymbolicLink(folder.resolve("sluice.pid.new"), precious);
    try (var _ = PidFile.write(folder.resolve("sluice.pid"))) {
      assertThat(precious).hasContent("of somebody else");
      assertThat(folder.resolve("sluice.pid")).hasContent(ProcessHandle.current().pid() + "\n");
    }
  }

  /** A stale pid would lead signals to another process. */
  @Test
  void aFullDiskLeavesNoDeadDaemonsPid(@TempDir Path folder) throws Exception {
    assumeTrue(UnixAccounts.effectiveUid() == 0, "mounts a small disk: needs root");
    Path file = folder.resolve("sluice.pid");
    run("mount", "-t", "tmpfs", "-o", "size=8k", "sluice-pidfile", folder.toString());
    try {
      Files.writeString(file, "4711\n");
      Files.write(folder.resolve("log"), new byte[4096]);
      try (var _ = PidFile.write(file)) {
        assertThat(file).hasContent(ProcessHandle.current().pid() + "\n");
      }
    } finally {
      run("umount", folder.toString());
    }
  }

  /** Without the file commands could not name a hanging daemon. */
  @Test
  void isWrittenOnceTheDiskHasSpace(@TempDir Path folder) throws Exception {
    assumeTrue(UnixAccounts.effectiveUid() == 0, "mounts a small disk: needs root");
    Path file = folder.resolve("sluice.pid");
    run("mount", "-t", "tmpfs", "-o", "size=8k", "sluice-pidfile", folder.toString());
    try {
      Path log = Files.write(folder.resolve("log"), new byte[8192]);
      try (var _ = PidFile.write(file)) {
        assertThat(file).doesNotExist();
        Files.delete(log);
        Eventually.until("the pid file", () -> Files.exists(file));
        assertThat(file).hasContent(ProcessHandle.current().pid() + "\n");
      }
      assertThat(file).doesNotExist();
    } finally {
      run("umount", folder.toString());
    }
  }

  private static void run(String... command) throws Exception {
    assertThat(new ProcessBuilder(command).inheritIO().start().waitFor()).isZero();
  }
}
