package dev.sluice.bfd.driver;

import dev.sluice.bfd.BfdSettings.Ends;
import dev.sluice.bfd.machine.SessionAction;
import dev.sluice.linux.loop.EventLoop;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Repeats AdminDown for sessions that have ended: if the first packet is lost, our end must not
 * look like a failure.
 */
final class AdminDownRepeater implements AutoCloseable {
  private static final int REPEATS = 2;

  /** Short, as a peer may wait for no more than some 30 ms, and a stop waits for us. */
  private static final long PAUSE_NANOS = 10_000_000L;

  private final BfdEngine engine;
  private final EventLoop.Timer timer;

  /** The number of packets that each session still sends. */
  private final Map<RunningSession, Integer> left = new LinkedHashMap<>();

  private Runnable then = () -> {};

  AdminDownRepeater(BfdEngine engine) {
    this.engine = engine;
    this.timer = engine.loop.timer(this::tell);
  }

  /** Takes over a session that is in AdminDown and no longer wanted. */
  void add(RunningSession running) {
    left.put(running, REPEATS);
    if (!timer.armed()) {
      timer.after(PAUSE_NANOS);
    }
  }

  /** Runs something when all packets are sent. */
  void whenDone(Runnable next) {
    if (left.isEmpty()) {
      next.run();
    } else {
      then = next;
    }
  }

  private void tell() {
    left.replaceAll((running, times) -> {
      if (isSucceeded(running.settings.ends())) {
        return 0;
      }
      engine.send(running, SessionAction.Send.PLAIN);
      return times - 1;
    });
    left.entrySet()
        .removeIf(entry -> {
          boolean done = entry.getValue() == 0;
          if (done) {
            entry.getKey().close();
          }
          return done;
        });
    if (left.isEmpty()) {
      then.run();
    } else {
      timer.after(PAUSE_NANOS);
    }
  }

  /** Whether the peer has another session with us by now, which it would take down. */
  private boolean isSucceeded(Ends ends) {
    return engine.sessions.stream()
        .map(running -> running.settings.ends())
        .anyMatch(o -> o.peer().equals(ends.peer()) && o.multihop() == ends.multihop());
  }

  @Override
  public void close() {
    timer.cancel();
    left.keySet().forEach(RunningSession::close);
  }
}
