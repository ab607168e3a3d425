package dev.sluice.sync.driver;

import dev.sluice.sync.SyncEvent;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Turns refused sync handshakes into log events, without flooding the log.
 *
 * <p>Each reason is reported only once, and only on its second occurrence, because a director that
 * is shutting down may abort a single handshake. The sender and receiver threads share one
 * instance, which is thread-safe.
 */
final class RefusedHandshakeReporter {
  /**
   * The maximum number of reasons that are remembered for one address. A limit is needed because
   * unknown hosts can connect at will, and some reasons contain varying numbers.
   */
  private static final int MAX_REASONS = 32;

  private final Consumer<SyncEvent> events;

  /**
   * For each peer, the reasons seen so far and whether each was reported. All other hosts share the
   * key null.
   */
  private final Map<@Nullable InetAddress, Map<String, Boolean>> reasonsByPeer = new HashMap<>();

  RefusedHandshakeReporter(Consumer<SyncEvent> events) {
    this.events = events;
  }

  void report(InetAddress address, boolean isPeer, String reason) {
    synchronized (this) {
      Map<String, Boolean> reasons =
          reasonsByPeer.computeIfAbsent(isPeer ? address : null, _ -> new HashMap<>());
      Boolean reported = reasons.get(reason);
      if (reported == null && reasons.size() == MAX_REASONS) {
        return;
      }
      // "reported" is null on the first occurrence, false on the second, and true after that.
      reasons.put(reason, reported != null);
      if (reported == null || reported) {
        return;
      }
    }
    events.accept(new SyncEvent.PeerRefused(address, reason));
  }

  /**
   * Clears the reasons of a peer that works again, so that its next refusals are reported again.
   */
  synchronized void forget(InetAddress peer) {
    reasonsByPeer.remove(peer);
  }
}
