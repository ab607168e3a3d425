package dev.sluice.daemon.vrrp;

import dev.sluice.api.RuntimeDir;
import dev.sluice.check.OverdueCheck;
import dev.sluice.config.KeepalivedCompat;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.StaticObjects;
import dev.sluice.config.model.track.BfdInstance;
import dev.sluice.daemon.bfd.BfdService;
import dev.sluice.daemon.loop.DirectorLoop;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.hooks.script.LongRunningScript;
import dev.sluice.hooks.script.ScriptRunner;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.FileError;
import dev.sluice.linux.SyscallException;
import dev.sluice.report.source.VrrpStateSource;
import dev.sluice.vrrp.DesiredVrrpConfig;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpListener;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.VrrpStatus;
import dev.sluice.vrrp.VrrpTakeoverHolds;
import dev.sluice.vrrp.driver.HmacKeyStore;
import dev.sluice.vrrp.driver.LeftoverAddressPolicy;
import dev.sluice.vrrp.driver.VrrpDriver;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the VRRP driver, which elects the master of each instance and adds or removes its VIPs. This
 * class connects the driver to the director, the component that makes the daemon's decisions.
 *
 * <p>The director's requests arrive through {@link #apply} (the configuration), {@link #setHolds}
 * (the reasons not to become MASTER) and {@link #move} (planned handovers). In the other direction,
 * the state of all instances goes to the director, and events go to the journal, which is the
 * daemon's event bus. {@link VrrpTrackers} gives the driver the state of tracked scripts and other
 * objects, which change priorities.
 *
 * <p>The driver starts with the first configuration that has an instance or static addresses,
 * routes or rules, so a daemon without these needs no raw socket. After a killed daemon, the driver
 * starts with any first configuration, to remove what that daemon has left behind. Calls that need
 * the driver generally do nothing before it starts.
 *
 * <p>{@link #apply}, {@link #useKeys}, {@link #setHolds} and {@link #close} must be called by one
 * thread at a time: the core thread, and the main thread when the daemon stops. Any thread may call
 * the other methods.
 */
public final class VrrpService implements VrrpStateSource, BfdService.NeighborLossListener {
  /** How long a stop waits for VRRP's last adverts, which normally take a tenth of a second. */
  private static final long STOP_TIMEOUT_SECONDS = 2;

  private static final long APPLY_TIMEOUT_SECONDS = 30;

  /**
   * The time after each announcement of a restart, in which the driver renews the leases and writes
   * its record of the last adverts.
   */
  private static final long RESTART_ADVERT_GAP_NANOS = 50_000_000L;

  private static final int RESTART_ADVERTS = 2;

  private final VrrpTrackers trackers;
  private volatile Map<String, OverdueCheck> overduePrograms = Map.of();
  private final StrandedConnectionResetter stranded = new StrandedConnectionResetter(this::warn);
  private final Consumer<JournalEvent> journal;
  private final Map<String, String> causeByInstance = new ConcurrentHashMap<>();
  private final Path lastAdvertsPath;
  private final String firewallTable;
  private final VirtualAddressFile addressFile;
  private final AddressMarkFile markFile;
  private final SecondPathFile secondPathFile;
  private final boolean afterKill;
  private final LongConsumer dualMasterListener;
  private final LongConsumer virtualMacDeadlineListener;
  private final Runnable notifyDirector;
  private volatile @Nullable VrrpDriver driver;
  private volatile VrrpStatus status = VrrpStatus.NONE;
  private volatile boolean closed;
  private volatile boolean restarting;

  /** The last request that has timed out. While it is open, the thread is known to be stuck. */
  private Future<?> overdueApply = CompletableFuture.completedFuture(null);

  private VrrpTakeoverHolds holds = VrrpTakeoverHolds.NONE;
  private HmacKeyStore hmacKeys = HmacKeyStore.none();

  /**
   * The keys that authenticate the copies of adverts that directors also send each other over UDP.
   * Null until the key file has been read.
   */
  private @Nullable List<byte[]> copyKeys;

  private volatile CompletableFuture<Void> applied = CompletableFuture.completedFuture(null);

  /**
   * Creates the service. The driver does not start until {@link #apply} is called.
   *
   * @param dualMasterListener see {@link VrrpListener#onDualMaster}
   * @param virtualMacDeadlineListener see {@link VrrpListener#virtualMacOverdueAt}
   */
  public VrrpService(
      ScriptRunner runner,
      ScheduledExecutorService timers,
      RuntimeDir runtime,
      DirectorLoop director,
      LongConsumer dualMasterListener,
      LongConsumer virtualMacDeadlineListener,
      Consumer<JournalEvent> journal) {
    this.journal = journal;
    this.lastAdvertsPath = runtime.lastAdverts();
    this.firewallTable = runtime.firewallTable();
    this.addressFile = new VirtualAddressFile(runtime);
    this.markFile = new AddressMarkFile(runtime);
    this.secondPathFile = new SecondPathFile(runtime);
    this.afterKill = Files.exists(lastAdvertsPath);
    this.dualMasterListener = dualMasterListener;
    this.virtualMacDeadlineListener = virtualMacDeadlineListener;
    this.notifyDirector = director.stateChangeListener(() -> new DirectorInput.Vrrp(status));
    this.trackers = new VrrpTrackers(() -> driver, runner, timers, text -> warn("", text));
  }

  /** Receives the driver's callbacks, on VRRP's thread. */
  private final class Listener implements VrrpListener {
    @Override
    public void on(VrrpEvent event) {
      onEvent(event);
    }

    @Override
    public void onStatusChanged(VrrpStatus next) {
      // Ignore changes during a stop. Otherwise the director might see the instances end before it
      // learns that the daemon is stopping.
      if (!closed) {
        status = next;
        notifyDirector.run();
      }
    }

    @Override
    public void onDualMaster(long count) {
      dualMasterListener.accept(count);
    }

    @Override
    public void virtualMacOverdueAt(long nanos) {
      virtualMacDeadlineListener.accept(nanos);
    }

    @Override
    public void onSecondPathProofs(Set<String> proofs) {
      secondPathFile.set(proofs);
    }
  }

  private void onEvent(VrrpEvent event) {
    if (event instanceof VrrpEvent.StateChanged changed) {
      causeByInstance.put(changed.instance(), changed.cause());
    } else if (event instanceof VrrpEvent.Resumed resumed) {
      causeByInstance.put(resumed.instance(), resumed.cause());
    }
    if (event instanceof VrrpEvent.InstancesRenamed(Map<String, String> names)) {
      Map<String, String> before = Map.copyOf(causeByInstance);
      names.keySet().forEach(causeByInstance::remove);
      names.forEach(
          (oldName, newName) -> causeByInstance.put(newName, before.getOrDefault(oldName, "")));
    }
    journal.accept(new JournalEvent.Vrrp(event));
  }

  /**
   * Returns the object that counts and resets the connections of tracked programs, which break when
   * their VIP moves.
   */
  public StrandedConnectionResetter stranded() {
    return stranded;
  }

  /** Sets the holds, which are the reasons that keep instances from becoming MASTER. */
  public void setHolds(VrrpTakeoverHolds next) {
    holds = next;
    VrrpDriver current = driver;
    if (current != null) {
      current.setHolds(next);
    }
  }

  /**
   * Sets the keys that authenticate the UDP copies of adverts. See {@link VrrpDriver#setCopyKeys}.
   */
  public synchronized void copyKeys(List<byte[]> secrets) {
    copyKeys = secrets;
    VrrpDriver current = driver;
    if (current != null) {
      current.setCopyKeys(secrets);
    }
  }

  private synchronized void setDriver(VrrpDriver newDriver) {
    driver = newDriver;
    if (copyKeys != null) {
      newDriver.setCopyKeys(copyKeys);
    }
  }

  /**
   * Makes instances hand their VIPs to a backup, or take them back. {@code LEAVE} hands the VIPs
   * over and puts the instance on standby, where it does not preempt. {@code STEP_DOWN} hands them
   * over without a standby, and {@code COME_BACK} ends a standby. Each instance moves together with
   * its sync group.
   */
  public void move(DirectorEffect.MoveInstances effect) {
    VrrpDriver current = Objects.requireNonNull(driver);
    for (String instance : effect.instances()) {
      switch (effect.move()) {
        case LEAVE -> {
          var _ = current.enterStandby(instance);
        }
        case COME_BACK -> {
          var _ = current.exitStandby(instance);
        }
        case STEP_DOWN -> current.stepDown(instance);
      }
    }
    current.setRevision(effect.revision());
  }

  @Override
  public void warn(String instance, String text) {
    journal.accept(new JournalEvent.Vrrp(new VrrpEvent.Warning(instance, text)));
  }

  @Override
  public String cause(String instance) {
    return causeByInstance.getOrDefault(instance, "");
  }

  @Override
  public Map<Path, Diagnosis> memoryFault() {
    VrrpDriver current = driver;
    return current == null ? Map.of() : current.lastAdvertFileErrors();
  }

  @Override
  public Map<String, Diagnosis> scriptsNotRun() {
    return trackers.scripts().notRun();
  }

  @Override
  public List<LongRunningScript> longRuns() {
    return trackers.scripts().longRuns();
  }

  /** Passes the state of a BFD session to the driver. See {@link VrrpDriver#onBfdState}. */
  public void onBfdState(String session, @Nullable Boolean up, String evidence) {
    // A restart ends the sessions on purpose, which must not cost this director its VIPs.
    if (!restarting) {
      trackers.onBfdState(session, up, evidence);
    }
  }

  /**
   * Sends gratuitous ARP (or neighbor advertisements) for a VIP again, if a local instance is
   * MASTER for it.
   */
  public void sendGarp(InetAddress vip) {
    VrrpDriver current = driver;
    if (current != null) {
      current.sendGarp(vip);
    }
  }

  @Override
  public void announceOnce(String instance) {
    VrrpDriver current = driver;
    if (current != null) {
      current.sendGarpOnce(instance);
    }
  }

  @Override
  public void onNeighborLost(String session, InetAddress neighbor, Duration silence, long atNanos) {
    VrrpDriver current = driver;
    if (current != null) {
      current.onNeighborLost(session, neighbor, silence, atNanos);
    }
  }

  /** Reports all BFD sessions as down, which is what keepalived does with {@code --no_bfd}. */
  public void reportBfdDisabled(Configuration configuration) {
    for (BfdInstance session : configuration.trackers().bfdInstances()) {
      onBfdState(session.name(), false, "BFD does not run: the daemon was started with --no_bfd");
    }
  }

  /**
   * Returns whether a killed daemon has recorded that it was MASTER, so that this daemon may resume
   * that role. Returns false once the driver has started.
   */
  public boolean mayResumeAsMaster() {
    return driver == null && Files.exists(lastAdvertsPath);
  }

  /**
   * Deletes the killed daemon's record that it was MASTER. This daemon must not resume that role,
   * because the services are gone.
   */
  private void deleteLastAdverts() {
    try {
      Files.deleteIfExists(lastAdvertsPath);
    } catch (IOException e) {
      journal.accept(
          new JournalEvent.Vrrp(
              new VrrpEvent.Warning(
                  "", "cannot remove " + lastAdvertsPath + ": " + FileError.reason(e))));
    }
  }

  /**
   * Waits until the driver runs the configuration from the last {@link #apply}, which means that
   * VRRP is listening.
   *
   * @return why the driver has failed to apply the configuration, or null if it has not failed
   */
  public @Nullable String awaitApplied() {
    try {
      applied.get(overdueApply.isDone() ? APPLY_TIMEOUT_SECONDS : 1, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (TimeoutException _) {
      overdueApply = applied;
      return "VRRP's thread has not applied the configuration within "
          + APPLY_TIMEOUT_SECONDS
          + " s; if that lasts, restart sluice";
    } catch (ExecutionException e) {
      return "VRRP could not apply the configuration: "
          + (e.getCause() instanceof SyscallException failure
              ? failure.getMessage()
              : "a bug in sluice; the log shows where");
    }
    return null;
  }

  /** Writes the records of addresses that are outdated. Called once a second on the core thread. */
  public void tick() {
    if (!closed) {
      addressFile.tick();
      markFile.tick();
      secondPathFile.tick();
    }
  }

  /** Sets the keys of {@code auth_hmac} for the following calls of {@link #apply}. */
  public void useKeys(HmacKeyStore keys) {
    hmacKeys = keys;
  }

  /**
   * Applies the VRRP instances of a configuration, and starts the driver if necessary. Unchanged
   * instances keep their state, timers and addresses.
   */
  public void apply(DirectorEffect.ConfigureVrrp effect) {
    Configuration configuration = effect.configuration();
    VrrpDriver current = driver;
    boolean reload = current != null;
    if (current == null) {
      if (!afterKill
          && configuration.vrrpInstances().isEmpty()
          && configuration.statics().equals(StaticObjects.none())) {
        status = new VrrpStatus(List.of(), 0, effect.revision());
        notifyDirector.run();
        return;
      }
      if (!effect.mayResume()) {
        deleteLastAdverts();
      }
      current = VrrpDriver.start(new Listener(), lastAdvertsPath, firewallTable);
      current.setAddressPolicy(
          new LeftoverAddressPolicy(addressFile.predecessorFilter(), KeepalivedCompat.hasName()));
      current.setConnectionReset(stranded);
      current.setHolds(holds);
      current.restoreSecondPathProofs(secondPathFile.load());
      setDriver(current);
    }
    addressFile.store(configuration);
    stranded.configure(configuration);
    VrrpDriver running = current;
    // Set up the tracked objects first, so that no instance starts without knowing their state.
    trackers.watch(current, configuration);
    current.startOnStandby(effect.standby());
    applied = current.apply(DesiredVrrpConfig.of(configuration, effect.planeNeeds()), hmacKeys);
    current.setRevision(effect.revision());
    if (reload && configuration.global().fifos().statesOnReload()) {
      var _ =
          applied.thenRun(() -> journal.accept(new JournalEvent.VrrpReloaded(running.snapshot())));
    }
    trackers.scripts().apply(configuration.trackers().scripts());
  }

  /**
   * Passes a snapshot to the consumer asynchronously, on VRRP's thread and in order with the
   * events.
   */
  public void requestSnapshot(Consumer<VrrpSnapshot> consumer) {
    VrrpDriver current = driver;
    if (current != null) {
      current.requestSnapshot(consumer);
    }
  }

  /** Returns the overdue checks of the tracked programs, by the program's name. */
  public Map<String, OverdueCheck> overduePrograms(long nowNanos) {
    overduePrograms = trackers.overduePrograms(nowNanos);
    return overduePrograms;
  }

  @Override
  public boolean isProgramOverdue(String name) {
    return overduePrograms.containsKey(name);
  }

  @Override
  public VrrpSnapshot snapshot() {
    VrrpDriver current = driver;
    return current == null ? VrrpSnapshot.empty() : current.snapshot();
  }

  /**
   * Asks the backups to wait for the next daemon, twice in case a packet is lost. Returns whether
   * any instance is MASTER and has done so.
   */
  public boolean announceRestart() {
    VrrpDriver current = driver;
    restarting = true;
    boolean announced = false;
    try {
      for (int i = 0; current != null && i < RESTART_ADVERTS; i++) {
        announced |= current.announceRestart().get(STOP_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        LockSupport.parkNanos(RESTART_ADVERT_GAP_NANOS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (TimeoutException | ExecutionException _) {
      warn("", "VRRP's thread did not announce the restart, so a backup may take over");
    }
    return announced;
  }

  /**
   * Stops VRRP: resigns with priority 0, removes the addresses, and ends the thread.
   *
   * @param successorWait see {@link VrrpDriver#beginGracefulStop}
   */
  public void close(Duration successorWait) {
    closed = true;
    trackers.close();
    VrrpDriver current = driver;
    if (current != null) {
      try {
        current
            .beginGracefulStop(successorWait)
            .get(successorWait.plusSeconds(STOP_TIMEOUT_SECONDS).toNanos(), TimeUnit.NANOSECONDS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      } catch (TimeoutException _) {
        warnNoHandover("VRRP's thread did not answer within " + STOP_TIMEOUT_SECONDS + " s");
      } catch (ExecutionException e) {
        Throwable cause = e.getCause();
        warnNoHandover(cause == null ? "no reason given" : String.valueOf(cause.getMessage()));
      }
      current.close();
      stranded.close();
      addressFile.clear();
      markFile.clear();
    }
  }

  private void warnNoHandover(String reason) {
    journal.accept(
        new JournalEvent.Vrrp(
            new VrrpEvent.Warning(
                "", "no orderly handover, the addresses are removed immediately: " + reason)));
  }
}
