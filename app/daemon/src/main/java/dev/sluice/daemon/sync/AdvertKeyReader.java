package dev.sluice.daemon.sync;

import dev.sluice.sync.key.ClusterKeys;
import dev.sluice.sync.key.KeyFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;

/**
 * Reads the keys for the copies of adverts on a director whose plane has no connection sync, which
 * reads them otherwise.
 */
public final class AdvertKeyReader {
  private final Consumer<List<byte[]>> consumer;
  private volatile Path file = Path.of("");
  private List<byte[]> keys = List.of();

  /** The consumer gets the keys after each reading, on another thread; none if there is no key. */
  public AdvertKeyReader(Consumer<List<byte[]>> consumer) {
    this.consumer = consumer;
  }

  /** Reads a key file in the background, as that takes a tenth of a second. */
  public void read(Path next) {
    file = next;
    var _ = Thread.ofPlatform().name("sluice-sync-key").daemon().start(this::readLatest);
  }

  private synchronized void readLatest() {
    try {
      keys = ClusterKeys.read(file).advertKeys();
    } catch (KeyFileException _) {
      // The earlier keys stay in use, as with connection sync. Without any, 'why instance' says so.
    }
    consumer.accept(keys);
  }
}
