package dev.sluice.diagnose.watch;

import dev.sluice.diagnose.symptom.FailingServerProbe.Target;
import dev.sluice.diagnose.symptom.ServerProbeResult;
import dev.sluice.linux.thread.BackgroundPoll;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs probes of real servers in the background, and caches their results. {@link SymptomDetector}
 * calls {@link #resultFor} for each server whose clients get no answer. That schedules a probe of
 * the server, which is repeated for as long as the result keeps being requested.
 *
 * <p>All methods are called on the core thread. Each batch of probes runs on a thread of its own,
 * one batch at a time.
 */
final class ServerProbeScheduler {
  private static final System.Logger LOG = System.getLogger(ServerProbeScheduler.class.getName());
  private static final long SECOND = 1_000_000_000L;

  /** The interval between two probes of the same server. */
  private static final long PERIOD_NANOS = 15 * SECOND;

  /**
   * The interval while a server refuses connections. Such a probe finishes at once, and a restart
   * of the server's program ends the fault.
   */
  private static final long REFUSING_PERIOD_NANOS = 3 * SECOND;

  /** The time to wait for a server's first result. After that, the server counts as not probed. */
  private static final long FIRST_RESULT_TIMEOUT_NANOS = 8 * SECOND;

  /** The maximum number of servers that are probed together. */
  private static final int MAX_BATCH_SIZE = 64;

  private final Executor core;
  private final Function<Collection<Target>, Map<Target, ServerProbeResult>> probe;
  private final Map<Target, State> states = new HashMap<>();
  private final BackgroundPoll poll = BackgroundPoll.onNewThreads("sluice-servers", 0);

  /**
   * The state of one server's probes.
   *
   * @param reply the last result, or null if there is none yet
   * @param since when the result was first requested
   * @param lastAsked when the result was last requested; a server that nobody asks about is
   *     forgotten
   */
  private record State(
      @Nullable ServerProbeResult reply, long since, long lastAsked, long probedAt) {}

  ServerProbeScheduler(
      Executor core, Function<Collection<Target>, Map<Target, ServerProbeResult>> probe) {
    this.core = core;
    this.probe = probe;
  }

  /**
   * Returns the last result for a server, or null while its first probe is pending. The call keeps
   * the server on the schedule.
   */
  @Nullable ServerProbeResult resultFor(Target target, long now) {
    State known = states.getOrDefault(target, new State(null, now, now, now - PERIOD_NANOS));
    states.put(target, new State(known.reply, known.since, now, known.probedAt));
    return known.reply == null && now - known.since >= FIRST_RESULT_TIMEOUT_NANOS
        ? ServerProbeResult.RemoteServer.NOT_PROBED
        : known.reply;
  }

  /** Begins probes that are due, and forgets servers that are no longer asked for. */
  void tick(long now) {
    states.values().removeIf(s -> now - s.lastAsked >= PERIOD_NANOS);
    List<Target> due = new ArrayList<>();
    if (poll.isIdle()) {
      states.forEach((target, s) -> {
        long period =
            s.reply == ServerProbeResult.Direct.REFUSES ? REFUSING_PERIOD_NANOS : PERIOD_NANOS;
        if (due.size() < MAX_BATCH_SIZE && now - s.probedAt >= period) {
          due.add(target);
        }
      });
    }
    if (!due.isEmpty()) {
      due.forEach(a -> states.computeIfPresent(a, (_, s) -> withResult(s, null, now)));
      Map<Target, ServerProbeResult> none = Map.of();
      poll.start(now, () -> probe(due), none, core, replies -> onResults(replies, now));
    }
  }

  private Map<Target, ServerProbeResult> probe(List<Target> due) {
    try {
      return probe.apply(due);
    } catch (RuntimeException e) {
      LOG.log(System.Logger.Level.DEBUG, "cannot probe servers: {0}", e.getMessage());
      return Map.of();
    }
  }

  private void onResults(Map<Target, ServerProbeResult> replies, long now) {
    replies.forEach((a, reply) -> states.computeIfPresent(a, (_, s) -> withResult(s, reply, now)));
  }

  /**
   * Combines a new result with the previous one. A probe can see replies to clients pass through
   * this host only while there are clients. {@code THROUGH_HERE} is therefore kept when a later
   * probe merely finds that the server answers.
   */
  private static State withResult(State s, @Nullable ServerProbeResult reply, long now) {
    boolean stays =
        reply == null
            || (s.reply == ServerProbeResult.Direct.THROUGH_HERE
                && reply == ServerProbeResult.Direct.ANSWERS);
    return new State(stays ? s.reply : reply, s.since, s.lastAsked, now);
  }
}
