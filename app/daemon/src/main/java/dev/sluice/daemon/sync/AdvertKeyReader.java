package dev.sluice.daemon.sync;

import dev.sluice.sync.key.ClusterKeys;
import dev.sluice.sync.key.KeyFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;

/**
 * Reads the keys that authenticate advert copies, which are the duplicates of VRRP adverts that
 * directors send each other over UDP.
 *
 * <p>Normally the driver for connection sync reads the cluster's key file, and passes the keys to
 * VRRP. The daemon uses this class instead when connection sync cannot run because IPVS is the data
 * plane. The core thread calls {@link #read}, and each reading runs on a new thread.
 */
public final class AdvertKeyReader {
  private final Consumer<List<byte[]>> consumer;
  private volatile Path file = Path.of("");
  private List<byte[]> keys = List.of();

  /**
   * Creates a reader.
   *
   * @param consumer receives the keys after each reading, on the reading thread; the list is empty
   *     if no key is available
   */
  public AdvertKeyReader(Consumer<List<byte[]>> consumer) {
    this.consumer = consumer;
  }

  /** Reads a key file in the background, because reading takes about a tenth of a second. */
  public void read(Path next) {
    file = next;
    var _ = Thread.ofPlatform().name("sluice-sync-key").daemon().start(this::readLatest);
  }

  private synchronized void readLatest() {
    try {
      keys = ClusterKeys.read(file).advertKeys();
    } catch (KeyFileException _) {
      // The previous keys stay in use, as with connection sync. If there are none, 'sluice why
      // instance' reports that.
    }
    consumer.accept(keys);
  }
}
