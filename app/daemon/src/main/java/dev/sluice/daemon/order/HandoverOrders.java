package dev.sluice.daemon.order;

import dev.sluice.api.Answer;
import dev.sluice.api.Failure;
import dev.sluice.api.RuntimeDir;
import dev.sluice.api.maintenance.DirectorAnswer;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.MoveResult;
import dev.sluice.api.maintenance.RestartDrain;
import dev.sluice.api.maintenance.SwitchoverAnswer;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.daemon.loop.CoreThread;
import dev.sluice.daemon.loop.DirectorLoop;
import dev.sluice.daemon.vrrp.StrandedConnections;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.Order;
import dev.sluice.linux.FileError;
import dev.sluice.linux.state.Checksum;
import dev.sluice.linux.state.StateFile;
import dev.sluice.sync.SiteOrders;
import dev.sluice.vrrp.VrrpEvent;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Takes orders to move addresses to the director, and keeps their results for the next daemon. */
public final class HandoverOrders {
  /** The time that a disk has for a small file. */
  private static final long STORE_MILLIS = 1_000;

  /** Seconds between two attempts to resume a machine's drain; each asks the peers. */
  private static final int RESUME_TICKS = 10;

  private final DirectorLoop director;
  private final Consumer<JournalEvent> journal;
  private final Executor disk = StateFile.thread();
  private final StateFile drained;
  private final SiteOrderFile sites;
  private final StandingBack switchovers;
  private final MachineDrain machine;
  private final Path untilRestart;

  /** The instances that come back by themselves; null: no such drain is left. */
  private volatile @Nullable Set<String> returning;

  private volatile boolean directorDrained;
  private int interruptedTicks;
  private final AtomicLong numbers = new AtomicLong();
  private final Map<Long, CompletableFuture<Order.Outcome>> waiting = new ConcurrentHashMap<>();
  private volatile CompletableFuture<Void> storing = CompletableFuture.completedFuture(null);

  /** Reads nothing but the switchovers yet. */
  public HandoverOrders(DirectorLoop director, RuntimeDir runtime, Consumer<JournalEvent> journal) {
    this.director = director;
    this.journal = journal;
    this.drained =
        StateFile.runtime(runtime.drained(), "drain commands", "rw-r--r--", Checksum.NONE, disk);
    this.sites = new SiteOrderFile(runtime.siteOrders(), runtime.releasedSiteOrders());
    this.switchovers = new StandingBack(runtime.standingBack());
    this.machine = new MachineDrain(runtime.machineDrain(), disk);
    write(switchovers.since().isEmpty() ? machine.instances() : switchovers.since());
    this.untilRestart = runtime.untilRestart();
    RestartDrain.load(untilRestart)
        .ifPresent(drain -> {
          returning = drain.masters();
          Map<String, Instant> rest = new HashMap<>(switchovers.since());
          rest.keySet().removeAll(drain.backups());
          write(rest);
        });
  }

  /** What the daemon before has stored. */
  public Input.Restored restore() {
    Instant since =
        drained.load(text -> Instant.parse(text.strip())).orElseGet(machine::announcedSince);
    machine.onAnnounced(since);
    directorDrained = since != null;
    return new Input.Restored(since, sites.load(), switchovers.since(), returning);
  }

  /** The instances that stand back, and since when. */
  public Map<String, Instant> switchovers() {
    return switchovers.since();
  }

  /** Has an order carried out, and waits for it; from any thread but the core's. */
  public Answer carryOut(Order order, StrandedConnections stranded) {
    long number = numbers.incrementAndGet();
    var outcome = new CompletableFuture<Order.Outcome>();
    waiting.put(number, outcome);
    try {
      Order.Outcome result =
          StrandedAnswers.around(
              order,
              stranded,
              () -> {
                director.post(new Input.Ordered(number, order));
                return CoreThread.await(outcome, CoreThread.CHANGE_MILLIS);
              });
      if (replacesRestartDrain(order, result)) {
        forgetRestartDrain();
      }
      if (order instanceof Order.Switchover switchover
          && switchover.order().back()
          && result instanceof Order.Switched(SwitchoverAnswer answer)
          && answer.result().tookEffect()) {
        machine.end();
      }
      storing.copy().completeOnTimeout(null, STORE_MILLIS, TimeUnit.MILLISECONDS).join();
      return switch (result) {
        case Order.Failed(Failure failure) -> Answer.of(failure);
        case Order.Switched(SwitchoverAnswer answer) -> Answer.of(answer);
        case Order.Drained(DirectorAnswer answer) -> Answer.of(noted(answer, store(order, answer)));
      };
    } finally {
      waiting.remove(number);
    }
  }

  /** Makes a drain survive a reboot if it asks for that. Returns the file that keeps the order. */
  private StateFile store(Order order, DirectorAnswer answer) {
    if (!(order instanceof Order.DrainDirector(DirectorOrder drain))) {
      return sites.file();
    }
    boolean holds = answer.result() == MoveResult.DONE || answer.result() == MoveResult.BEGUN;
    if (drain.back() && !drain.dryRun() && (isCarriedOut(answer) || switchovers().isEmpty())) {
      machine.end();
      machine.file().await(STORE_MILLIS);
    } else if (!drain.back() && holds && drain.survivesReboot() != null) {
      machine.begin(switchovers());
      return machine.file();
    }
    return drained;
  }

  private static boolean replacesRestartDrain(Order order, Order.Outcome outcome) {
    return switch (outcome) {
      case Order.Failed _ -> false;
      case Order.Switched(SwitchoverAnswer answer) -> answer.result() == MoveResult.DONE;
      case Order.Drained(DirectorAnswer answer) ->
          order instanceof Order.DrainDirector && isCarriedOut(answer);
    };
  }

  private static boolean isCarriedOut(DirectorAnswer answer) {
    return answer.result().tookEffect();
  }

  private void forgetRestartDrain() {
    returning = null;
    try {
      Files.deleteIfExists(untilRestart);
    } catch (IOException e) {
      String text =
          "a restart would end this director's drain: cannot remove "
              + untilRestart
              + ": "
              + FileError.reason(e);
      journal.accept(new JournalEvent.Vrrp(new VrrpEvent.Warning("", text)));
    }
  }

  /** Waits for the file, and says if the next daemon would not know of the order. */
  private static DirectorAnswer noted(DirectorAnswer a, StateFile file) {
    if (!isCarriedOut(a)) {
      return a;
    }
    String note = file.awaitOrExplain(STORE_MILLIS);
    return new DirectorAnswer(
        a.result(), a.moves(), a.reason(), a.connections(), a.announced(), note);
  }

  /** Takes the director's answer. */
  public void answer(long number, Order.Outcome outcome) {
    CompletableFuture<Order.Outcome> client = waiting.get(number);
    if (client != null) {
      client.complete(outcome);
    }
  }

  /** Stores {@code drain director}; null: it has ended. */
  public void storeDrain(@Nullable Instant since) {
    directorDrained = since != null;
    machine.onAnnounced(since);
    drained.keep(since == null ? null : since + "\n");
  }

  /** Stores the orders about sites. */
  public void storeSites(SiteOrders orders) {
    sites.store(orders);
  }

  /** Stores the instances that stand back. */
  public void storeSwitchovers(Map<String, Instant> since) {
    storing = CompletableFuture.runAsync(() -> write(since), disk);
  }

  private void write(Map<String, Instant> since) {
    machine.onStandby(since);
    try {
      switchovers.store(since);
    } catch (IOException e) {
      String text =
          "after a restart this router would forget that it is drained: " + FileError.reason(e);
      journal.accept(new JournalEvent.Vrrp(new VrrpEvent.Warning("", text)));
    }
  }

  /** Tries again what the disk has refused; once a second. */
  public void tick() {
    Set<String> names = returning;
    if (names != null && !directorDrained && Collections.disjoint(names, switchovers().keySet())) {
      forgetRestartDrain();
    }
    resumeMachineDrain();
    drained.tick();
    machine.file().tick();
    sites.file().tick();
  }

  /**
   * Repeats the drain of a director that was elected, as after a boot behind a slow switch port.
   * The order is refused until another director is fit. Nobody waits for its answer.
   */
  private void resumeMachineDrain() {
    if (machine.isInterrupted() && waiting.isEmpty() && ++interruptedTicks % RESUME_TICKS == 0) {
      var order = DirectorOrder.drain("'sluice drain machine'");
      director.post(new Input.Ordered(numbers.incrementAndGet(), new Order.DrainDirector(order)));
    }
  }

  /** The orders that are not stored. */
  public List<Problem> problems() {
    return Stream.of(sites.file(), drained, machine.file())
        .flatMap(file ->
            ProblemCode.STATE_NOT_STORED.ofEach(Subject.Kind.FILE, file.warnings()).stream())
        .toList();
  }
}
