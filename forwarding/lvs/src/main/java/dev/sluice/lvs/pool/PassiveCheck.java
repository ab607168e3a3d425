package dev.sluice.lvs.pool;

import dev.sluice.lvs.Plane.Handshakes;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * {@code passive_check}: which real servers of a service leave their clients without an answer, by
 * what the plane has counted. An immutable value; each look answers the next one.
 *
 * <pre>
 *   in     none of its connections was established for 3 s, and had it answered as the others do,
 *          so many would have been: out, at first for 5 s
 *   out    the time is over: in again, on trial
 *   trial  fails: out for twice as long, at most an hour
 *          passes for as long as it was out: that time is halved
 * </pre>
 *
 * <p>The others are the measure: a flood of SYNs that nobody means to finish, or a client network
 * that is gone, looks the same at every server, and takes none out. So does a service whose last
 * server falls silent. SYNs that full NAT dropped for lack of a local port count against no server.
 */
public final class PassiveCheck {
  private static final long SECOND = 1_000_000_000L;
  private static final long PATIENCE = 3 * SECOND;
  private static final long SHORTEST = 5 * SECOND;
  private static final long LONGEST = 3600 * SECOND;

  private final Map<RealKey, Server> servers;

  /** The service's total of packets without a local port, as last seen. */
  private final long noPort;

  /** A change that the caller has to report. */
  public sealed interface Finding {
    /** The server that it is about. */
    RealKey real();

    /**
     * It gets no new connections for a while.
     *
     * @param unanswered connections since the last one that was established
     */
    record Silent(RealKey real, long unanswered, long forNanos) implements Finding {}

    /** It gets new connections again. */
    record Trial(RealKey real) implements Finding {}
  }

  /** The next value and what is new. */
  public record Step(PassiveCheck next, List<Finding> findings) {
    public Step {
      findings = List.copyOf(findings);
    }
  }

  /**
   * The state of a server.
   *
   * @param opened and {@code established}: the totals as last seen
   * @param unanswered opened since the last one that was established
   * @param expected how many of those the others would have established
   * @param sinceNanos when the first of them was seen
   * @param untilNanos out until then; 0: in
   * @param penaltyNanos how long it was out last; 0: never, or long ago
   * @param trialNanos when it last came in again, or its penalty was halved
   */
  private record Server(
      long opened,
      long established,
      long unanswered,
      double expected,
      long sinceNanos,
      boolean out,
      long untilNanos,
      long penaltyNanos,
      long trialNanos) {}

  private PassiveCheck(Map<RealKey, Server> servers, long noPort) {
    this.noPort = noPort;
    this.servers = Map.copyOf(servers);
  }

  /** Nothing is known yet. */
  public static PassiveCheck fresh() {
    return new PassiveCheck(Map.of(), 0);
  }

  /** Whether the server gets no new connections now. */
  public boolean out(RealKey real) {
    Server s = servers.get(real);
    return s != null && s.out;
  }

  /** Whether any server is out. */
  public boolean anyOut() {
    return servers.values().stream().anyMatch(Server::out);
  }

  /**
   * Takes in new totals.
   *
   * @param limit expected connections that it takes
   */
  public Step look(List<Handshakes> totals, int limit, long now) {
    Map<RealKey, long[]> news = new LinkedHashMap<>();
    long noPortNow = totals.isEmpty() ? noPort : totals.getFirst().noPort();
    long dropped = Math.max(0, noPortNow - noPort);
    long opened = 0;
    long established = 0;
    for (Handshakes h : totals) {
      Server before = servers.get(h.real());
      boolean known = before != null && h.opened() >= before.opened;
      long o = known && before != null ? h.opened() - before.opened : 0;
      long e = known && before != null ? Math.max(0, h.established() - before.established) : 0;
      o -= Math.clamp(o - e, 0, dropped);
      news.put(h.real(), new long[] {o, e});
      opened += o;
      established += e;
    }
    var next = new HashMap<RealKey, Server>();
    var findings = new ArrayList<Finding>();
    for (Handshakes h : totals) {
      long[] own = news.getOrDefault(h.real(), new long[2]);
      long others = opened - own[0];
      double share = others <= 0 ? 0 : Math.min(1, (double) (established - own[1]) / others);
      Server before = servers.get(h.real());
      Server after = counted(before, h, own, share, now);
      next.put(h.real(), judged(h.real(), after, limit, now, findings));
    }
    return new Step(new PassiveCheck(next, noPortNow), findings);
  }

  private static Server counted(
      @Nullable Server s, Handshakes h, long[] news, double share, long now) {
    if (s == null || h.opened() < s.opened) {
      // New, or its counters restarted.
      return new Server(h.opened(), h.established(), 0, 0, now, false, 0, 0, now);
    }
    // The plane's figure may lag behind: what counts is only what it never said before.
    long established = Math.max(s.established, h.established());
    boolean answers = news[1] > 0;
    long penalty = s.penaltyNanos;
    long trial = s.trialNanos;
    if (answers && !s.out && penalty > 0 && now - trial >= penalty) {
      penalty = penalty / 2 < SHORTEST ? 0 : penalty / 2;
      trial = now;
    }
    return new Server(
        h.opened(),
        established,
        answers ? 0 : s.unanswered + news[0],
        answers ? 0 : s.expected + news[0] * share,
        answers || s.unanswered == 0 ? now : s.sinceNanos,
        s.out,
        s.untilNanos,
        penalty,
        trial);
  }

  private static Server judged(
      RealKey real, Server s, int limit, long now, List<Finding> findings) {
    if (s.out) {
      if (now - s.untilNanos < 0) {
        return s;
      }
      findings.add(new Finding.Trial(real));
      return new Server(s.opened, s.established, 0, 0, now, false, 0, s.penaltyNanos, now);
    }
    if (s.expected < limit || now - s.sinceNanos < PATIENCE) {
      return s;
    }
    long penalty = Math.clamp(2 * s.penaltyNanos, SHORTEST, LONGEST);
    findings.add(new Finding.Silent(real, s.unanswered, penalty));
    return new Server(
        s.opened, s.established, 0, 0, now, true, now + penalty, penalty, s.trialNanos);
  }
}
