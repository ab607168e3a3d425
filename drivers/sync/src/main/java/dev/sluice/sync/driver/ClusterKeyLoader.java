package dev.sluice.sync.driver;

import dev.sluice.sync.SyncEvent;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Loads the cluster's key file lazily, and caches the keys that were last read successfully.
 *
 * <p>Reading the file takes a tenth of a second, because its format deliberately slows down
 * password guessing. Callers of {@link SyncDriver} must not wait for that, so {@link #setFile} only
 * records the path, and the driver's own threads read the file later. All threads of a driver share
 * one instance.
 */
final class ClusterKeyLoader {
  private static final long RETRY_INTERVAL_NANOS = 1_000_000_000L;

  private final PeerTls.Source source;
  private final Consumer<SyncEvent> events;
  private final Runnable onChanged;

  /**
   * Receives, after each read, the keys that authenticate the copies of VRRP adverts that directors
   * send over UDP; see {@link SyncDriver#onAdvertKeys}.
   */
  volatile Consumer<List<byte[]>> advertKeys = _ -> {};

  private volatile @Nullable Path file;
  private volatile @Nullable PeerTls tls;
  private volatile String fault = "";

  /**
   * Counts the calls of {@link #setFile}. The file must be read again while {@code read} differs
   * from this counter.
   */
  private volatile long fileGeneration;

  /** The value of {@code fileGeneration} when the file was last read. */
  private long read;

  private long lastReadNanos;
  private String lastWarning = "";

  ClusterKeyLoader(PeerTls.Source source, Consumer<SyncEvent> events, Runnable onChanged) {
    this.onChanged = onChanged;
    this.source = source;
    this.events = events;
  }

  /**
   * Sets the key file, and marks it to be read again, as its contents may have changed. Only one
   * thread at a time may call this method.
   */
  @SuppressWarnings("NonAtomicVolatileUpdate")
  void setFile(Path path) {
    file = path;
    fileGeneration++;
  }

  /**
   * Reads the file if a read is pending, and returns the keys. Returns the previous keys if the
   * file is unusable. A failed read is retried at most once a second.
   */
  synchronized @Nullable PeerTls reloadIfNeeded() {
    Path path = file;
    boolean failed = tls == null || !fault.isEmpty();
    boolean shouldRetry = failed && System.nanoTime() - lastReadNanos > RETRY_INTERVAL_NANOS;
    if (path != null && (read != fileGeneration || shouldRetry)) {
      read = fileGeneration;
      read(path);
      lastReadNanos = System.nanoTime();
    }
    return tls;
  }

  /** Returns a number that changes with each call of {@link #setFile}. */
  long generation() {
    return fileGeneration;
  }

  /**
   * Waits a few seconds if a failed read has left the previous keys in use, and returns whether the
   * caller must try again. After another {@link #setFile}, that is the task of a newer thread.
   */
  boolean awaitRetry(long generation) {
    if (tls == null || fault.isEmpty()) {
      return false;
    }
    LockSupport.parkNanos(5 * RETRY_INTERVAL_NANOS);
    return generation == fileGeneration;
  }

  private void read(Path path) {
    String previousFault = fault;
    try {
      PeerTls next = source.read(path);
      tls = next;
      fault = "";
      warnOnce(next.warning());
    } catch (IOException e) {
      fault = String.valueOf(e.getMessage());
      warnOnce(fault);
    }
    PeerTls current = tls;
    advertKeys.accept(current == null ? List.of() : current.advertKeys());
    if (!fault.equals(previousFault)) {
      onChanged.run();
    }
  }

  private void warnOnce(String text) {
    if (!text.isEmpty() && !text.equals(lastWarning)) {
      events.accept(new SyncEvent.Warning(text));
    }
    lastWarning = text;
  }

  /**
   * Returns the keys in use, or null if there are none; see {@link #fault}. Without keys, it tries
   * to read the file, so that a file that appears late is found.
   */
  @Nullable PeerTls tls() {
    PeerTls current = tls;
    return current == null ? reloadIfNeeded() : current;
  }

  /** Returns the keys in use, or null if there are none, without reading the file. */
  @Nullable PeerTls cachedTls() {
    return tls;
  }

  /**
   * Closes a link if its key has been removed from the key file since its handshake began. Call
   * this method only after the link is registered with {@code ConnectedReceivers} or {@link
   * SyncReceiverTask}, where the check after a later read of the file will find it.
   */
  void closeIfKeyDropped(PeerLink link) {
    PeerTls current = tls;
    if (current != null && !current.accepts(link.secured())) {
      link.close("the key that it uses is not in the key file any more");
    }
  }

  /**
   * Returns why the key file is unusable, or an empty string if it is usable or has not been read
   * yet.
   */
  String fault() {
    return fault;
  }
}
