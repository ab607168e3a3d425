package dev.sluice.lvs.pool;

import dev.sluice.lvs.DataPlane.Handshakes;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code passive_check} for one service: passive health checking, also known as outlier
 * detection. It uses the data plane's handshake counters to find real servers that leave clients
 * unanswered, and ejects them for a while, so that they get no new connections.
 *
 * <p>The object is an immutable state machine. The director passes in new counters with {@link
 * #onCounters} on the core thread, and gets back the next state. Each server goes through these
 * states:
 *
 * <pre>
 *   in service  no connection was established for 3 s, although at the other servers' success
 *               rate the configured number would have been: ejected, at first for 5 s
 *   ejected     the ejection time is over: in service again, on trial
 *   on trial    fails again: ejected for twice as long, at most an hour
 *               works for as long as it was ejected: the ejection time is halved
 * </pre>
 *
 * <p>A server is always measured against the other servers. A SYN flood, or the loss of a client
 * network, affects all servers alike and therefore ejects none. For the same reason, the last
 * server of a service is not ejected when it falls silent. SYNs that full NAT dropped for lack of a
 * local port count against no server.
 */
public final class PassiveCheck {
  private static final long SECOND_NANOS = 1_000_000_000L;
  private static final long SILENCE_TIMEOUT_NANOS = 3 * SECOND_NANOS;
  private static final long MIN_EJECTION_NANOS = 5 * SECOND_NANOS;
  private static final long MAX_EJECTION_NANOS = 3600 * SECOND_NANOS;

  private final Map<RealKey, Server> servers;

  /** The service's total of packets dropped for lack of a local port, as of the last sample. */
  private final long noPortDrops;

  /**
   * A change of a server's state, which the caller has to report. The names of the records appear
   * in the event log.
   */
  public sealed interface Finding {
    /** Returns the server concerned. */
    RealKey real();

    /**
     * The server has been ejected, and gets no new connections for a while.
     *
     * @param unanswered the connections opened since the last one that was established
     * @param ejectionNanos how long the ejection lasts
     */
    record Silent(RealKey real, long unanswered, long ejectionNanos) implements Finding {}

    /** The server's ejection is over, and it gets new connections again. */
    record Trial(RealKey real) implements Finding {}
  }

  /** The next state, and the findings that the sample has produced. */
  public record Step(PassiveCheck next, List<Finding> findings) {
    public Step {
      findings = List.copyOf(findings);
    }
  }

  /**
   * The state of one server.
   *
   * @param opened the total of opened connections at the last sample
   * @param established the total of established connections at the last sample
   * @param unanswered the connections opened since the last one that was established
   * @param expected how many of the unanswered connections the other servers would have established
   * @param silentSinceNanos when the first of the unanswered connections was seen
   * @param ejectedUntilNanos when the ejection ends, or 0 if the server is not ejected
   * @param ejectionNanos the length of the last ejection; 0 if there was none, or if it was long
   *     ago
   * @param trialSinceNanos when the server last returned to service, or its ejection time was last
   *     halved
   */
  private record Server(
      long opened,
      long established,
      long unanswered,
      double expected,
      long silentSinceNanos,
      boolean ejected,
      long ejectedUntilNanos,
      long ejectionNanos,
      long trialSinceNanos) {}

  private PassiveCheck(Map<RealKey, Server> servers, long noPortDrops) {
    this.noPortDrops = noPortDrops;
    this.servers = Map.copyOf(servers);
  }

  /** Returns the state before the first sample. */
  public static PassiveCheck initial() {
    return new PassiveCheck(Map.of(), 0);
  }

  /** Returns whether the server is ejected, so that it gets no new connections. */
  public boolean isEjected(RealKey real) {
    Server s = servers.get(real);
    return s != null && s.ejected;
  }

  public boolean hasEjectedServers() {
    return servers.values().stream().anyMatch(Server::ejected);
  }

  /**
   * Processes a new sample of the servers' counters.
   *
   * @param totals the running totals of each server of the service
   * @param limit how many connections a silent server must have been expected to establish before
   *     it is ejected
   * @param now the current time in nanoseconds
   */
  public Step onCounters(List<Handshakes> totals, int limit, long now) {
    Map<RealKey, long[]> deltas = new LinkedHashMap<>();
    long currentNoPortDrops = totals.isEmpty() ? noPortDrops : totals.getFirst().noPortDrops();
    long dropped = Math.max(0, currentNoPortDrops - noPortDrops);
    long opened = 0;
    long established = 0;
    for (Handshakes h : totals) {
      Server before = servers.get(h.real());
      boolean known = before != null && h.opened() >= before.opened;
      long newlyOpened = known && before != null ? h.opened() - before.opened : 0;
      long newlyEstablished =
          known && before != null ? Math.max(0, h.established() - before.established) : 0;
      // Discount the failures that drops for lack of a local port could explain.
      newlyOpened -= Math.clamp(newlyOpened - newlyEstablished, 0, dropped);
      deltas.put(h.real(), new long[] {newlyOpened, newlyEstablished});
      opened += newlyOpened;
      established += newlyEstablished;
    }
    var next = new HashMap<RealKey, Server>();
    var findings = new ArrayList<Finding>();
    for (Handshakes h : totals) {
      long[] delta = deltas.getOrDefault(h.real(), new long[2]);
      // delta[0] is the server's newly opened connections, and delta[1] its newly established ones.
      long openedByOthers = opened - delta[0];
      double othersSuccessRate =
          openedByOthers <= 0 ? 0 : Math.min(1, (double) (established - delta[1]) / openedByOthers);
      Server before = servers.get(h.real());
      Server after = addSample(before, h, delta, othersSuccessRate, now);
      next.put(h.real(), evaluate(h.real(), after, limit, now, findings));
    }
    return new Step(new PassiveCheck(next, currentNoPortDrops), findings);
  }

  private static Server addSample(
      @Nullable Server s, Handshakes h, long[] delta, double othersSuccessRate, long now) {
    if (s == null || h.opened() < s.opened) {
      // The server is new, or its counters have restarted.
      return new Server(h.opened(), h.established(), 0, 0, now, false, 0, 0, now);
    }
    // The data plane's count may lag behind, so only an increase over its highest value counts.
    long established = Math.max(s.established, h.established());
    boolean responsive = delta[1] > 0;
    long ejection = s.ejectionNanos;
    long trial = s.trialSinceNanos;
    if (responsive && !s.ejected && ejection > 0 && now - trial >= ejection) {
      ejection = ejection / 2 < MIN_EJECTION_NANOS ? 0 : ejection / 2;
      trial = now;
    }
    return new Server(
        h.opened(),
        established,
        responsive ? 0 : s.unanswered + delta[0],
        responsive ? 0 : s.expected + delta[0] * othersSuccessRate,
        responsive || s.unanswered == 0 ? now : s.silentSinceNanos,
        s.ejected,
        s.ejectedUntilNanos,
        ejection,
        trial);
  }

  private static Server evaluate(
      RealKey real, Server s, int limit, long now, List<Finding> findings) {
    if (s.ejected) {
      if (now - s.ejectedUntilNanos < 0) {
        return s;
      }
      findings.add(new Finding.Trial(real));
      return new Server(s.opened, s.established, 0, 0, now, false, 0, s.ejectionNanos, now);
    }
    if (s.expected < limit || now - s.silentSinceNanos < SILENCE_TIMEOUT_NANOS) {
      return s;
    }
    long ejection = Math.clamp(2 * s.ejectionNanos, MIN_EJECTION_NANOS, MAX_EJECTION_NANOS);
    findings.add(new Finding.Silent(real, s.unanswered, ejection));
    return new Server(
        s.opened, s.established, 0, 0, now, true, now + ejection, ejection, s.trialSinceNanos);
  }
}
