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
  private static final int RETRY_INTERVAL_TICKS = 5;

  private final Consumer<List<byte[]>> consumer;
  private volatile Path file = Path.of("");
  private List<byte[]> keys = List.of();
  private volatile boolean failed;
  private long ticks;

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

  /** Repeats a failed reading. Called once a second on the core thread. */
  public void tick() {
    if (failed && ++ticks % RETRY_INTERVAL_TICKS == 0) {
      read(file);
    }
  }

  /** Ends the retries, because the key file is no longer this reader's task. */
  public void cancel() {
    failed = false;
  }

  private synchronized void readLatest() {
    failed = false;
    try {
      keys = ClusterKeys.read(file).advertKeys();
    } catch (KeyFileException _) {
      failed = true;
      // The previous keys stay in use, as with connection sync. If there are none, 'sluice why
      // instance' reports that.
    }
    consumer.accept(keys);
  }
}
