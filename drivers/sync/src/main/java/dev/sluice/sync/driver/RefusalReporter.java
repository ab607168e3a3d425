package dev.sluice.sync.driver;

import dev.sluice.sync.SyncEvent;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reports refused directors, each reason once, and only when it occurs a second time: a director
 * that is being stopped may break off a handshake.
 */
final class RefusalReporter {
  /**
   * Limit of reasons to remember: strangers decide how often they connect, and some reasons contain
   * figures.
   */
  private static final int MOST = 32;

  private final Consumer<SyncEvent> events;

  /** Reasons, and whether they were reported; by peer, null: all others together. */
  private final Map<@Nullable InetAddress, Map<String, Boolean>> known = new HashMap<>();

  RefusalReporter(Consumer<SyncEvent> events) {
    this.events = events;
  }

  void report(InetAddress who, boolean peer, String reason) {
    synchronized (this) {
      Map<String, Boolean> reasons = known.computeIfAbsent(peer ? who : null, _ -> new HashMap<>());
      Boolean reported = reasons.get(reason);
      if (reported == null && reasons.size() == MOST) {
        return;
      }
      reasons.put(reason, reported != null);
      if (reported == null || reported) {
        return;
      }
    }
    events.accept(new SyncEvent.PeerRefused(who, reason));
  }

  /** The peer works now: its next refusal is reported again. */
  synchronized void forget(InetAddress peer) {
    known.remove(peer);
  }
}
