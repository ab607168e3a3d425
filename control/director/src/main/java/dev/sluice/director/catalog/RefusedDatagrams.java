package dev.sluice.director.catalog;

import dev.sluice.check.CheckId;
import dev.sluice.check.CheckOutcome;
import dev.sluice.check.CheckResult;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.Moment;
import dev.sluice.director.port.Outbox;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.ServicePool;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Lets a UDP check get the ICMP error that clients use up: their server is paused until the check
 * has tried it alone. Only the check takes it down, so forged errors cannot
 * (docs/development/full-nat.md#refused-datagrams).
 *
 * <pre>
 *   WATCHED  errors have come for 2 s, and the last pause is long enough ago: QUIET
 *   QUIET    the server may send an error again: its checks start, TRIED
 *   TRIED    a try fails: TRIED until the retry; none does, or the verdict has come: WATCHED
 *   QUIET, TRIED  no other server is up any more: WATCHED
 * </pre>
 */
public final class RefusedDatagrams {
  private static final Pause PAUSE =
      new Pause("its clients' datagrams are refused with ICMP errors", /* unreachable= */ true);

  /** A quick restart moves no flow. */
  private static final long PERSISTING = 2 * Moment.SECOND;

  /** With such gaps between the clients' errors, the check gets its own. */
  private static final long GAP = 3 * Moment.SECOND;

  /** Linux sends an address one error a second. */
  private static final long SILENCE = 3 * Moment.SECOND / 2;

  /** The ICMP error for a check's datagram is back by then. */
  private static final long ERROR_WITHIN = Moment.SECOND;

  /** Errors can be forged, so those that no check confirms are ignored for ever longer. */
  private static final long SHORTEST_REST = 10 * Moment.SECOND;

  private static final long LONGEST_REST = 320 * Moment.SECOND;

  private enum Stage {
    WATCHED,
    QUIET,
    TRIED
  }

  private record Server(VirtualServer.Key pool, RealKey real) {}

  private static final class Watch {
    Stage stage = Stage.WATCHED;
    long firstErrorNanos;
    long lastErrorNanos;

    /** The earliest end of the stage. */
    long untilNanos = Long.MIN_VALUE;

    /** After the last pause; it doubles while errors go on. */
    long restNanos;
  }

  private final ServiceCatalog catalog;
  private final Outbox out;
  private final Map<Server, Watch> watches = new LinkedHashMap<>();

  /** Begins without any error. */
  public RefusedDatagrams(ServiceCatalog catalog, Outbox out) {
    this.catalog = catalog;
    this.out = out;
  }

  /** Notes an error. */
  public void on(Input.DatagramRefused refused, Moment now) {
    ServicePool pool = catalog.poolOf(refused.service());
    if (pool == null || pool.key().protocol() != Protocol.UDP) {
      return;
    }
    for (RealKey real : pool.servers()) {
      if (real.address().equals(refused.server().address())
          && catalog
              .plan()
              .groups()
              .place(pool.key(), refused.service(), real)
              .equals(refused.server())) {
        var server = new Server(pool.key(), real);
        boolean known = watches.containsKey(server);
        Watch watch = watches.computeIfAbsent(server, _ -> new Watch());
        if (!known || now.nanos() - watch.lastErrorNanos > GAP) {
          watch.firstErrorNanos = now.nanos();
        }
        watch.lastErrorNanos = now.nanos();
      }
    }
  }

  /** Keeps a server paused while its check is failing, as each retry needs an error of its own. */
  public void on(CheckResult result, Moment now) {
    CheckOutcome outcome = result.outcome();
    if (watches.isEmpty() || outcome == null || outcome.passed()) {
      return;
    }
    CheckId id = result.id();
    var server = new Server(id.service(), new RealKey(id.address(), id.port()));
    Watch watch = watches.get(server);
    if (watch == null || watch.stage == Stage.WATCHED || !passesOnSilence(result.checker())) {
      return;
    }
    if (result.decided() && !result.up()) {
      rest(server, watch, now);
    } else {
      watch.stage = Stage.TRIED;
      watch.untilNanos =
          now.nanos() + result.checker().pace().delayBeforeRetry().toNanos() + ERROR_WITHIN;
    }
  }

  /** Once a second. */
  public void tick(Moment now) {
    watches.forEach((server, watch) -> {
      if (watch.stage != Stage.WATCHED && isLast(server)) {
        resume(server, watch, "no other server is up", now);
      } else if (now.nanos() >= watch.untilNanos) {
        advance(server, watch, now);
      }
    });
    watches
        .values()
        .removeIf(watch ->
            watch.stage == Stage.WATCHED
                && now.nanos() >= watch.untilNanos
                && now.nanos() - watch.lastErrorNanos > GAP);
  }

  private void advance(Server server, Watch watch, Moment now) {
    switch (watch.stage) {
      case WATCHED -> {
        if (watch.lastErrorNanos - watch.firstErrorNanos >= PERSISTING
            && now.nanos() - watch.lastErrorNanos <= GAP
            && mayPause(server)) {
          watch.stage = Stage.QUIET;
          watch.untilNanos = now.nanos() + SILENCE;
          setPaused(server, true);
          out.event(
              new JournalEvent.RealPaused(
                  server.pool,
                  server.real,
                  PAUSE.evidence(),
                  catalog.names().of(server.pool, server.real)));
        }
      }
      case QUIET -> {
        watch.stage = Stage.TRIED;
        watch.untilNanos = now.nanos() + ERROR_WITHIN;
        out.add(new Effect.Recheck(0, silentChecks(server)));
      }
      case TRIED -> resume(server, watch, "its health check has not marked it down", now);
    }
  }

  private void resume(Server server, Watch watch, String cause, Moment now) {
    rest(server, watch, now);
    out.event(
        new JournalEvent.RealResumed(
            server.pool, server.real, cause, catalog.names().of(server.pool, server.real)));
  }

  private boolean isLast(Server server) {
    ServicePool pool = catalog.pool(server.pool);
    return pool != null && pool.isLast(server.real);
  }

  private void rest(Server server, Watch watch, Moment now) {
    watch.stage = Stage.WATCHED;
    watch.restNanos = Math.clamp(2 * watch.restNanos, SHORTEST_REST, LONGEST_REST);
    watch.untilNanos = now.nanos() + watch.restNanos;
    setPaused(server, false);
  }

  /** At most half of those that serve. With {@code fo}, only a verdict moves clients. */
  private boolean mayPause(Server server) {
    ServicePool pool = catalog.pool(server.pool);
    if (pool == null || pool.config().hasStandbys() || silentChecks(server).isEmpty()) {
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
    Map<RealKey, Pause> all = new HashMap<>(catalog.paused(server.pool));
    all.compute(server.real, (_, _) -> paused ? PAUSE : null);
    catalog.pause(server.pool, Map.copyOf(all));
  }

  private Set<CheckId> silentChecks(Server server) {
    ServicePool pool = catalog.pool(server.pool);
    int place = pool == null ? -1 : pool.servers().indexOf(server.real);
    List<Checker> checkers =
        pool == null || place < 0 ? List.of() : pool.config().realServers().get(place).checkers();
    Set<CheckId> silent = new HashSet<>();
    for (int i = 0; i < checkers.size(); i++) {
      if (passesOnSilence(checkers.get(i))) {
        silent.add(new CheckId(server.pool, server.real.address(), server.real.port(), i));
      }
    }
    return silent;
  }

  private static boolean passesOnSilence(Checker checker) {
    return checker instanceof Checker.Udp udp && !udp.requireReply();
  }
}
