package dev.sluice.daemon.vrrp;

import dev.sluice.api.RuntimeDir;
import dev.sluice.config.KeepalivedCompat;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.StaticObjects;
import dev.sluice.config.model.track.BfdInstance;
import dev.sluice.daemon.bfd.BfdService;
import dev.sluice.daemon.loop.DirectorLoop;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Input;
import dev.sluice.hooks.script.LongRunningScript;
import dev.sluice.hooks.script.ScriptRunner;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.FileError;
import dev.sluice.report.source.VrrpSource;
import dev.sluice.vrrp.VrrpDesired;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpHolds;
import dev.sluice.vrrp.VrrpListener;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.VrrpStatus;
import dev.sluice.vrrp.driver.AddressPolicy;
import dev.sluice.vrrp.driver.VrrpDriver;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The VRRP driver and the scripts that move its priorities. The driver is started with the first
 * configuration that has an instance or static objects, so that a daemon without them needs no raw
 * socket; or with the first configuration, to remove the objects of a killed predecessor.
 *
 * <p>{@link #apply}, {@link #hold} and {@link #close} come from one thread at a time; the rest from
 * any.
 */
public final class VrrpService implements VrrpSource, BfdService.Routers {
  /** Time limit for VRRP's last adverts; it needs a tenth of a second. */
  private static final long HAND_OVER_SECONDS = 2;

  private static final long APPLY_SECONDS = 30;

  private final VrrpTrackers trackers;
  private final StrandedConnections stranded = new StrandedConnections(this::warn);
  private final Consumer<JournalEvent> journal;
  private final Map<String, String> causes = new ConcurrentHashMap<>();
  private final Path lastAdverts;
  private final String table;
  private final RecordedAddresses recorded;
  private final boolean afterKill;
  private final Supplier<Map<String, Instant>> standingBack;
  private final LongConsumer contested;
  private final LongConsumer overdue;
  private final Runnable statusChanged;
  private volatile @Nullable VrrpDriver driver;
  private volatile VrrpStatus status = VrrpStatus.NONE;
  private volatile boolean closed;
  private VrrpHolds holds = VrrpHolds.NONE;

  /** Null until the key file has been read. */
  private @Nullable List<byte[]> copyKeys;

  private volatile CompletableFuture<Void> applied = CompletableFuture.completedFuture(null);

  /**
   * Creates the service; nothing runs until {@link #apply}.
   *
   * @param standingBack gives the instances that leave the mastership to others
   * @param contested see {@link VrrpListener#contested}
   * @param overdue see {@link VrrpListener#virtualMacOverdueAt}
   */
  public VrrpService(
      ScriptRunner runner,
      ScheduledExecutorService timers,
      RuntimeDir runtime,
      DirectorLoop director,
      Supplier<Map<String, Instant>> standingBack,
      LongConsumer contested,
      LongConsumer overdue,
      Consumer<JournalEvent> journal) {
    this.journal = journal;
    this.lastAdverts = runtime.lastAdverts();
    this.table = runtime.firewallTable();
    this.recorded = new RecordedAddresses(runtime);
    this.afterKill = Files.exists(lastAdverts);
    this.standingBack = standingBack;
    this.contested = contested;
    this.overdue = overdue;
    this.statusChanged = director.whenChanged(() -> new Input.Vrrp(status));
    this.trackers = new VrrpTrackers(() -> driver, runner, timers, text -> warn("", text));
  }

  /** Hears the driver, on its thread. */
  private final class Listener implements VrrpListener {
    @Override
    public void on(VrrpEvent event) {
      heard(event);
    }

    @Override
    public void changed(VrrpStatus now) {
      // The director may hear of the stop later than of the instances that end by it.
      if (!closed) {
        status = now;
        statusChanged.run();
      }
    }

    @Override
    public void contested(long contests) {
      contested.accept(contests);
    }

    @Override
    public void virtualMacOverdueAt(long nanos) {
      overdue.accept(nanos);
    }
  }

  private void heard(VrrpEvent event) {
    if (event instanceof VrrpEvent.StateChanged changed) {
      causes.put(changed.instance(), changed.cause());
    } else if (event instanceof VrrpEvent.Resumed resumed) {
      causes.put(resumed.instance(), resumed.cause());
    }
    if (event instanceof VrrpEvent.InstancesRenamed(Map<String, String> names)) {
      Map<String, String> before = Map.copyOf(causes);
      names.keySet().forEach(causes::remove);
      names.forEach((old, now) -> causes.put(now, before.getOrDefault(old, "")));
    }
    journal.accept(new JournalEvent.Vrrp(event));
  }

  /** The connections of tracked programs, which break when their VIP moves. */
  public StrandedConnections stranded() {
    return stranded;
  }

  /** Sets what keeps instances from becoming MASTER. */
  public void hold(VrrpHolds next) {
    holds = next;
    VrrpDriver to = driver;
    if (to != null) {
      to.holds(next);
    }
  }

  /** Sets the keys for the copies of adverts; see {@link VrrpDriver#copyKeys}. */
  public synchronized void copyKeys(List<byte[]> secrets) {
    copyKeys = secrets;
    VrrpDriver to = driver;
    if (to != null) {
      to.copyKeys(secrets);
    }
  }

  private synchronized void started(VrrpDriver started) {
    driver = started;
    if (copyKeys != null) {
      started.copyKeys(copyKeys);
    }
  }

  /** Moves instances, each with its sync group. */
  public void move(Effect.MoveInstances order) {
    VrrpDriver to = Objects.requireNonNull(driver);
    for (String instance : order.instances()) {
      switch (order.move()) {
        case LEAVE -> {
          var _ = to.leave(instance);
        }
        case COME_BACK -> {
          var _ = to.comeBack(instance);
        }
        case GIVE_WAY -> to.giveWay(instance);
      }
    }
    to.revision(order.revision());
  }

  @Override
  public void warn(String instance, String text) {
    journal.accept(new JournalEvent.Vrrp(new VrrpEvent.Warning(instance, text)));
  }

  @Override
  public String cause(String instance) {
    return causes.getOrDefault(instance, "");
  }

  @Override
  public Map<Path, Diagnosis> memoryFault() {
    VrrpDriver of = driver;
    return of == null ? Map.of() : of.memoryFault();
  }

  @Override
  public Map<String, Diagnosis> scriptsNotRun() {
    return trackers.scripts().notRun();
  }

  @Override
  public List<LongRunningScript> longRuns() {
    return trackers.scripts().longRuns();
  }

  /** Sets the state of a BFD session, see {@link VrrpDriver#bfd}. */
  public void bfd(String session, @Nullable Boolean up, String evidence) {
    trackers.bfd(session, up, evidence);
  }

  /** Announces a virtual address again, where an instance of ours is MASTER with it. */
  public void announce(InetAddress vip) {
    VrrpDriver to = driver;
    if (to != null) {
      to.announce(vip);
    }
  }

  @Override
  public void announceOnce(String instance) {
    VrrpDriver to = driver;
    if (to != null) {
      to.announceOnce(instance);
    }
  }

  @Override
  public void neighbourLost(String session, InetAddress neighbour, Duration silence, long atNanos) {
    VrrpDriver to = driver;
    if (to != null) {
      to.neighbourLost(session, neighbour, silence, atNanos);
    }
  }

  /** {@code --no_bfd}: as with keepalived its sessions count as down. */
  public void withoutBfd(Configuration configuration) {
    for (BfdInstance session : configuration.trackers().bfdInstances()) {
      bfd(session.name(), false, "BFD does not run: the daemon was started with --no_bfd");
    }
  }

  /** Whether a killed predecessor has recorded that it was MASTER. */
  public boolean mayGoOn() {
    return driver == null && Files.exists(lastAdverts);
  }

  /** Drops that record: the services that it was MASTER for are gone. */
  private void beginAnew() {
    try {
      Files.deleteIfExists(lastAdverts);
    } catch (IOException e) {
      journal.accept(
          new JournalEvent.Vrrp(
              new VrrpEvent.Warning(
                  "", "cannot remove " + lastAdverts + ": " + FileError.reason(e))));
    }
  }

  /** Waits until the last configuration of {@link #apply} runs, so that VRRP listens. */
  public void awaitApplied() {
    try {
      applied.get(APPLY_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException e) {
      // The driver has logged why.
    }
  }

  /** Applies the instances of a configuration; unchanged ones keep state, timers and addresses. */
  public void apply(Effect.ConfigureVrrp wanted) {
    Configuration configuration = wanted.configuration();
    VrrpDriver to = driver;
    boolean reload = to != null;
    if (to == null) {
      if (!afterKill
          && configuration.vrrpInstances().isEmpty()
          && configuration.statics().equals(StaticObjects.none())) {
        status = new VrrpStatus(List.of(), 0, wanted.revision());
        statusChanged.run();
        return;
      }
      if (!wanted.mayResume()) {
        beginAnew();
      }
      to = VrrpDriver.start(new Listener(), lastAdverts, table);
      to.addressPolicy(new AddressPolicy(recorded.leftBehind(), KeepalivedCompat.hasName()));
      to.connectionReset(stranded);
      to.standingBack(standingBack.get());
      to.holds(holds);
      started(to);
    }
    recorded.store(configuration);
    stranded.configure(configuration);
    VrrpDriver running = to;
    // First the tracked objects, so that no instance starts without their state.
    trackers.watch(to, configuration);
    applied = to.apply(VrrpDesired.of(configuration, wanted.planeNeeds()));
    to.revision(wanted.revision());
    if (reload && configuration.global().fifos().statesOnReload()) {
      var _ =
          applied.thenRun(() -> journal.accept(new JournalEvent.VrrpReloaded(running.snapshot())));
    }
    trackers.scripts().apply(configuration.trackers().scripts());
  }

  /** Passes a snapshot to {@code to} soon, in order with the events. */
  public void states(Consumer<VrrpSnapshot> to) {
    VrrpDriver of = driver;
    if (of != null) {
      of.states(to);
    }
  }

  /** Returns when VRRP's thread has completed a turn; at once without such a thread. */
  public void takeTurn() {
    var turn = new CompletableFuture<VrrpSnapshot>();
    VrrpDriver of = driver;
    if (of != null) {
      of.states(turn::complete);
      turn.join();
    }
  }

  @Override
  public VrrpSnapshot snapshot() {
    VrrpDriver of = driver;
    return of == null ? VrrpSnapshot.empty() : of.snapshot();
  }

  /**
   * Sends priority 0, removes the addresses, and ends the thread.
   *
   * @param successorWait see {@link VrrpDriver#handOver}
   */
  public void close(Duration successorWait) {
    closed = true;
    trackers.close();
    VrrpDriver of = driver;
    if (of != null) {
      try {
        of.handOver(successorWait)
            .get(successorWait.plusSeconds(HAND_OVER_SECONDS).toNanos(), TimeUnit.NANOSECONDS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      } catch (TimeoutException _) {
        withoutHandover("VRRP's thread did not answer within " + HAND_OVER_SECONDS + " s");
      } catch (ExecutionException e) {
        Throwable cause = e.getCause();
        withoutHandover(cause == null ? "no reason given" : String.valueOf(cause.getMessage()));
      }
      of.close();
      stranded.close();
      recorded.clear();
    }
  }

  private void withoutHandover(String why) {
    journal.accept(
        new JournalEvent.Vrrp(
            new VrrpEvent.Warning(
                "", "no orderly handover, the addresses are removed immediately: " + why)));
  }
}
