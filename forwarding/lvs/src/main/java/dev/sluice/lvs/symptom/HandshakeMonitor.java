package dev.sluice.lvs.symptom;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.DataPlane.Handshakes;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.symptom.Symptom.FailedAttempts;
import dev.sluice.lvs.symptom.Symptom.Scope;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Detects that the clients of one service are not being served, from the data plane's handshake
 * counters. This catches faults that health checks miss, such as a broken return path or a routing
 * loop.
 *
 * <p>The object is an immutable state machine. The diagnostics keep one for each service on the
 * core thread. They pass in the counters with {@link #onCounters} about once a second, and read the
 * {@link Symptom}s from the state that it returns.
 *
 * <p>The basic symptom is that no handshake completes, even if there are only a few attempts. These
 * rules prevent false alarms:
 *
 * <ul>
 *   <li>A SYN flood is not a symptom as long as other clients are served. If only some handshakes
 *       completed before, more attempts must fail, or they must fail for a minute.
 *   <li>A single server has a symptom only if some of its handshakes would have completed at the
 *       other servers' rate.
 *   <li>Many attempts with hardly any retransmitted SYN count as a flood, because a real client
 *       that waits for a reply retransmits. However, servers whose resets bypass the director cause
 *       the same pattern. With direct routing and tunnels, the pattern is therefore a symptom that
 *       is not significant.
 *   <li>Hanging connections count as load, so a scheduler such as {@code wlc} soon sends their
 *       server no more. A single hanging connection is therefore enough for a symptom that is not
 *       significant.
 * </ul>
 *
 * <p>A symptom that is not significant is reported only if it {@linkplain Symptom#isConfirmed is
 * confirmed}.
 *
 * <p>The monitor also ejects a server whose packets loop back to the director, so that the server
 * gets no new connections:
 *
 * <pre>
 *   in service  packets sent to the server come back: ejected, at first for 10 s
 *   ejected     the ejection time is over: in service again, on trial
 *   on trial    packets come back again: ejected for twice as long, at most a minute
 *               a handshake completes, or no packet comes back: in service
 * </pre>
 */
public final class HandshakeMonitor {
  private static final long SECOND_NANOS = 1_000_000_000L;

  /**
   * The minimum number of failed attempts for a significant symptom. Fewer may come from a port
   * scan, or from a client that was switched off.
   */
  private static final long MIN_FAILURES = 4;

  /**
   * The number of handshakes that must have been expected to complete, if only some of them
   * complete even in normal operation.
   */
  private static final long MIN_EXPECTED_COMPLETIONS = 10;

  /** The number of attempts from which a lack of retransmitted SYNs indicates a flood. */
  private static final long MIN_FLOOD_CONNECTIONS = 100;

  /**
   * After this time without any completed handshake, a low completion rate no longer explains the
   * failures.
   */
  private static final long NO_COMPLETION_TIMEOUT_NANOS = 60 * SECOND_NANOS;

  /**
   * The number of packets per original or retransmitted SYN that indicates a routing loop. Nothing
   * else produces so many.
   */
  public static final long LOOP_PACKETS_PER_SYN = 16;

  private static final long MIN_EJECTION_NANOS = 10 * SECOND_NANOS;
  private static final long MAX_EJECTION_NANOS = 60 * SECOND_NANOS;

  private final Map<RealKey, ServerState> servers;
  private final HandshakeHistory serviceHistory;
  private final CompletionRate completionRate;
  private final List<Symptom> symptoms;

  /**
   * Whether {@link #compact} has dropped the servers' states because all of their counters were
   * zero. A server without a state then counts from zero.
   */
  private final boolean compacted;

  /**
   * The share of opened connections that completed their handshake recently, as exponentially
   * decaying sums.
   *
   * @param lastCompletedNanos when the last handshake completed
   */
  private record CompletionRate(double opened, double completed, long lastCompletedNanos) {
    private static final double DECAY = 0.9;

    /**
     * Adds the counts since the last completed handshake, provided that another handshake has
     * completed.
     *
     * @param hadSymptom whether a symptom existed until now; the failures were then not the
     *     clients' fault, and do not lower the rate
     */
    CompletionRate plus(HandshakeTotals delta, boolean hadSymptom, long now) {
      long tried = hadSymptom ? delta.completed() : delta.opened();
      return delta.completed() <= 0
          ? this
          : new CompletionRate(DECAY * opened + tried, DECAY * completed + delta.completed(), now);
    }

    /** Returns whether this many overdue handshakes are too many to be chance. */
    boolean isSignificant(long overdue, long now) {
      double rate = completed >= opened ? 1 : completed / opened;
      return overdue >= MIN_FAILURES
          && (now - lastCompletedNanos >= NO_COMPLETION_TIMEOUT_NANOS
              || isEnoughEvidence(rate, overdue));
    }

    static boolean isEnoughEvidence(double rate, long overdue) {
      // rate * overdue is the number of handshakes that should have completed. If over 90% normally
      // complete, about MIN_FAILURES of them are enough.
      return rate * overdue >= (rate > 0.9 ? 0.9 * MIN_FAILURES : MIN_EXPECTED_COMPLETIONS);
    }
  }

  /**
   * The state of one real server.
   *
   * @param lastTotals the counters at the last sample
   * @param loopEvidence the attempts which showed that packets loop back, or null if they do not
   * @param ejectedUntilNanos when the ejection ends
   * @param ejectionNanos the length of the last ejection; 0 if there was none, or if the server has
   *     completed a handshake since
   * @param outlier whether the server completes no handshakes while other servers do
   */
  private record ServerState(
      HandshakeHistory history,
      HandshakeTotals lastTotals,
      @Nullable FailedAttempts loopEvidence,
      boolean ejected,
      long ejectedUntilNanos,
      long ejectionNanos,
      boolean outlier) {
    static ServerState from(HandshakeTotals totals, HandshakeTotals serviceTotals, long now) {
      return new ServerState(
          HandshakeHistory.startAt(totals, serviceTotals, now),
          totals,
          /* loopEvidence= */ null,
          /* ejected= */ false,
          0,
          0,
          /* outlier= */ false);
    }

    /**
     * Returns whether the server has no symptom and no attempts that still have to be evaluated.
     */
    boolean isIdle() {
      return loopEvidence == null && !ejected && !outlier && history.isIdle();
    }

    ServerState withEvaluation(boolean symptom, boolean outlier) {
      HandshakeHistory next = history.withSymptom(symptom || outlier);
      return new ServerState(
          next, lastTotals, loopEvidence, ejected, ejectedUntilNanos, ejectionNanos, outlier);
    }
  }

  private HandshakeMonitor(
      Map<RealKey, ServerState> servers,
      HandshakeHistory serviceHistory,
      CompletionRate completionRate,
      List<Symptom> symptoms,
      boolean compacted) {
    this.compacted = compacted;
    this.servers = Map.copyOf(servers);
    this.serviceHistory = serviceHistory;
    this.completionRate = completionRate;
    this.symptoms = List.copyOf(symptoms);
  }

  /** Returns the state before the first sample. */
  public static HandshakeMonitor initial(long now) {
    HandshakeHistory history =
        HandshakeHistory.startAt(HandshakeTotals.NONE, HandshakeTotals.NONE, now);
    return new HandshakeMonitor(Map.of(), history, new CompletionRate(0, 0, now), List.of(), false);
  }

  /**
   * Returns whether there is nothing to evaluate, so that the caller can skip samples until the
   * counters change.
   */
  public boolean isIdle() {
    return symptoms.isEmpty()
        && serviceHistory.isIdle()
        && servers.values().stream().allMatch(ServerState::isIdle);
  }

  /**
   * Returns the part of an idle monitor that has to be kept. For a service that was never used,
   * this drops the servers' states to save memory.
   */
  public HandshakeMonitor compact() {
    boolean neverUsed =
        servers.values().stream().allMatch(s -> s.lastTotals.equals(HandshakeTotals.NONE));
    return neverUsed
        ? new HandshakeMonitor(Map.of(), serviceHistory, completionRate, List.of(), true)
        : this;
  }

  /**
   * Resumes an idle monitor, as if it had taken a sample at {@code now} and had found the counters
   * unchanged.
   */
  public HandshakeMonitor resumeAt(long now) {
    Map<RealKey, ServerState> next = new HashMap<>();
    HandshakeTotals sum = serviceHistory.snapshots().getLast().totals();
    servers.forEach((real, s) -> {
      HandshakeHistory history = HandshakeHistory.startAt(s.lastTotals, sum, now);
      next.put(
          real,
          new ServerState(
              history,
              s.lastTotals,
              /* loopEvidence= */ null,
              /* ejected= */ false,
              0,
              s.ejectionNanos,
              /* outlier= */ false));
    });
    return new HandshakeMonitor(
        next, HandshakeHistory.startAt(sum, sum, now), completionRate, symptoms, compacted);
  }

  /** Returns the current symptoms, in the order of the servers. */
  public List<Symptom> symptoms() {
    return symptoms;
  }

  /** Returns whether the server gets no new connections, because packets sent to it loop back. */
  public boolean isEjected(RealKey real) {
    ServerState s = servers.get(real);
    return s != null && s.ejected;
  }

  public boolean hasEjectedServers() {
    return servers.values().stream().anyMatch(ServerState::ejected);
  }

  /** Returns whether the server has established connections whose entries have not expired yet. */
  public boolean hasEstablishedConnections(RealKey real) {
    ServerState s = servers.get(real);
    return s != null && s.lastTotals.establishedEntries() > 0;
  }

  /**
   * Processes a new sample of the running totals of the service's servers, and returns the next
   * state.
   */
  public HandshakeMonitor onCounters(
      VirtualServer.Key service, ForwardingMethod method, List<Handshakes> totals, long now) {
    HandshakeTotals sum = serviceTotals(totals);
    HandshakeHistory nextServiceHistory = serviceHistory.next(sum, sum, now);
    Map<RealKey, ServerState> next = new HashMap<>();
    for (Handshakes h : totals) {
      next.put(
          h.real(), updateServer(previousState(h.real()), HandshakeTotals.of(h), sum, method, now));
    }
    var found = new ArrayList<Symptom>();
    List<RealKey> attemptedServers = new ArrayList<>();
    for (Handshakes h : totals) {
      ServerState s = next.get(h.real());
      FailedAttempts loopEvidence = s == null ? null : s.loopEvidence;
      if (loopEvidence != null) {
        boolean onlyServer = totals.size() == 1;
        found.add(
            new Symptom.Returning(
                new Scope(service, method, List.of(h.real()), onlyServer), loopEvidence));
      } else if (s != null && s.history.sum().opened() > 0) {
        attemptedServers.add(h.real());
      }
    }
    long overdue = 0;
    for (RealKey real : attemptedServers) {
      overdue += overdue(next.get(real), now);
    }
    boolean nobodyServed =
        !attemptedServers.isEmpty()
            && (nextServiceHistory.hasSymptom()
                || (!isSynFlood(nextServiceHistory.sum())
                    && completionRate.isSignificant(
                        Math.min(overdue, nextServiceHistory.overdueConnections(now)), now)));
    if (nobodyServed) {
      found.add(
          classify(
              new Scope(service, method, attemptedServers, true), nextServiceHistory, true, now));
    } else if (!method.translates()
        && isSynFlood(nextServiceHistory.sum())
        && completionRate.isSignificant(
            Math.min(overdue, nextServiceHistory.overdueConnections(now)), now)) {
      // Resets that bypass the director produce the same counts as a flood. Only a probe of the
      // server can confirm this symptom.
      found.add(
          classify(
              new Scope(service, method, attemptedServers, true), nextServiceHistory, false, now));
    }
    for (RealKey real : attemptedServers) {
      ServerState s = next.get(real);
      if (s != null) {
        boolean outlier = !nobodyServed && isOutlier(s, now);
        boolean starved = !nobodyServed && isStarved(s, now);
        next.put(real, s.withEvaluation(nobodyServed || starved, outlier));
        if (outlier || starved) {
          found.add(
              classify(new Scope(service, method, List.of(real), false), s.history, outlier, now));
        }
      }
    }
    return new HandshakeMonitor(
        next,
        nextServiceHistory.withSymptom(nobodyServed),
        completionRate.plus(
            sum.since(serviceHistory.begin().totals()), serviceHistory.hasSymptom(), now),
        found,
        false);
  }

  private @Nullable ServerState previousState(RealKey real) {
    ServerState known = servers.get(real);
    return known == null && compacted
        ? ServerState.from(
            HandshakeTotals.NONE, serviceHistory.begin().totals(), serviceHistory.begin().nanos())
        : known;
  }

  /**
   * Returns the running totals of the whole service. They accumulate each server's increase, so
   * they do not jump when servers are added or removed.
   */
  private HandshakeTotals serviceTotals(List<Handshakes> totals) {
    HandshakeTotals sum = serviceHistory.snapshots().getLast().totals();
    long establishedEntries = 0;
    for (Handshakes h : totals) {
      ServerState before = servers.get(h.real());
      HandshakeTotals previous =
          before != null ? before.lastTotals : compacted ? HandshakeTotals.NONE : null;
      HandshakeTotals current = HandshakeTotals.of(h);
      establishedEntries += current.establishedEntries();
      if (previous != null && current.opened() >= previous.opened()) {
        sum = sum.plus(current.notBelow(previous).since(previous));
      }
    }
    return sum.withCurrent(
        establishedEntries, totals.isEmpty() ? sum.noPortDrops() : totals.getFirst().noPortDrops());
  }

  private static long overdue(@Nullable ServerState s, long now) {
    return s == null ? 0 : s.history.overdueConnections(now);
  }

  private static ServerState updateServer(
      @Nullable ServerState s,
      HandshakeTotals totals,
      HandshakeTotals serviceTotals,
      ForwardingMethod method,
      long now) {
    if (s == null || totals.opened() < s.lastTotals.opened()) {
      return ServerState.from(
          totals, serviceTotals, now); // The server is new, or its counters have restarted.
    }
    HandshakeTotals current = totals.notBelow(s.lastTotals);
    if (s.ejected) {
      return now - s.ejectedUntilNanos < 0
          ? new ServerState(
              s.history, current, s.loopEvidence, true, s.ejectedUntilNanos, s.ejectionNanos, false)
          : new ServerState(
              HandshakeHistory.startAt(current, serviceTotals, now),
              current,
              s.loopEvidence,
              false,
              0,
              s.ejectionNanos,
              false);
    }
    HandshakeHistory history = s.history.next(current, serviceTotals, now);
    HandshakeTotals sinceBegin = history.sum();
    if (!method.translates()
        && sinceBegin.opened() > 0
        && history.hasNoOlderConnections()
        && sinceBegin.clientPackets()
            >= LOOP_PACKETS_PER_SYN * (sinceBegin.opened() + sinceBegin.retries())) {
      long ejection = Math.clamp(2 * s.ejectionNanos, MIN_EJECTION_NANOS, MAX_EJECTION_NANOS);
      return new ServerState(
          history,
          current,
          failedAttempts(history, true, now),
          true,
          now + ejection,
          ejection,
          false);
    }
    boolean completed = current.completed() > s.lastTotals.completed();
    boolean loopEnded = completed || history.overdueConnections(now) > 0;
    return new ServerState(
        history,
        current,
        loopEnded ? null : s.loopEvidence,
        false,
        0,
        completed ? 0 : s.ejectionNanos,
        s.outlier && !completed && history.hasSymptom());
  }

  /**
   * Returns whether the attempts appear to be a SYN flood: there are many, none was refused, and
   * hardly any SYN was retransmitted. A few apparent retransmissions are tolerated, because some
   * spoofed clients coincide by chance.
   */
  private static boolean isSynFlood(HandshakeTotals sum) {
    return sum.opened() >= MIN_FLOOD_CONNECTIONS
        && sum.refused() == 0
        && sum.clientPackets() - sum.opened() < MIN_FAILURES + sum.opened() / 1000;
  }

  /** Returns whether the server completes no handshakes while other servers do. */
  private static boolean isOutlier(ServerState s, long now) {
    if (s.outlier) {
      return true;
    }
    long overdue = s.history.overdueConnections(now);
    HandshakeTotals serviceSum = s.history.serviceSum();
    long openedByOthers = serviceSum.opened() - s.history.sum().opened();
    if (overdue < MIN_FAILURES || openedByOthers <= 0) {
      return false;
    }
    return CompletionRate.isEnoughEvidence(
        Math.clamp((double) serviceSum.completed() / openedByOthers, 0, 1), overdue);
  }

  /**
   * Returns whether the server's few connections hang while the other servers keep completing
   * theirs.
   */
  private static boolean isStarved(ServerState s, long now) {
    // A scheduler that counts connections sends such a server hardly any more, so its failures stay
    // too few for isOutlier().
    return s.history.overdueConnections(now) > 0
        && s.history.sum().opened() < MIN_EXPECTED_COMPLETIONS
        && s.history.serviceSum().completed() >= MIN_EXPECTED_COMPLETIONS;
  }

  private static Symptom classify(
      Scope scope, HandshakeHistory history, boolean significant, long now) {
    HandshakeTotals sum = history.sum();
    FailedAttempts attempts = failedAttempts(history, significant, now);
    if (2 * sum.refused() >= sum.opened()) {
      return new Symptom.Refused(scope, attempts);
    }
    // A SYN that was dropped for lack of a local port counts as opened, but never reached the
    // server.
    long dropped = history.serviceSum().noPortDrops();
    if (2 * dropped >= sum.opened()) {
      return new Symptom.NoPort(scope, attempts, dropped);
    }
    boolean nat = scope.method().translates();
    boolean silent = history.recentReplyPackets() == 0;
    // While older connections exist, the replies may belong to them and say nothing about the new
    // attempts.
    if (nat && !silent && sum.establishedEntries() == 0) {
      return new Symptom.Unfinished(scope, attempts);
    }
    return new Symptom.Unanswered(scope, attempts, nat && silent);
  }

  private static FailedAttempts failedAttempts(
      HandshakeHistory history, boolean significant, long now) {
    HandshakeTotals sum = history.sum();
    // With NAT, a server's retransmitted reply also counts as a retry. So also require that the
    // clients sent more packets than they opened connections.
    boolean retried = sum.retries() > 0 && sum.clientPackets() > sum.opened();
    return new FailedAttempts(
        sum.opened(), sum.clientPackets(), history.durationNanos(now), retried, significant);
  }
}
