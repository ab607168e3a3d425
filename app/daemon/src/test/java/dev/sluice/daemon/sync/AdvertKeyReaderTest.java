package dev.sluice.daemon.sync;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.sync.key.ClusterKeys;
import dev.sluice.sync.key.KeyRotation;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AdvertKeyReaderTest {
  @Test
  void theKeysAreThoseOfConnectionSyncAndSurviveADamagedFile(@TempDir Path folder)
      throws Exception {
    var results = new LinkedBlockingQueue<List<byte[]>>();
    var reader = new AdvertKeyReader(results::add);
    Path file = folder.resolve("sync.key");
    reader.read(file);
    assertThat(results.poll(1, TimeUnit.MINUTES)).isEmpty();

    KeyRotation.create(file);
    byte[] key = ClusterKeys.read(file).advertKeys().getFirst();
    reader.read(file);
    assertThat(results.poll(1, TimeUnit.MINUTES)).containsExactly(key);

    Files.writeString(file, "damaged");
    reader.read(file);
    assertThat(results.poll(1, TimeUnit.MINUTES)).containsExactly(key);
  }
}
