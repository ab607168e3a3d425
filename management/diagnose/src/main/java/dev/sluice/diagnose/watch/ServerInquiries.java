package dev.sluice.diagnose.watch;

import dev.sluice.diagnose.symptom.ProbeResult;
import dev.sluice.diagnose.symptom.ServerProbe.Asked;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Probes servers whose clients get no answer, on a thread of its own, and repeats that as long as
 * the result is asked for. Called on the core thread.
 */
final class ServerInquiries {
  private static final System.Logger LOG = System.getLogger(ServerInquiries.class.getName());
  private static final long SECOND = 1_000_000_000L;

  /** Interval of probes of a server. */
  private static final long PERIOD_NANOS = 15 * SECOND;

  /** The same while it refuses, which takes no time to find out and ends with a restart. */
  private static final long REFUSING_PERIOD_NANOS = 3 * SECOND;

  /** Longest wait for the first result. */
  private static final long PATIENCE_NANOS = 8 * SECOND;

  /** Limit of servers that are probed together. */
  private static final int MOST = 64;

  private final Executor core;
  private final Function<Collection<Asked>, Map<Asked, ProbeResult>> look;
  private final Map<Asked, State> states = new HashMap<>();
  private boolean looking;

  /**
   * The state of a server's probes.
   *
   * @param reply the last result; null: none yet
   * @param since when it was first asked for
   * @param lastAsked when it was last asked for: others are forgotten
   */
  private record State(@Nullable ProbeResult reply, long since, long lastAsked, long lookedAt) {}

  ServerInquiries(Executor core, Function<Collection<Asked>, Map<Asked, ProbeResult>> look) {
    this.core = core;
    this.look = look;
  }

  /** The last result for a server; null: it is being probed. */
  @Nullable ProbeResult of(Asked about, long now) {
    State known = states.getOrDefault(about, new State(null, now, now, now - PERIOD_NANOS));
    states.put(about, new State(known.reply, known.since, now, known.lookedAt));
    return known.reply == null && now - known.since >= PATIENCE_NANOS
        ? ProbeResult.Elsewhere.UNSEEN
        : known.reply;
  }

  /** Begins probes that are due, and forgets servers that are no longer asked for. */
  void tick(long now) {
    states.values().removeIf(s -> now - s.lastAsked >= PERIOD_NANOS);
    List<Asked> due = new ArrayList<>();
    if (!looking) {
      states.forEach((about, s) -> {
        long period = s.reply == ProbeResult.Direct.REFUSES ? REFUSING_PERIOD_NANOS : PERIOD_NANOS;
        if (due.size() < MOST && now - s.lookedAt >= period) {
          due.add(about);
        }
      });
    }
    if (!due.isEmpty()) {
      due.forEach(a -> states.computeIfPresent(a, (_, s) -> looked(s, null, now)));
      var _ = Thread.ofPlatform().name("sluice-servers").daemon().start(() -> look(due, now));
      looking = true;
    }
  }

  private void look(List<Asked> due, long now) {
    Map<Asked, ProbeResult> replies = Map.of();
    try {
      replies = look.apply(due);
    } catch (RuntimeException e) {
      LOG.log(System.Logger.Level.DEBUG, "cannot probe servers: {0}", e.getMessage());
    } finally {
      Map<Asked, ProbeResult> seen = replies;
      core.execute(() -> {
        looking = false;
        seen.forEach((a, reply) -> states.computeIfPresent(a, (_, s) -> looked(s, reply, now)));
      });
    }
  }

  /**
   * Combines a new result with the last. Answers to clients pass only while there are clients, so
   * one that was seen counts until the fault is mended.
   */
  private static State looked(State s, @Nullable ProbeResult reply, long now) {
    boolean stays =
        reply == null
            || (s.reply == ProbeResult.Direct.THROUGH_HERE && reply == ProbeResult.Direct.ANSWERS);
    return new State(stays ? s.reply : reply, s.since, s.lastAsked, now);
  }
}
