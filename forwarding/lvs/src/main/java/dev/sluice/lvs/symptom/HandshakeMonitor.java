package dev.sluice.lvs.symptom;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.Plane.Handshakes;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.symptom.Symptom.Scope;
import dev.sluice.lvs.symptom.Symptom.Tried;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Whether the clients of a service are served, by what the plane counts. An immutable value; each
 * look answers the next one.
 *
 * <p>A symptom is that no connection is completed, however few there are. SYNs of strangers (a
 * flood) are no symptom as long as others are served: where only a part was completed before, more
 * must fail, or for a minute. For one server it is a symptom only when at the others' rate some
 * would have been completed. Many clients of whom hardly one repeats its SYN are no symptom either:
 * a client that waits for an answer repeats it. Where the servers' resets bypass the director, they
 * are a symptom that is not significant.
 *
 * <p>Connections that hang count as load, so a scheduler such as {@code wlc} soon gives their
 * server no more of them. One is therefore enough for a symptom that is not significant: it is
 * reported only if it {@linkplain Symptom#isConfirmed is confirmed}.
 *
 * <pre>
 *   in      what is sent to the server comes back: out, at first for 10 s
 *   out     the time is over: in again, on trial
 *   trial   it comes back again: out for twice as long, at most a minute
 *           a connection is completed, or none comes back: in
 * </pre>
 */
public final class HandshakeMonitor {
  private static final long SECOND = 1_000_000_000L;

  /** Fewer may be anybody's: a port scan, a client that was switched off. */
  private static final long FEW = 4;

  /** As many have to be expected where only a part is completed anyway. */
  private static final long MORE = 10;

  /** With so many connections it matters that no SYN is repeated. */
  private static final long MANY = 100;

  /** After so long without any that is completed, a part is no excuse. */
  private static final long LONG = 60 * SECOND;

  /** Packets for each first or repeated SYN: only a loop of routers makes so many. */
  public static final long ROUNDS = 16;

  private static final long SHORTEST = 10 * SECOND;
  private static final long LONGEST = 60 * SECOND;

  private final Map<RealKey, Server> servers;
  private final HandshakeHistory all;
  private final Share share;
  private final List<Symptom> signs;

  /** Whether servers that were not looked at had counted nothing then. */
  private final boolean unused;

  /**
   * How much was completed lately of what was opened; the older the less it counts.
   *
   * @param nanos when the last one was completed
   */
  private record Share(double opened, double completed, long nanos) {
    private static final double MEMORY = 0.9;

    /**
     * Connections were completed again.
     *
     * @param explained there was a symptom until now, so failures do not speak against the clients
     */
    Share plus(HandshakeTotals since, boolean explained, long now) {
      long tried = explained ? since.completed() : since.opened();
      return since.completed() <= 0
          ? this
          : new Share(MEMORY * opened + tried, MEMORY * completed + since.completed(), now);
    }

    /** Whether so many would not fail by chance. */
    boolean isSignificant(long overdue, long now) {
      double part = completed >= opened ? 1 : completed / opened;
      return overdue >= FEW && (now - nanos >= LONG || enough(part, overdue));
    }

    static boolean enough(double part, long overdue) {
      return part * overdue >= (part > 0.9 ? 0.9 * FEW : MORE);
    }
  }

  /**
   * A server.
   *
   * @param seen the totals at the last look
   * @param returned how it was seen that packets come back; null: they do not
   * @param untilNanos out until then
   * @param penaltyNanos how long it was out last; 0: never, or it served since
   * @param lags it completes none where others do
   */
  private record Server(
      HandshakeHistory history,
      HandshakeTotals seen,
      @Nullable Tried returned,
      boolean out,
      long untilNanos,
      long penaltyNanos,
      boolean lags) {
    static Server from(HandshakeTotals totals, HandshakeTotals all, long now) {
      return new Server(
          HandshakeHistory.from(totals, all, now),
          totals,
          /* returned= */ null,
          /* out= */ false,
          0,
          0,
          /* lags= */ false);
    }

    /** Whether nothing that it did is still to be judged. */
    boolean idle() {
      return returned == null && !out && !lags && history.idle();
    }

    Server judged(boolean symptom, boolean lags) {
      HandshakeHistory next = history.withSymptom(symptom || lags);
      return new Server(next, seen, returned, out, untilNanos, penaltyNanos, lags);
    }
  }

  private HandshakeMonitor(
      Map<RealKey, Server> servers,
      HandshakeHistory all,
      Share share,
      List<Symptom> signs,
      boolean unused) {
    this.unused = unused;
    this.servers = Map.copyOf(servers);
    this.all = all;
    this.share = share;
    this.signs = List.copyOf(signs);
  }

  /** Nothing is known yet. */
  public static HandshakeMonitor fresh(long now) {
    HandshakeHistory history =
        HandshakeHistory.from(HandshakeTotals.NONE, HandshakeTotals.NONE, now);
    return new HandshakeMonitor(Map.of(), history, new Share(0, 0, now), List.of(), false);
  }

  /** Whether looks are of no use as long as the counts stay as they are. */
  public boolean idle() {
    return signs.isEmpty() && all.idle() && servers.values().stream().allMatch(Server::idle);
  }

  /**
   * The part of an idle object that has to be kept: next to nothing for a service that was never
   * used.
   */
  public HandshakeMonitor resting() {
    boolean nothing = servers.values().stream().allMatch(s -> s.seen.equals(HandshakeTotals.NONE));
    return nothing ? new HandshakeMonitor(Map.of(), all, share, List.of(), true) : this;
  }

  /** An idle object as if it had looked at {@code now}, and had seen the same totals as last. */
  public HandshakeMonitor rested(long now) {
    Map<RealKey, Server> next = new HashMap<>();
    HandshakeTotals sum = all.marks().getLast().count();
    servers.forEach((real, s) -> {
      HandshakeHistory history = HandshakeHistory.from(s.seen, sum, now);
      next.put(
          real,
          new Server(
              history,
              s.seen,
              /* returned= */ null,
              /* out= */ false,
              0,
              s.penaltyNanos,
              /* lags= */ false));
    });
    return new HandshakeMonitor(next, HandshakeHistory.from(sum, sum, now), share, signs, unused);
  }

  /** The symptoms now, in the order of the servers. */
  public List<Symptom> signs() {
    return signs;
  }

  /** Whether packets that are sent to the server come back, so that it gets no new connections. */
  public boolean out(RealKey real) {
    Server s = servers.get(real);
    return s != null && s.out;
  }

  /** Whether any server is out. */
  public boolean anyOut() {
    return servers.values().stream().anyMatch(Server::out);
  }

  /** Whether the server has completed connections that are not forgotten yet. */
  public boolean serves(RealKey real) {
    Server s = servers.get(real);
    return s != null && s.seen.lasting() > 0;
  }

  /** Takes in new totals of the service's servers. */
  public HandshakeMonitor look(
      VirtualServer.Key service, ForwardingMethod method, List<Handshakes> totals, long now) {
    HandshakeTotals sum = sum(totals);
    HandshakeHistory whole = all.next(sum, sum, now);
    Map<RealKey, Server> next = new HashMap<>();
    for (Handshakes h : totals) {
      next.put(h.real(), server(before(h.real()), HandshakeTotals.of(h), sum, method, now));
    }
    var found = new ArrayList<Symptom>();
    List<RealKey> tried = new ArrayList<>();
    for (Handshakes h : totals) {
      Server s = next.get(h.real());
      Tried returned = s == null ? null : s.returned;
      if (returned != null) {
        boolean only = totals.size() == 1;
        found.add(
            new Symptom.Returning(new Scope(service, method, List.of(h.real()), only), returned));
      } else if (s != null && s.history.sum().opened() > 0) {
        tried.add(h.real());
      }
    }
    long overdue = 0;
    for (RealKey real : tried) {
      overdue += overdue(next.get(real), now);
    }
    boolean nobody =
        !tried.isEmpty()
            && (whole.symptom()
                || (!flood(whole.sum())
                    && share.isSignificant(Math.min(overdue, whole.overdue(now)), now)));
    if (nobody) {
      found.add(sign(new Scope(service, method, tried, true), whole, true, now));
    } else if (!method.translates()
        && flood(whole.sum())
        && share.isSignificant(Math.min(overdue, whole.overdue(now)), now)) {
      // Resets that bypass the director look like a flood, too. Only a probe can confirm them.
      found.add(sign(new Scope(service, method, tried, true), whole, false, now));
    }
    for (RealKey real : tried) {
      Server s = next.get(real);
      if (s != null) {
        boolean lags = !nobody && lags(s, now);
        boolean starved = !nobody && isStarved(s, now);
        next.put(real, s.judged(nobody || starved, lags));
        if (lags || starved) {
          found.add(sign(new Scope(service, method, List.of(real), false), s.history, lags, now));
        }
      }
    }
    return new HandshakeMonitor(
        next,
        whole.withSymptom(nobody),
        share.plus(sum.since(all.begin().count()), all.symptom(), now),
        found,
        false);
  }

  private @Nullable Server before(RealKey real) {
    Server known = servers.get(real);
    return known == null && unused
        ? Server.from(HandshakeTotals.NONE, all.begin().count(), all.begin().nanos())
        : known;
  }

  /** The service's totals: they go on when servers come and go. */
  private HandshakeTotals sum(List<Handshakes> totals) {
    HandshakeTotals sum = all.marks().getLast().count();
    long lasting = 0;
    for (Handshakes h : totals) {
      Server before = servers.get(h.real());
      HandshakeTotals seen = before != null ? before.seen : unused ? HandshakeTotals.NONE : null;
      HandshakeTotals now = HandshakeTotals.of(h);
      lasting += now.lasting();
      if (seen != null && now.opened() >= seen.opened()) {
        sum = sum.plus(now.after(seen).since(seen));
      }
    }
    return sum.withCurrent(lasting, totals.isEmpty() ? sum.noPort() : totals.getFirst().noPort());
  }

  private static long overdue(@Nullable Server s, long now) {
    return s == null ? 0 : s.history.overdue(now);
  }

  private static Server server(
      @Nullable Server s,
      HandshakeTotals totals,
      HandshakeTotals all,
      ForwardingMethod method,
      long now) {
    if (s == null || totals.opened() < s.seen.opened()) {
      return Server.from(totals, all, now); // its counters restarted
    }
    HandshakeTotals count = totals.after(s.seen);
    if (s.out) {
      return now - s.untilNanos < 0
          ? new Server(s.history, count, s.returned, true, s.untilNanos, s.penaltyNanos, false)
          : new Server(
              HandshakeHistory.from(count, all, now),
              count,
              s.returned,
              false,
              0,
              s.penaltyNanos,
              false);
    }
    HandshakeHistory history = s.history.next(count, all, now);
    HandshakeTotals tried = history.sum();
    if (!method.translates()
        && tried.opened() > 0
        && history.alone()
        && tried.received() >= ROUNDS * (tried.opened() + tried.retries())) {
      long penalty = Math.clamp(2 * s.penaltyNanos, SHORTEST, LONGEST);
      return new Server(
          history, count, tried(history, true, now), true, now + penalty, penalty, false);
    }
    boolean completed = count.completed() > s.seen.completed();
    boolean well = completed || history.overdue(now) > 0;
    return new Server(
        history,
        count,
        well ? null : s.returned,
        false,
        0,
        completed ? 0 : s.penaltyNanos,
        s.lags && !completed && history.symptom());
  }

  /** Whether nobody waits for an answer; some invented clients are the same by chance. */
  private static boolean flood(HandshakeTotals sum) {
    return sum.opened() >= MANY
        && sum.refused() == 0
        && sum.received() - sum.opened() < FEW + sum.opened() / 1000;
  }

  /** Whether it completes none where others do. */
  private static boolean lags(Server s, long now) {
    if (s.lags) {
      return true;
    }
    long overdue = s.history.overdue(now);
    HandshakeTotals all = s.history.sumOfAll();
    long others = all.opened() - s.history.sum().opened();
    if (overdue < FEW || others <= 0) {
      return false;
    }
    return Share.enough(Math.clamp((double) all.completed() / others, 0, 1), overdue);
  }

  /** Whether its few connections hang, while the others go on completing theirs. */
  private static boolean isStarved(Server s, long now) {
    return s.history.overdue(now) > 0
        && s.history.sum().opened() < MORE
        && s.history.sumOfAll().completed() >= MORE;
  }

  private static Symptom sign(
      Scope scope, HandshakeHistory history, boolean significant, long now) {
    HandshakeTotals sum = history.sum();
    Tried tried = tried(history, significant, now);
    if (2 * sum.refused() >= sum.opened()) {
      return new Symptom.Refused(scope, tried);
    }
    // A SYN without a local port has opened a connection, but never reached the server.
    long dropped = history.sumOfAll().noPort();
    if (2 * dropped >= sum.opened()) {
      return new Symptom.NoPort(scope, tried, dropped);
    }
    boolean nat = scope.method().translates();
    boolean silent = history.answeredLately() == 0;
    // Answers of older connections say nothing of these.
    if (nat && !silent && sum.lasting() == 0) {
      return new Symptom.Unfinished(scope, tried);
    }
    return new Symptom.Unanswered(scope, tried, nat && silent);
  }

  private static Tried tried(HandshakeHistory history, boolean significant, long now) {
    HandshakeTotals sum = history.sum();
    // With NAT a server's repeated answer counts as a retry, too; it is no packet of a client.
    boolean retried = sum.retries() > 0 && sum.received() > sum.opened();
    return new Tried(sum.opened(), sum.received(), history.nanos(now), retried, significant);
  }
}
