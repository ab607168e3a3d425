package dev.sluice.plane.xdp;

import static dev.sluice.plane.xdp.EventQueue.MILLI;
import static dev.sluice.plane.xdp.EventQueue.SECOND;

import dev.sluice.plane.xdp.HistorySetup.Trait;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;

/** What happens to the directors of a {@link History}. Each event names what follows it. */
final class HistoryEvents {
  /** How long a handover lasts after its move, as in the director's {@code Handover}. */
  private static final long GRACE_NANOS = 2 * SECOND;

  /** A director's state reaches its peer with the next round. */
  private static final long SUMMARY_NANOS = 100 * MILLI;

  private static final long WORST_MOMENT_WAIT_NANOS = 3 * SECOND;

  private final History history;
  private final EventQueue time;
  private final HistoryPast past;
  private int drained;

  HistoryEvents(History history) {
    this.history = history;
    time = history.time;
    past = history.judge.events;
  }

  void play(Runnable done) {
    boolean awaits = history.setup.endsAtWorstMoment && !history.setup.has(Trait.BOTH_ACTIVE);
    next(1 + time.random.nextInt(4), awaits ? () -> crashAtWorstMoment(done) : done);
  }

  /** A wrong merge is soon corrected by the next copy, so few random crashes would expose it. */
  private void crashAtWorstMoment(Runnable done) {
    HistoryDirector master = history.a.isMaster() ? history.a : history.b;
    Runnable crash =
        () -> {
          if (master.peer().onContradiction != null) {
            master.peer().onContradiction = null;
            // During a drain, a template that names the drained server again would not be used.
            List.of(history.a, history.b).forEach(director -> director.drain(0));
            past.onUndrain(drained);
            drained = 0;
            crash(master, () -> next(0, done));
          }
        };
    master.peer().onContradiction = () -> time.after(0, crash);
    time.after(WORST_MOMENT_WAIT_NANOS, crash);
  }

  private void next(int left, Runnable done) {
    if (left == 0) {
      time.when(this::isInSync, done);
      return;
    }
    Runnable then = () -> next(left - 1, done);
    time.after(
        time.chance(50) ? time.upTo(SECOND) : time.random.nextLong(3 * SECOND),
        () -> time.when(this::isInSync, () -> begin(then)));
  }

  private boolean isInSync() {
    return history.a.lastDaemon().isInSync() && history.b.lastDaemon().isInSync();
  }

  private void begin(Runnable then) {
    HistoryDirector any = time.chance(50) ? history.a : history.b;
    HistoryDirector master = any.isMaster() ? any : any.peer();
    List<Runnable> events = new ArrayList<>();
    events.add(() -> drain(then));
    events.add(() -> breakLink(any, then));
    if (history.setup.has(Trait.RESIZES)) {
      any.resize();
    }
    if (history.setup.has(Trait.BOTH_ACTIVE)) {
      events.addAll(Collections.nCopies(3, () -> reroute(any, then)));
      if (history.setup.survivesCrashes()) {
        events.add(() -> crashActive(any, then));
      }
    } else {
      events.add(() -> drain(then));
      events.addAll(Collections.nCopies(3, () -> moveAsPlanned(master, then)));
      events.addAll(Collections.nCopies(2, () -> crash(master, then)));
      events.add(() -> kill(master, then));
      events.add(() -> rebootBackup(master.peer(), then));
      if (history.setup.has(Trait.SPLIT_BRAIN)) {
        events.add(() -> split(master, then));
      }
    }
    events.get(time.random.nextInt(events.size())).run();
  }

  /** One of two active directors is drained, or the drained one gets clients again. */
  private void reroute(HistoryDirector remaining, Runnable then) {
    List<HistoryDaemon> both = List.of(history.a.lastDaemon(), history.b.lastDaemon());
    both.forEach(daemon -> daemon.handover(true));
    long moved = summaryDelay() + summaryDelay();
    time.after(
        moved,
        () -> {
          history.clientsUse = history.clientsUse == null ? remaining : null;
          time.note(
              () -> "the router uses " + Objects.requireNonNullElse(history.clientsUse, "both"));
          both.forEach(daemon -> past.onMove(daemon.director));
          then.run();
        });
    time.after(moved + GRACE_NANOS, () -> both.forEach(daemon -> daemon.handover(false)));
  }

  private void crashActive(HistoryDirector failed, Runnable then) {
    failed.powerOff();
    time.after(
        150 * MILLI,
        () -> {
          past.onCutOff(failed);
          past.onMove(failed.peer());
          history.clientsUse = failed.peer();
          reboot(
              failed,
              () -> {
                failed.setMaster(true);
                then.run();
              });
        });
  }

  /** The backup becomes a second master and gets the clients, until the first one wins again. */
  private void split(HistoryDirector winner, Runnable then) {
    time.note(() -> "the link between the directors is cut");
    history.cut = true;
    past.onSplit();
    interruptHandoverTo(winner);
    time.after(
        3_600 * MILLI,
        () -> {
          past.onCutOff(winner);
          takeOver(
              winner.peer(),
              () -> time.after(time.random.nextLong(3 * SECOND), () -> heal(winner, then)));
        });
  }

  private void heal(HistoryDirector winner, Runnable then) {
    time.note(() -> "the link between the directors is back");
    history.cut = false;
    long healedAt = time.now();
    HistoryDaemon won = winner.lastDaemon();
    HistoryDaemon lost = winner.peer().lastDaemon();
    won.wonSplitBrain = true;
    lost.lostSplitBrain = true;
    winner.peer().setMaster(false);
    takeOver(winner, () -> {});
    time.when(
        () -> winner.copiedUpTo > healedAt + SECOND,
        () -> {
          past.onHealed();
          won.wonSplitBrain = false;
          lost.lostSplitBrain = false;
          won.updateScope();
          lost.updateScope();
          then.run();
        });
  }

  private long summaryDelay() {
    return time.random.nextLong(SUMMARY_NANOS) + history.linkDelay();
  }

  private void moveAsPlanned(HistoryDirector from, Runnable then) {
    HistoryDaemon old = from.lastDaemon();
    HistoryDaemon successor = from.peer().lastDaemon();
    long prepared = summaryDelay();
    long moved = prepared + summaryDelay();
    long ended = GRACE_NANOS + summaryDelay();
    long begunAt = time.now();
    old.handover(true);
    time.after(prepared, () -> successor.handover(true));
    Runnable move =
        () -> {
          from.setMaster(false);
          time.after(MILLI, () -> takeOver(from.peer(), then));
          time.after(GRACE_NANOS, () -> old.handover(false));
          time.after(ended, () -> successor.handover(false));
        };
    // The successor hears of the handover together with a round, whose scan may be a little older.
    BooleanSupplier heard = () -> from.peer().copiedUpTo > begunAt - SUMMARY_NANOS;
    time.after(
        moved,
        () -> {
          if (heard.getAsBoolean()) {
            move.run();
          } else {
            time.when(heard, move);
          }
        });
  }

  /** The router and the servers each follow the gratuitous ARP in their own time. */
  private void takeOver(HistoryDirector to, Runnable then) {
    to.setMaster(true);
    past.onMove(to);
    long clients = time.upTo(30 * MILLI);
    long servers = time.upTo(30 * MILLI);
    time.after(clients, () -> history.clientsUse = to);
    time.after(servers, () -> history.serversUse = to);
    time.after(Math.max(clients, servers), then);
  }

  /** The backup notices a failure by BFD, or by missing adverts. */
  private void takeOverUnplanned(HistoryDirector failed, Runnable then) {
    time.after(
        time.chance(70) ? 150 * MILLI : 3_600 * MILLI,
        () -> {
          past.onCutOff(failed);
          failed.setMaster(false);
          takeOver(failed.peer(), then);
        });
  }

  private void crash(HistoryDirector master, Runnable then) {
    master.powerOff();
    takeOverUnplanned(master, () -> reboot(master, then));
  }

  /** A backup that has just handed over may still have connections to report. */
  private void rebootBackup(HistoryDirector backup, Runnable then) {
    if (backup.lastDaemon().sendsConnections()) {
      past.onCutOff(backup);
    }
    reboot(backup, then);
  }

  private void reboot(HistoryDirector director, Runnable then) {
    director.powerOff();
    time.after(
        time.random.nextLong(3 * SECOND),
        () -> {
          director.boot(drained);
          director.lastDaemon().start();
          then.run();
        });
  }

  /** The plane goes on forwarding. The daemon returns as master, or after the backup's takeover. */
  private void kill(HistoryDirector master, Runnable then) {
    time.note(() -> master + "'s daemon dies");
    master.daemon = null;
    interruptHandoverTo(master);
    boolean takeover = time.chance(50);
    Runnable restart =
        () -> {
          time.note(() -> master + "'s daemon starts");
          if (takeover) {
            past.onRestart(master);
          }
          master.createDaemon();
          master.lastDaemon().start();
          then.run();
        };
    Runnable later = () -> time.after(time.random.nextLong(2 * SECOND), restart);
    if (takeover) {
      takeOverUnplanned(master, later);
    } else {
      later.run();
    }
  }

  /** A former master sends its last connections only until the handover ends. */
  private void interruptHandoverTo(HistoryDirector director) {
    if (!director.peer().isMaster() && director.peer().lastDaemon().sendsConnections()) {
      past.onCutOff(director.peer());
    }
  }

  private void breakLink(HistoryDirector receiver, Runnable then) {
    time.note(() -> "the link to " + receiver + " breaks");
    receiver.lastDaemon().breakLink();
    interruptHandoverTo(receiver);
    then.run();
  }

  /** Drains a server, or ends the drain. Both directors have the change when it returns. */
  private void drain(Runnable then) {
    int before = drained;
    drained = before == 0 ? History.SERVERS.get(time.random.nextInt(History.SERVERS.size())) : 0;
    time.note(() -> drained == 0 ? "the drain ends" : "server " + drained + " is drained");
    List<HistoryDirector> order =
        time.chance(50) ? List.of(history.a, history.b) : List.of(history.b, history.a);
    past.onDrain(drained);
    order.getFirst().drain(drained);
    time.after(
        history.linkDelay(),
        () -> {
          order.getLast().drain(drained);
          past.onUndrain(before);
          then.run();
        });
  }
}
