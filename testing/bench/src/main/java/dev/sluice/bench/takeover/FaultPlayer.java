package dev.sluice.bench.takeover;

import dev.sluice.bench.rig.BenchRun;
import dev.sluice.bench.takeover.FaultFigures.Phase;
import dev.sluice.bench.takeover.FaultFigures.Run;
import dev.sluice.bench.takeover.FaultLab.Director;
import dev.sluice.bench.takeover.Outage.Attempt;
import dev.sluice.lab.LabException;
import dev.sluice.lab.LabProcess;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Plays {@link Fault}s in one {@link FaultLab}: it injects a fault under steady traffic, watches
 * the clients, repairs the fault, and waits until the lab is as before. It blocks the benchmark's
 * thread, while the traffic runs on the {@link TrafficLoop}.
 */
final class FaultPlayer {
  /** New connections a second. */
  static final int RATE = 100;

  static final Duration RETURN_LIMIT = Duration.ofSeconds(90);

  /** For so long, a lab must be ready and serve all clients to count as being as before. */
  private static final Duration CALM = Duration.ofSeconds(3);

  /** A new master repeats its gratuitous ARP for 10 s, which no steady state does. */
  private static final Duration SETTLING = Duration.ofSeconds(8);

  private static final int MAX_LOGGED_FAILURES = 20;
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  private final FaultLab lab;
  private final TrafficLoop loop;
  private final Duration limit;
  private final ColumnLoad load;
  private final Injections injections;
  private final List<Set<String>> usualDevices;

  /**
   * The new clients that have ended, by {@link System#nanoTime}. Only the loop's thread uses it.
   */
  private final List<Attempt> ended = new ArrayList<>();

  private final Map<LabProcess, Integer> logPositions = new HashMap<>();
  private final StringBuilder log = new StringBuilder();

  /** Waits until the lab is ready. */
  FaultPlayer(FaultLab lab, Duration limit) {
    this.lab = lab;
    this.limit = limit;
    loop = lab.loop();
    load = new ColumnLoad(loop, TakeoverMatrix.REQUEST_TIMEOUT, RATE, this::onEnd);
    injections = new Injections(lab, load);
    lab.lab()
        .await(
            "the directors to be ready",
            () -> {
              BenchRun.sleep(POLL_INTERVAL);
              return lab.isReady();
            });
    usualDevices = lab.moves().devices();
  }

  private void onEnd(Client client) {
    if (!client.connection.kind().isSession()) {
      boolean prompt = System.nanoTime() - client.openedNanos <= Tally.SLOW_NANOS;
      ended.add(new Attempt(client.openedNanos, prompt && !client.failed));
    }
  }

  /** Plays a fault once. If the lab has not returned, the player must not be used again. */
  Run play(Fault fault) {
    if (fault.equals(Fault.NO_TRAFFIC)) {
      stopTraffic();
    } else if (loop.call(load::isStopped)) {
      Tally _ = nextTallyWithTraffic();
      if (awaitCalm().isEmpty()) {
        throw new LabException("clients fail before the fault:\n" + lab.lab().logs(40));
      }
    }
    if (!fault.mustMoveNothing() && lab.setup().isNat()) {
      BenchRun.sleep(SETTLING);
    }
    note("the fault '" + fault.name() + "' is injected");
    VipMoves before = lab.moves();
    loop.execute(ended::clear);
    Tally during = loop.call(load::nextTally);
    long faultNanos = System.nanoTime();
    fault.inject().accept(injections);
    Outage outage = watch(fault, faultNanos);
    Tally _ = loop.call(load::nextTally);
    // The repair must not rescue a request that hangs.
    lab.lab().await("the requests to end", () -> loop.call(during::isComplete));
    VipMoves atRepair = lab.moves();
    note("the fault is repaired");
    injections.repair();
    long repairNanos = System.nanoTime();
    Tally after = nextTallyWithTraffic();
    OptionalLong calm = awaitCalm();
    Tally _ = loop.call(load::nextTally);
    lab.lab().await("the requests to end", () -> loop.call(after::isComplete));
    note(calm.isPresent() ? "the lab is as before" : "the lab has not returned");
    return new Run(
        phase(during, moves(fault, before, atRepair)),
        outage,
        lab.describe(atRepair),
        phase(after, moves(fault, atRepair, lab.moves())),
        calm.isPresent() ? calm.getAsLong() - repairNanos : Run.NEVER);
  }

  /**
   * A site without its quorum changes its class by itself. Only a probe makes that {@code last}.
   */
  private int moves(Fault fault, VipMoves from, VipMoves to) {
    return !lab.setup().isPair() && fault.takesAllServersDown()
        ? to.demotions() - from.demotions()
        : to.since(from);
  }

  /** Sums a tally up, and logs its first failures. */
  private Phase phase(Tally tally, int moves) {
    var sums =
        new Phase(
            tally.requests(),
            tally.failures(),
            tally.maxLatencyNanos(),
            tally.maxPauseNanos,
            moves);
    for (Tally.Failure one : tally.takeFailures().stream().limit(MAX_LOGGED_FAILURES).toList()) {
      Instant at = Instant.now().plusNanos(one.failedNanos() - System.nanoTime());
      log.append(
          "client: %s %s %s, after %d ms at server %d\n"
              .formatted(
                  at,
                  one.connection().kind(),
                  one.outcome(),
                  (one.failedNanos() - one.openedNanos()) / TrafficLoop.MILLISECOND,
                  one.server()));
    }
    return sums;
  }

  private void stopTraffic() {
    loop.execute(load::stop);
    lab.lab().await("the connections to end", () -> loop.call(load::isIdle));
  }

  private Tally nextTallyWithTraffic() {
    return loop.call(
        () -> load.isStopped() ? load.start(lab.service(Family.IPV4::client)) : load.nextTally());
  }

  /** Waits for the limit, or until the clients of a partial fault are served again. */
  private Outage watch(Fault fault, long faultNanos) {
    while (true) {
      BenchRun.sleep(POLL_INTERVAL);
      boolean late = System.nanoTime() - faultNanos > limit.toNanos() + Tally.SLOW_NANOS;
      Outage outage = Outage.of(attemptsSince(faultNanos), limit);
      boolean done =
          switch (outage.state()) {
            case NONE, ENDLESS -> late;
            case ENDED -> late || !fault.mustMoveNothing();
            // Without further clients, there will be no proof.
            case ENDING -> late && loop.call(load::isStopped);
          };
      if (done) {
        return outage;
      }
    }
  }

  /**
   * Returns the new clients with their times counted from a moment. It leaves out those of the last
   * second, some of which may still be served in time.
   */
  private List<Attempt> attemptsSince(long nanos) {
    return loop.call(() -> {
      long newest = System.nanoTime() - Tally.SLOW_NANOS;
      Stream<Attempt> waiting =
          load.clients().stream()
              .filter(client -> !client.connection.kind().isSession())
              .map(client -> new Attempt(client.openedNanos, false));
      return Stream.concat(ended.stream(), waiting)
          .filter(attempt -> attempt.openedNanos() - newest < 0)
          .map(attempt -> new Attempt(attempt.openedNanos() - nanos, attempt.served()))
          .toList();
    });
  }

  /**
   * Waits until the VIP is at its usual place, the directors are ready and all new clients are
   * served. Returns since when that holds, or nothing after {@link #RETURN_LIMIT}.
   */
  private OptionalLong awaitCalm() {
    long begin = System.nanoTime();
    long since = begin;
    while (System.nanoTime() - begin < RETURN_LIMIT.toNanos()) {
      BenchRun.sleep(POLL_INTERVAL);
      if (!lab.moves().devices().equals(usualDevices)
          || !lab.isReady()
          || attemptsSince(since).stream().anyMatch(a -> a.openedNanos() >= 0 && !a.served())) {
        since = System.nanoTime();
      } else if (System.nanoTime() - since > CALM.toNanos()) {
        return OptionalLong.of(since);
      }
    }
    return OptionalLong.empty();
  }

  /** Appends what the daemons have logged since the last note, and then the note. */
  private void note(String text) {
    for (Director director : lab.directors()) {
      LabProcess process = director.daemon().process();
      String all = process.log();
      all.substring(Math.min(all.length(), logPositions.getOrDefault(process, 0)))
          .lines()
          .forEach(line -> log.append(director.name()).append(": ").append(line).append('\n'));
      logPositions.put(process, all.length());
    }
    log.append("==== ").append(Instant.now()).append(' ').append(text).append('\n');
  }

  /** Returns the daemons' logs since the last call, divided by the steps of the plays. */
  String takeLog() {
    String text = log.toString();
    log.setLength(0);
    return text;
  }
}
