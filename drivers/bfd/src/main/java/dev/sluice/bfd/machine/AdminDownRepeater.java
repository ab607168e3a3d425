package dev.sluice.bfd.machine;

import dev.sluice.bfd.BfdSettings.Endpoints;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Sends AdminDown two more times for each session that was removed, and then closes the session. If
 * the only AdminDown packet were lost, the peer would time out and treat a planned shutdown as a
 * failure. {@link BfdSessionTable} owns the repeater, and uses it on its thread.
 */
final class AdminDownRepeater<S extends ManagedBfdSession> {
  private static final int REPEATS = 2;

  /**
   * The interval is short, because a peer's detection time may be only about 30 ms, and a stopping
   * daemon waits for the repeats.
   */
  private static final long INTERVAL_NANOS = 10_000_000L;

  private final BfdSessionEnvironment<S> host;
  private final List<S> sessions;

  /** The number of packets that each session still sends. */
  private final Map<S, Integer> remainingRepeats = new LinkedHashMap<>();

  private Runnable onDone = () -> {};

  /** Creates a repeater. {@code sessions} is a live view of the running sessions. */
  AdminDownRepeater(BfdSessionEnvironment<S> host, List<S> sessions) {
    this.host = host;
    this.sessions = sessions;
  }

  /** Takes over a session that is in AdminDown and no longer wanted. */
  void add(S running) {
    if (remainingRepeats.isEmpty()) {
      host.scheduleAdminDown(INTERVAL_NANOS);
    }
    remainingRepeats.put(running, REPEATS);
  }

  /** Runs the callback once all pending AdminDown packets have been sent. */
  void whenDone(Runnable next) {
    if (remainingRepeats.isEmpty()) {
      next.run();
    } else {
      onDone = next;
    }
  }

  void repeat() {
    remainingRepeats.replaceAll((running, times) -> {
      if (hasSuccessor(running.settings().ends())) {
        return 0;
      }
      host.send(running, BfdSessionAction.Send.PLAIN);
      return times - 1;
    });
    remainingRepeats
        .entrySet()
        .removeIf(entry -> {
          boolean done = entry.getValue() == 0;
          if (done) {
            host.close(entry.getKey());
          }
          return done;
        });
    if (remainingRepeats.isEmpty()) {
      onDone.run();
    } else {
      host.scheduleAdminDown(INTERVAL_NANOS);
    }
  }

  /**
   * Returns whether a new session with the same peer exists, which another AdminDown would take
   * down.
   */
  private boolean hasSuccessor(Endpoints ends) {
    return sessions.stream()
        .map(running -> running.settings().ends())
        .anyMatch(o -> o.peer().equals(ends.peer()) && o.multihop() == ends.multihop());
  }

  void close() {
    remainingRepeats.keySet().forEach(host::close);
  }
}
