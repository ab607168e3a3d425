package dev.sluice.bfd.machine;

import dev.sluice.bfd.BfdSettings.Ends;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Repeats AdminDown for sessions that have ended: if the first packet is lost, our end must not
 * look like a failure.
 */
final class AdminDownRepeater<S extends ManagedSession> {
  private static final int REPEATS = 2;

  /** Short, as a peer may wait for no more than some 30 ms, and a stop waits for us. */
  private static final long PAUSE_NANOS = 10_000_000L;

  private final SessionHost<S> host;
  private final List<S> sessions;

  /** The number of packets that each session still sends. */
  private final Map<S, Integer> left = new LinkedHashMap<>();

  private Runnable then = () -> {};

  /** {@code sessions} are those that run at each moment. */
  AdminDownRepeater(SessionHost<S> host, List<S> sessions) {
    this.host = host;
    this.sessions = sessions;
  }

  /** Takes over a session that is in AdminDown and no longer wanted. */
  void add(S running) {
    if (left.isEmpty()) {
      host.scheduleAdminDown(PAUSE_NANOS);
    }
    left.put(running, REPEATS);
  }

  /** Runs something when all packets are sent. */
  void whenDone(Runnable next) {
    if (left.isEmpty()) {
      next.run();
    } else {
      then = next;
    }
  }

  void repeat() {
    left.replaceAll((running, times) -> {
      if (isSucceeded(running.settings().ends())) {
        return 0;
      }
      host.send(running, SessionAction.Send.PLAIN);
      return times - 1;
    });
    left.entrySet()
        .removeIf(entry -> {
          boolean done = entry.getValue() == 0;
          if (done) {
            host.close(entry.getKey());
          }
          return done;
        });
    if (left.isEmpty()) {
      then.run();
    } else {
      host.scheduleAdminDown(PAUSE_NANOS);
    }
  }

  /** Whether the peer has another session with us by now, which it would take down. */
  private boolean isSucceeded(Ends ends) {
    return sessions.stream()
        .map(running -> running.settings().ends())
        .anyMatch(o -> o.peer().equals(ends.peer()) && o.multihop() == ends.multihop());
  }

  void close() {
    left.keySet().forEach(host::close);
  }
}
