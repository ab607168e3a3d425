package dev.sluice.sync.driver;

import dev.sluice.sync.SyncEvent;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The cluster's key as it was read last. Reading it takes a tenth of a second, as guessing its
 * password should; no caller of the driver waits for that.
 */
final class CurrentKey {
  private static final long AGAIN_NANOS = 1_000_000_000L;

  private final PeerTls.Source source;
  private final Consumer<SyncEvent> events;
  private final Runnable changed;

  /** See {@link SyncDriver#onAdvertKeys}. */
  volatile Consumer<List<byte[]>> advertKeys = _ -> {};

  private volatile @Nullable Path file;
  private volatile @Nullable PeerTls tls;
  private volatile String fault = "";

  /** How often the file was named, and which of these times has been read. */
  private volatile long named;

  private long read;
  private long readAt;
  private String reported = "";

  CurrentKey(PeerTls.Source source, Consumer<SyncEvent> events, Runnable changed) {
    this.changed = changed;
    this.source = source;
    this.events = events;
  }

  /** Names the file, which may have changed. One thread at a time. */
  @SuppressWarnings("NonAtomicVolatileUpdate")
  void name(Path from) {
    file = from;
    named++;
  }

  /** The keys of the file as it is now; those of before if it cannot be used. */
  synchronized @Nullable PeerTls latest() {
    Path from = file;
    boolean again = tls == null && System.nanoTime() - readAt > AGAIN_NANOS;
    if (from != null && (read != named || again)) {
      read = named;
      read(from);
      readAt = System.nanoTime();
    }
    return tls;
  }

  private void read(Path from) {
    String before = fault;
    try {
      PeerTls next = source.read(from);
      tls = next;
      fault = "";
      report(next.warning());
    } catch (IOException e) {
      fault = String.valueOf(e.getMessage());
      report(fault);
    }
    PeerTls now = tls;
    advertKeys.accept(now == null ? List.of() : now.advertKeys());
    if (!fault.equals(before)) {
      changed.run();
    }
  }

  private void report(String text) {
    if (!text.isEmpty() && !text.equals(reported)) {
      events.accept(new SyncEvent.Warning(text));
    }
    reported = text;
  }

  /**
   * The keys in use; null: there are none, see {@link #fault}. A file that appears late is found
   * here.
   */
  @Nullable PeerTls tls() {
    PeerTls now = tls;
    return now == null ? latest() : now;
  }

  /** The same without reading the file. */
  @Nullable PeerTls known() {
    return tls;
  }

  /**
   * Ends a connection whose key has been dropped since its handshake began. Call it when {@code
   * ConnectedReceivers} or {@link ReceiverDriver} already knows the connection.
   */
  void check(PeerLink link) {
    PeerTls now = tls;
    if (now != null && !now.accepts(link.secured())) {
      link.close("the key that it uses is not in the key file any more");
    }
  }

  /** Why the file cannot be used; empty: it can, or was not read yet. */
  String fault() {
    return fault;
  }
}
