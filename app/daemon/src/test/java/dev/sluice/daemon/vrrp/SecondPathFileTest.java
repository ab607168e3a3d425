package dev.sluice.daemon.vrrp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.RuntimeDir;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** V-97a. */
@Timeout(60)
class SecondPathFileTest {
  private static final Set<String> PROOFS =
      Set.of("eth0 198.51.100.12 REPLY", "eth0 198.51.100.13 02:00:00:00:00:03");

  @TempDir Path folder;

  private SecondPathFile open() {
    return new SecondPathFile(new RuntimeDir(folder, folder));
  }

  private void store(Set<String> proofs) throws InterruptedException {
    SecondPathFile file = open();
    file.set(proofs);
    file.tick();
    while (!open().load().equals(proofs)) {
      Thread.sleep(10);
    }
  }

  @Test
  void theNextDaemonGetsTheProofsUntilTheyEnd() throws InterruptedException {
    assertThat(open().load()).isEmpty();
    store(PROOFS);
    assertThat(open().load()).isEqualTo(PROOFS);
    store(Set.of());
    assertThat(open().load()).isEmpty();
  }

  @Test
  void aDamagedFileProvesNothing() throws IOException, InterruptedException {
    store(PROOFS);
    Path path = folder.resolve("second-paths");
    Files.writeString(path, Files.readString(path).replace("100.13", "100.14"));
    assertThat(open().load()).isEmpty();
  }
}
