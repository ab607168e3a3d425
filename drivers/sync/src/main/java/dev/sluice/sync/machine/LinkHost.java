package dev.sluice.sync.machine;

import dev.sluice.lvs.connection.SharedConnection;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncEvent;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.sync.codec.Message;
import java.net.InetAddress;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** What the links need from the process that runs them. Each link calls it on its own thread. */
public interface LinkHost {
  /** Our first message. */
  Message.Hello hello();

  /** Our connections. */
  StoreReader reader();

  /** What we tell the others of ourselves; null: nothing yet. */
  @Nullable DirectorSummary summary();

  /** The exchange of traffic counts; null if this host has none. */
  default @Nullable TrafficExchange traffic() {
    return null;
  }

  /** The monotonic clock. */
  long nanos();

  /** The lag, in nanoseconds, above which a direction is not in sync. */
  default long lagLimit() {
    return SyncSnapshot.LAG_LIMIT.toNanos();
  }

  /** The wall clock. */
  Instant instant();

  /** A link's stage, reason or peer has changed. Called without a lock. */
  void onChange();

  /** Only a link's counters or lag have changed. Called without a lock. */
  void onProgress();

  /** An event for the log. */
  void onEvent(SyncEvent event);

  /** A peer begins to send everything that it has. */
  void onSnapshot(InetAddress peer);

  /** A peer no longer uses a server. */
  void onServerRemoved(InetAddress peer, SharedConnection.Server server);

  /** See {@link MissingServers#usedAt}. */
  @Nullable Long missingServerUsedAt(InetAddress peer);
}
