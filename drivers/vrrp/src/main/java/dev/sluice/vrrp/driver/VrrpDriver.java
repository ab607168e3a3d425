package dev.sluice.vrrp.driver;

import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.FileError;
import dev.sluice.linux.loop.DriverThread;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.vrrp.ConnectionResetter;
import dev.sluice.vrrp.DesiredVrrpConfig;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpListener;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.VrrpTakeoverHolds;
import dev.sluice.vrrp.copy.AdvertCopyCodec;
import dev.sluice.vrrp.machine.EffectivePriority.Source;
import dev.sluice.vrrp.machine.TrackerReading;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The public, thread-safe entry point to VRRP on Linux. The daemon starts one driver, gives it the
 * configuration and the results of trackers (scripts, files, processes, programs and BFD sessions),
 * and receives state changes through a {@link VrrpListener}.
 *
 * <p>The driver runs one event loop on a dedicated thread, the VRRP thread, in the network
 * namespace of the thread that calls {@link #start}. {@link VrrpEventLoop} holds all protocol
 * state, and is confined to that thread.
 *
 * <p>Every method may be called from any thread. Most methods only queue a task for the VRRP
 * thread, so their effects are asynchronous but keep the order of the calls. After {@link #stop},
 * further input is ignored, and {@link #apply}, {@link #enterStandby} and {@link #exitStandby}
 * return failed futures.
 */
public final class VrrpDriver implements AutoCloseable {
  private final EventLoop loop;
  private final VrrpEventLoop engine;
  private final DriverThread<VrrpSnapshot> thread;

  private VrrpDriver(EventLoop loop, VrrpEventLoop engine) {
    this.loop = loop;
    this.engine = engine;
    thread = new DriverThread<>("vrrp", loop, engine::snapshot, VrrpSnapshot.empty());
  }

  /**
   * Starts the VRRP thread without any instances, and without a file for the last adverts. Without
   * CAP_NET_ADMIN the thread starts, but instances that have addresses stay in FAULT.
   *
   * @param listener receives all events, on the VRRP thread
   * @throws dev.sluice.linux.SyscallException if the process lacks CAP_NET_RAW
   */
  public static VrrpDriver start(VrrpListener listener) {
    return start(listener, null, VrrpNftablesFirewall.DEFAULT_TABLE);
  }

  /**
   * Starts the VRRP thread without any instances.
   *
   * @param lastAdvertsPath the file that records each master's last advert, so that the next daemon
   *     can resume as MASTER if this one is killed, or null for no file. A clean stop deletes the
   *     file.
   * @param tableName the name of the daemon's nftables table (family inet), which must be unique
   *     among the daemons of the network namespace. It is also the alias of the virtual MAC
   *     devices.
   */
  public static VrrpDriver start(
      VrrpListener listener, @Nullable Path lastAdvertsPath, String tableName) {
    EventLoop loop = EventLoop.open("vrrp");
    LastAdvertFile advertFile = openLastAdvertFile(listener, lastAdvertsPath);
    VrrpEventLoop engine;
    try {
      engine = VrrpEventLoop.open(loop, listener, advertFile, tableName);
    } catch (RuntimeException e) {
      if (advertFile != null) {
        advertFile.close();
      }
      loop.close();
      throw e;
    }
    VrrpDriver driver = new VrrpDriver(loop, engine);
    driver.thread.start(engine::onThreadStart, engine::close);
    return driver;
  }

  private static @Nullable LastAdvertFile openLastAdvertFile(
      VrrpListener listener, @Nullable Path file) {
    try {
      return file == null ? null : LastAdvertFile.open(file);
    } catch (IOException e) {
      listener.on(
          new VrrpEvent.Warning(
              "",
              "after a kill this router will start as BACKUP: "
                  + file
                  + " cannot be written: "
                  + FileError.reason(e)));
      return null;
    }
  }

  /**
   * Sets how the addresses that a killed daemon leaves in the kernel are treated. Must be called
   * before the first {@link #apply}.
   */
  public void setAddressPolicy(LeftoverAddressPolicy policy) {
    loop.execute(() -> engine.ownerCallbacks.policy = policy);
  }

  /**
   * Sets the hook that resets an address's connections before the address is removed. Must be
   * called before {@link #apply}.
   */
  public void setConnectionReset(ConnectionResetter reset) {
    loop.execute(() -> engine.kernelObjects.delayedRemovals().setConnectionReset(reset));
  }

  /**
   * Sets the keys that authenticate advert copies, the adverts that are sent a second time over
   * UDP. The keys are derived on the caller's thread.
   *
   * @param secrets one secret, two during a key rotation, or none if the key file cannot be used
   */
  public void setCopyKeys(List<byte[]> secrets) {
    AdvertCopyCodec codec = secrets.isEmpty() ? null : new AdvertCopyCodec(secrets);
    long sessionId = new SecureRandom().nextLong();
    thread.execute(() -> engine.copyTransport.useKeys(codec, sessionId));
  }

  /** Restores what an earlier daemon got through {@link VrrpListener#onSecondPathProofs}. */
  public void restoreSecondPathProofs(Set<String> proofs) {
    thread.execute(() -> engine.copyTransport.secondPath.proofs.restore(proofs, System.nanoTime()));
  }

  /** Returns a message that explains why the driver cannot run an instance, or empty if it can. */
  public static Optional<String> unsupportedReason(VrrpInstance instance) {
    return UnsupportedOptions.reason(instance);
  }

  /**
   * Applies a complete configuration, at startup or on a reload.
   *
   * <p>An instance keeps its state, even under another name, if it is still the same virtual router
   * on the wire: it has the same interface, virtual router ID, address family, and multicast group
   * or unicast source. An unchanged instance is not touched at all. An unsupported instance stays
   * in FAULT and reports the reason.
   *
   * @return a future that completes when the configuration has been applied, and fails if an
   *     exception has left it applied in part. The driver then repeats it every second, until it
   *     succeeds or another configuration replaces it
   */
  public CompletableFuture<Void> apply(DesiredVrrpConfig desired, HmacKeyStore hmacKeys) {
    return thread.submit(() -> {
      engine.apply(desired, hmacKeys);
      return null;
    });
  }

  /**
   * Reports the result of one run of a tracked script.
   *
   * @param evidence a detail for operators, such as "exit status 1"
   */
  public void onScriptResult(String script, boolean success, String evidence) {
    thread.execute(() -> engine.onScriptResult(script, success, evidence));
  }

  /**
   * Reports the number that a {@code track_file} contains. States of files, processes and BFD
   * sessions that are reported before {@link #apply} apply to the instances from their start.
   */
  public void onFileValue(String name, long value, String evidence) {
    submitReading(Source.FILE, name, new TrackerReading.FileValue(value), evidence);
  }

  /**
   * Reports whether the required number of processes of a {@code vrrp_track_process} is running.
   */
  public void onProcessState(String name, boolean up, int processCount, String evidence) {
    thread.execute(() ->
        engine.onTrackerReading(
            Source.PROCESS, name, TrackerReading.of(up), processCount, evidence));
  }

  /**
   * Reports whether a {@code vrrp_track_program} is up. A program is pending until its first
   * report.
   */
  public void onProgramState(String name, boolean up, String evidence) {
    submitReading(Source.PROGRAM, name, TrackerReading.of(up), evidence);
  }

  /**
   * Reports whether a BFD session is up. A session has no effect until its first report.
   *
   * @param up null if the session cannot run for a reason other than a failed path, in which case
   *     it has no effect
   */
  public void onBfdState(String name, @Nullable Boolean up, String evidence) {
    submitReading(
        Source.BFD,
        name,
        up == null ? new TrackerReading.Unknown() : TrackerReading.of(up),
        evidence);
  }

  /**
   * Sends a burst of gratuitous ARP or neighbor advertisements for a virtual address, as after a
   * takeover, if a local instance has installed the address. This corrects neighbors that have seen
   * another host claim the address.
   */
  public void sendGarp(InetAddress vip) {
    thread.execute(() -> engine.sendGarp(vip));
  }

  /**
   * Sends one gratuitous ARP or neighbor advertisement for each installed address of an instance.
   */
  public void sendGarpOnce(String instance) {
    thread.execute(() -> engine.sendGarpOnce(instance));
  }

  /**
   * Reports that a BFD session that was up has timed out. Do not call it for a session that was
   * shut down deliberately.
   *
   * <p>This affects the backups that are configured to fail over on BFD, either by tracking the
   * session with the option {@code fused} or by {@code fast_failover}. If the neighbor is their
   * master, they take over unless it sends an advert within 10 ms.
   *
   * @param silence the time since the last BFD packet from the neighbor
   * @param atNanos the time at which the session timed out, on the scale of {@link System#nanoTime}
   */
  public void onNeighborLost(String session, InetAddress neighbor, Duration silence, long atNanos) {
    thread.execute(() -> engine.onNeighborLost(session, neighbor, silence.toNanos(), atNanos));
  }

  /**
   * Atomically replaces all holds, the conditions outside VRRP that keep instances from taking
   * over. The holds also apply to the instances of later {@link #apply} calls, from their start.
   */
  public void setHolds(VrrpTakeoverHolds holds) {
    thread.execute(() -> engine.setHolds(holds));
  }

  /**
   * Makes a MASTER that cannot forward step down, together with its sync group. The master resigns
   * as with {@link #enterStandby}, but does not stay in standby afterwards. Does nothing if the
   * instance is not MASTER, is already resigning or does not exist, or if it and all members of its
   * sync group are address owners (priority 255).
   */
  public void stepDown(String instance) {
    thread.execute(() -> engine.stepDown(instance));
  }

  /**
   * Triggers a {@link VrrpListener#onStatusChanged} callback that reflects all earlier calls. The
   * revision is a number that the caller chooses and increases. That status and all later ones
   * carry it, so the caller can recognize that its calls have taken effect.
   */
  public void setRevision(long revision) {
    thread.execute(() -> engine.setRevision(revision));
  }

  private void submitReading(Source source, String name, TrackerReading reading, String evidence) {
    thread.execute(() -> engine.onTrackerReading(source, name, reading, 0, evidence));
  }

  /**
   * Returns the error, keyed by the file's path, that keeps the last adverts from being saved.
   * Without that file, the next daemon cannot resume as MASTER after a kill. The map is empty if
   * there is no error.
   */
  public Map<Path, Diagnosis> lastAdvertFileErrors() {
    LastAdvertFile advertFile = engine.lastAdverts;
    String error = advertFile == null ? null : advertFile.writeError();
    return advertFile == null || error == null
        ? Map.of()
        : Map.of(advertFile.path(), Diagnosis.of(error));
  }

  /**
   * Passes a snapshot of all instances to a consumer on the VRRP thread, in order with the
   * listener's events. After {@link #stop}, the consumer is not called.
   */
  public void requestSnapshot(Consumer<VrrpSnapshot> consumer) {
    thread.execute(() -> consumer.accept(engine.snapshot()));
  }

  /**
   * Returns a snapshot of all instances. Blocks for up to one second. Returns the last known
   * snapshot if the VRRP thread does not respond in that time, or has been stopped.
   */
  public VrrpSnapshot snapshot() {
    return thread.snapshot();
  }

  /**
   * Hands the master role of an instance and its sync group to another router, as for a switchover.
   *
   * <p>The master resigns, but keeps serving its addresses until the successor sends an advert. If
   * no router takes over within a few seconds, the instance stays MASTER. After the handover, the
   * instance is in standby: it does not preempt a live master until {@link #exitStandby} is called
   * or that master fails.
   *
   * @return a future that completes when the other routers have been notified
   */
  public CompletableFuture<Void> enterStandby(String instance) {
    return thread.submit(() -> {
      engine.enterStandby(instance);
      return null;
    });
  }

  /**
   * Ends the standby that {@link #enterStandby} began. The instance becomes MASTER immediately if
   * its priority is higher than the current master's.
   *
   * @return a future that completes when that has been decided
   */
  public CompletableFuture<Void> exitStandby(String instance) {
    return thread.submit(() -> {
      engine.exitStandby(instance);
      return null;
    });
  }

  /**
   * Sets the instances that start in standby if the next {@link #apply} creates them. The map gives
   * the time at which each standby began.
   */
  public void startOnStandby(Map<String, Instant> instances) {
    thread.execute(() -> engine.lifecycle.startOnStandby(instances));
  }

  /**
   * Makes the backups wait for the next daemon, which resumes as MASTER. The caller must then end
   * the process without {@link #stop}.
   *
   * @return a future that completes when the adverts are sent, with whether any instance is MASTER
   */
  public CompletableFuture<Boolean> announceRestart() {
    return thread.submit(engine::announceRestart);
  }

  /**
   * Begins a graceful shutdown, which {@link #stop} completes. Every MASTER resigns with priority
   * 0. With {@code fast_release}, a master keeps serving its addresses until its successor sends an
   * advert, for at most 100 ms.
   *
   * @param successorWait a longer time for which all masters wait for their successors, or zero for
   *     none
   * @return a future that completes when the addresses have been removed
   */
  public CompletableFuture<Void> beginGracefulStop(Duration successorWait) {
    CompletableFuture<Void> addressesRemoved = new CompletableFuture<>();
    if (thread.isStopping()) {
      addressesRemoved.complete(null);
    } else {
      loop.execute(() ->
          engine.beginGracefulStop(successorWait.toNanos(), () -> addressesRemoved.complete(null)));
    }
    return addressesRemoved;
  }

  /**
   * Stops VRRP. Every MASTER sends priority 0 and removes its addresses, and then the thread exits.
   *
   * @return a future that completes when the thread has finished
   */
  public CompletableFuture<Void> stop() {
    return thread.stop(() -> {
      engine.stopAll();
      thread.keepSnapshot();
      loop.stop();
    });
  }

  /** Calls {@link #stop}, and waits for the thread to finish. */
  @Override
  public void close() {
    var _ = stop();
    thread.awaitEnd();
  }
}
