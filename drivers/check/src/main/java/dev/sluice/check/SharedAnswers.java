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
 * Shares the answers of servers that should not be asked often: one try at a time for each, and
 * none while the last good answer is younger than {@link #FRESH_NANOS}, whichever check asks.
 * OpenSSH puts a second of penalty on every connection that does not log in, and shuts out a client
 * that has gathered 15 (PerSourcePenalties): a try every two seconds leaves half of that to people.
 * A failure is never shared, so that a retry asks again. The loop's thread only.
 */
final class SharedAnswers {
  static final long FRESH_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final Map<Checker.Connection, Visit> visits = new HashMap<>();

  /** The tries to one server, and the result of the last one. */
  private static final class Visit {
    final Set<Visitor> visitors = new LinkedHashSet<>();
    @Nullable Attempt running;
    Attempt.@Nullable End good;
    long goodNanos;
  }

  /** A try that may get the answer of another one. */
  Attempt attempt(EventLoop loop, Checker.Connection to, Supplier<Attempt> talk) {
    return new Visitor(loop, place(to), talk);
  }

  /** The parts of a connection that a server can see; not our timeout. */
  private static Checker.Connection place(Checker.Connection to) {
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

  /** Has the next try to a server ask it again. */
  void expire(Checker.Connection to) {
    Visit visit = visits.get(place(to));
    if (visit != null) {
      visit.good = null;
    }
  }

  /** Forgets servers that nobody has asked for a while. */
  void forget() {
    long now = System.nanoTime();
    visits
        .values()
        .removeIf(v -> v.running == null && (v.good == null || now - v.goodNanos >= FRESH_NANOS));
  }

  private final class Visitor extends LoopAttempt {
    private final Checker.Connection place;
    private final Supplier<Attempt> talk;

    Visitor(EventLoop loop, Checker.Connection place, Supplier<Attempt> talk) {
      super(loop);
      this.place = place;
      this.talk = talk;
    }

    @Override
    void begin() {
      Visit visit = visits.computeIfAbsent(place, _ -> new Visit());
      Attempt.End good = visit.good;
      if (good != null && System.nanoTime() - visit.goodNanos < FRESH_NANOS) {
        finish(good);
        return;
      }
      visit.visitors.add(this);
      if (visit.running == null) {
        Attempt next = talk.get();
        visit.running = next;
        next.start(end -> share(visit, end));
      }
    }

    @Override
    public boolean isConnected() {
      Visit visit = visits.get(place);
      return visit != null && visit.running != null && visit.running.isConnected();
    }

    @Override
    void release() {
      Visit visit = visits.get(place);
      if (visit != null && visit.visitors.remove(this) && visit.visitors.isEmpty()) {
        Attempt running = visit.running;
        visit.running = null;
        if (running != null) {
          running.cancel();
        }
      }
    }
  }

  private static void share(Visit visit, Attempt.End end) {
    visit.running = null;
    if (end instanceof Attempt.End.Judged(CheckOutcome outcome) && outcome.passed()) {
      visit.good = end;
      visit.goodNanos = System.nanoTime();
    }
    List<Visitor> visitors = List.copyOf(visit.visitors);
    visit.visitors.clear();
    visitors.forEach(v -> v.loop.execute(() -> v.finish(end)));
  }
}
