package dev.sluice.director.catalog;

import dev.sluice.check.CheckId;
import dev.sluice.check.CheckOutcome;
import dev.sluice.check.CheckResult;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.port.ClockReading;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.EffectOutbox;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.ServicePool;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Briefly pauses a UDP server whose clients get ICMP errors, so that its health check can receive
 * such an error too. A paused server gets no clients, but is not marked down.
 *
 * <p>Linux sends each address only one ICMP error a second. If clients and checks share a source
 * address, as with full NAT, the clients use up these errors, and a UDP check that passes on
 * silence never notices the closed port. So the server gets no clients until the check has tried it
 * alone. Only the check marks the server down, so forged errors cannot do that
 * (docs/development/full-nat.md#refused-datagrams).
 *
 * <pre>
 * MONITORING → WAITING     errors have come for 2 s, and the backoff is over: pause
 * WAITING    → CHECKING    the server may send an error again: start its checks
 * CHECKING   → CHECKING    an attempt has failed: stay paused until the retry
 * CHECKING   → MONITORING  no attempt has failed, or the server is marked down
 * any stage  → MONITORING  no other server is up any more
 * </pre>
 *
 * <p>{@code Director} calls this class on the core thread.
 */
public final class RefusedDatagramMonitor {
  private static final ServerPauseReason PAUSE =
      new ServerPauseReason(
          "its clients' datagrams are refused with ICMP errors", /* unreachable= */ true);

  /**
   * How long errors must continue before a pause, so that a quick restart of the server moves no
   * flow.
   */
  private static final long MIN_ERROR_DURATION_NANOS = 2 * ClockReading.SECOND;

  /**
   * A longer gap between the clients' errors ends a series of errors. With such gaps, the check
   * gets its own error without a pause.
   */
  private static final long MAX_ERROR_GAP_NANOS = 3 * ClockReading.SECOND;

  /**
   * The time between pausing a server and checking it. Linux sends an address one ICMP error a
   * second.
   */
  private static final long ICMP_RATE_LIMIT_WAIT_NANOS = 3 * ClockReading.SECOND / 2;

  /** The time within which the ICMP error for a check's datagram arrives. */
  private static final long ICMP_ERROR_TIMEOUT_NANOS = ClockReading.SECOND;

  /**
   * The first backoff between two pauses of a server. It doubles each time, because errors that no
   * check confirms may be forged.
   */
  private static final long MIN_BACKOFF_NANOS = 10 * ClockReading.SECOND;

  private static final long MAX_BACKOFF_NANOS = 320 * ClockReading.SECOND;

  private enum Stage {
    MONITORING,
    WAITING,
    CHECKING
  }

  private record Server(VirtualServer.Key pool, RealKey real) {}

  private static final class ServerState {
    Stage stage = Stage.MONITORING;
    long firstErrorNanos;
    long lastErrorNanos;

    /** The earliest time at which the current stage ends. */
    long untilNanos = Long.MIN_VALUE;

    /** The backoff after the last pause. It doubles while errors continue. */
    long backoffNanos;
  }

  private final ServiceCatalog catalog;
  private final EffectOutbox out;
  private final Map<Server, ServerState> states = new LinkedHashMap<>();

  public RefusedDatagramMonitor(ServiceCatalog catalog, EffectOutbox out) {
    this.catalog = catalog;
    this.out = out;
  }

  /** Records that a client's datagram was refused with an ICMP error. */
  public void on(DirectorInput.DatagramRefused refused, ClockReading now) {
    ServicePool pool = catalog.poolOf(refused.service());
    if (pool == null || pool.key().protocol() != Protocol.UDP) {
      return;
    }
    for (RealKey real : pool.servers()) {
      if (real.address().equals(refused.server().address())
          && catalog
              .plan()
              .groups()
              .serverEndpoint(pool.key(), refused.service(), real)
              .equals(refused.server())) {
        var server = new Server(pool.key(), real);
        boolean known = states.containsKey(server);
        ServerState state = states.computeIfAbsent(server, _ -> new ServerState());
        if (!known || now.nanos() - state.lastErrorNanos > MAX_ERROR_GAP_NANOS) {
          state.firstErrorNanos = now.nanos();
        }
        state.lastErrorNanos = now.nanos();
      }
    }
  }

  /**
   * Keeps a server paused while its check is failing, because each retry needs an ICMP error of its
   * own. Ends the pause when the check marks the server down.
   */
  public void on(CheckResult result, ClockReading now) {
    CheckOutcome outcome = result.outcome();
    if (states.isEmpty() || outcome == null || outcome.passed()) {
      return;
    }
    CheckId id = result.id();
    var server = new Server(id.service(), new RealKey(id.address(), id.port()));
    ServerState state = states.get(server);
    if (state == null || state.stage == Stage.MONITORING || !passesOnSilence(result.checker())) {
      return;
    }
    if (result.decided() && !result.up()) {
      unpauseWithBackoff(server, state, now);
    } else {
      state.stage = Stage.CHECKING;
      state.untilNanos =
          now.nanos()
              + result.checker().pace().delayBeforeRetry().toNanos()
              + ICMP_ERROR_TIMEOUT_NANOS;
    }
  }

  /**
   * Advances each server's stage, and forgets servers whose errors have stopped. Called once a
   * second.
   */
  public void tick(ClockReading now) {
    states.forEach((server, state) -> {
      if (state.stage != Stage.MONITORING && isLastServer(server)) {
        resume(server, state, "no other server is up", now);
      } else if (now.nanos() >= state.untilNanos) {
        advance(server, state, now);
      }
    });
    states
        .values()
        .removeIf(state ->
            state.stage == Stage.MONITORING
                && now.nanos() >= state.untilNanos
                && now.nanos() - state.lastErrorNanos > MAX_ERROR_GAP_NANOS);
  }

  private void advance(Server server, ServerState state, ClockReading now) {
    switch (state.stage) {
      case MONITORING -> {
        if (state.lastErrorNanos - state.firstErrorNanos >= MIN_ERROR_DURATION_NANOS
            && now.nanos() - state.lastErrorNanos <= MAX_ERROR_GAP_NANOS
            && mayPause(server)) {
          state.stage = Stage.WAITING;
          state.untilNanos = now.nanos() + ICMP_RATE_LIMIT_WAIT_NANOS;
          setPaused(server, true);
          out.addEvent(
              new JournalEvent.RealPaused(
                  server.pool,
                  server.real,
                  PAUSE.evidence(),
                  catalog.names().of(server.pool, server.real)));
        }
      }
      case WAITING -> {
        state.stage = Stage.CHECKING;
        state.untilNanos = now.nanos() + ICMP_ERROR_TIMEOUT_NANOS;
        // The ID 0 runs only the listed checks, and asks for no notification when they have
        // finished.
        out.add(new DirectorEffect.Recheck(0, checksPassingOnSilence(server)));
      }
      case CHECKING -> resume(server, state, "its health check has not marked it down", now);
    }
  }

  private void resume(Server server, ServerState state, String cause, ClockReading now) {
    unpauseWithBackoff(server, state, now);
    out.addEvent(
        new JournalEvent.RealResumed(
            server.pool, server.real, cause, catalog.names().of(server.pool, server.real)));
  }

  private boolean isLastServer(Server server) {
    ServicePool pool = catalog.pool(server.pool);
    return pool != null && pool.isLastServer(server.real);
  }

  private void unpauseWithBackoff(Server server, ServerState state, ClockReading now) {
    state.stage = Stage.MONITORING;
    state.backoffNanos = Math.clamp(2 * state.backoffNanos, MIN_BACKOFF_NANOS, MAX_BACKOFF_NANOS);
    state.untilNanos = now.nanos() + state.backoffNanos;
    setPaused(server, false);
  }

  /**
   * Returns whether the server may be paused. At most half of the servers that get clients are
   * paused. With the {@code fo} scheduler none is, because there only marking a server down moves
   * clients.
   */
  private boolean mayPause(Server server) {
    ServicePool pool = catalog.pool(server.pool);
    if (pool == null || pool.config().hasStandbys() || checksPassingOnSilence(server).isEmpty()) {
      return false;
    }
    List<RealKey> serving =
        pool.status().reals().stream()
            .filter(real -> real.alive() && real.weight() > 0)
            .map(real -> real.key())
            .toList();
    return serving.contains(server.real) && catalog.paused(server.pool).size() < serving.size() / 2;
  }

  private void setPaused(Server server, boolean paused) {
    Map<RealKey, ServerPauseReason> all = new HashMap<>(catalog.paused(server.pool));
    all.compute(server.real, (_, _) -> paused ? PAUSE : null);
    catalog.setPaused(server.pool, Map.copyOf(all));
  }

  private Set<CheckId> checksPassingOnSilence(Server server) {
    ServicePool pool = catalog.pool(server.pool);
    int index = pool == null ? -1 : pool.servers().indexOf(server.real);
    List<Checker> checkers =
        pool == null || index < 0 ? List.of() : pool.config().realServers().get(index).checkers();
    Set<CheckId> ids = new HashSet<>();
    for (int i = 0; i < checkers.size(); i++) {
      if (passesOnSilence(checkers.get(i))) {
        ids.add(new CheckId(server.pool, server.real.address(), server.real.port(), i));
      }
    }
    return ids;
  }

  private static boolean passesOnSilence(Checker checker) {
    return checker instanceof Checker.Udp udp && !udp.requireReply();
  }
}
