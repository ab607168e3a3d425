package dev.sluice.check;

import dev.sluice.config.model.check.Checker;
import dev.sluice.linux.loop.EventLoop;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits how often SSH servers are checked, by sharing attempts between all checks of the same
 * server. Only one attempt runs at a time, and a success is reused for {@link #MAX_AGE_NANOS}. A
 * failure is never cached, so a retry always contacts the server.
 *
 * <p>OpenSSH adds a second of penalty for every connection that does not log in, and blocks a
 * client that has accumulated 15 seconds (PerSourcePenalties). One attempt every two seconds leaves
 * half of that allowance to people. {@link HandshakeAttemptFactory} uses this class on the check
 * thread.
 */
final class SshAttemptCoalescer {
  static final long MAX_AGE_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final Map<Checker.Connection, ServerState> servers = new HashMap<>();

  /** For one server, the running attempt, the attempts that wait for it, and the last success. */
  private static final class ServerState {
    final Set<WaitingAttempt> waiters = new LinkedHashSet<>();
    @Nullable CheckAttempt running;
    CheckAttempt.@Nullable End lastSuccess;
    long lastSuccessNanos;
  }

  /**
   * Returns an attempt that reuses a recent success, joins the running attempt, or starts a new
   * one.
   */
  CheckAttempt attempt(
      EventLoop loop, Checker.Connection to, Supplier<CheckAttempt> attemptFactory) {
    return new WaitingAttempt(loop, cacheKey(to), attemptFactory);
  }

  /**
   * Returns the key of a server: the connection's settings without the timeout and the source port.
   */
  private static Checker.Connection cacheKey(Checker.Connection to) {
    return new Checker.Connection(
        to.address(),
        to.port(),
        to.bindAddress(),
        0,
        to.bindInterface(),
        to.fwmark(),
        Duration.ZERO,
        to.through(),
        to.tells());
  }

  /** Discards the cached success, so that the next attempt contacts the server. */
  void expire(Checker.Connection to) {
    ServerState server = servers.get(cacheKey(to));
    if (server != null) {
      server.lastSuccess = null;
    }
  }

  /** Removes the servers that have neither a running attempt nor a recent success. */
  void removeExpired() {
    long now = System.nanoTime();
    servers
        .values()
        .removeIf(v ->
            v.running == null
                && (v.lastSuccess == null || now - v.lastSuccessNanos >= MAX_AGE_NANOS));
  }

  private final class WaitingAttempt extends AbstractCheckAttempt {
    private final Checker.Connection key;
    private final Supplier<CheckAttempt> attemptFactory;

    WaitingAttempt(EventLoop loop, Checker.Connection key, Supplier<CheckAttempt> attemptFactory) {
      super(loop);
      this.key = key;
      this.attemptFactory = attemptFactory;
    }

    @Override
    void begin() {
      ServerState server = servers.computeIfAbsent(key, _ -> new ServerState());
      CheckAttempt.End good = server.lastSuccess;
      if (good != null && System.nanoTime() - server.lastSuccessNanos < MAX_AGE_NANOS) {
        finish(good);
        return;
      }
      server.waiters.add(this);
      if (server.running == null) {
        CheckAttempt next = attemptFactory.get();
        server.running = next;
        next.start(end -> share(server, end));
      }
    }

    @Override
    public boolean isConnected() {
      ServerState server = servers.get(key);
      return server != null && server.running != null && server.running.isConnected();
    }

    @Override
    void release() {
      ServerState server = servers.get(key);
      if (server != null && server.waiters.remove(this) && server.waiters.isEmpty()) {
        CheckAttempt running = server.running;
        server.running = null;
        if (running != null) {
          running.cancel();
        }
      }
    }
  }

  private static void share(ServerState server, CheckAttempt.End end) {
    server.running = null;
    if (end instanceof CheckAttempt.End.Completed(CheckOutcome outcome) && outcome.passed()) {
      server.lastSuccess = end;
      server.lastSuccessNanos = System.nanoTime();
    }
    List<WaitingAttempt> waiting = List.copyOf(server.waiters);
    server.waiters.clear();
    waiting.forEach(v -> v.loop.execute(() -> v.finish(end)));
  }
}
