package dev.sluice.vrrp.driver;

import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.FileError;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.thread.Supervisor;
import dev.sluice.vrrp.ConnectionReset;
import dev.sluice.vrrp.VrrpDesired;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpHolds;
import dev.sluice.vrrp.VrrpListener;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.copy.CopyCodec;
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
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs VRRP: one thread with one event loop, in the network namespace of the thread that calls
 * {@link #start}. Every method may be called from any thread.
 */
public final class VrrpDriver implements AutoCloseable {
  /** keepalived's stop takes about a second; ours must not take longer. */
  private static final long STOP_SECONDS = 5;

  /**
   * With a thousand instances the adverts of a second arrive within a tenth of it; a millisecond is
   * nothing to a timer of theirs, and a pair of few instances never turns as often.
   */
  private static final long TURN_NANOS = 1_000_000;

  /** So many turns need no rest: more than a takeover takes. */
  private static final int TURNS_WITHOUT_REST = 32;

  private final EventLoop loop;
  private final VrrpEngine engine;
  private final AtomicBoolean stopping = new AtomicBoolean();
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private volatile VrrpSnapshot last = VrrpSnapshot.empty();

  private VrrpDriver(EventLoop loop, VrrpEngine engine) {
    this.loop = loop;
    this.engine = engine;
  }

  /**
   * Starts the thread, with nothing to do yet.
   *
   * @param listener hears everything, on the VRRP thread
   * @throws dev.sluice.linux.SyscallException no CAP_NET_RAW or CAP_NET_ADMIN
   */
  public static VrrpDriver start(VrrpListener listener) {
    return start(listener, null, Firewall.TABLE);
  }

  /**
   * Starts the thread, with nothing to do yet.
   *
   * @param lastAdverts the file by which the next daemon sees when this one spoke last, should it
   *     be killed; an orderly end removes it; null: none
   * @param table of nftables, family inet: its name, which no other daemon of the network namespace
   *     may have; also the alias of devices with a virtual MAC
   */
  public static VrrpDriver start(VrrpListener listener, @Nullable Path lastAdverts, String table) {
    EventLoop loop = EventLoop.open("vrrp");
    loop.pace(TURNS_WITHOUT_REST, TURN_NANOS);
    LastAdverts memory = memory(listener, lastAdverts);
    VrrpEngine engine;
    try {
      engine = VrrpEngine.open(loop, listener, memory, table);
    } catch (RuntimeException e) {
      if (memory != null) {
        memory.close();
      }
      loop.close();
      throw e;
    }
    VrrpDriver driver = new VrrpDriver(loop, engine);
    Thread thread = new Thread(driver::run, "vrrp");
    // The daemon's main thread waits for stop(); a forgotten driver must not hold up an exit.
    thread.setDaemon(true);
    thread.start();
    return driver;
  }

  private static @Nullable LastAdverts memory(VrrpListener listener, @Nullable Path file) {
    try {
      return file == null ? null : LastAdverts.open(file);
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

  private void run() {
    try {
      Supervisor.vital(() -> {
        engine.enterThread();
        loop.run();
      });
    } finally {
      try {
        engine.close();
        loop.close();
      } finally {
        ended.complete(null);
      }
    }
  }

  /** To be called before the first {@link #apply}. */
  public void addressPolicy(AddressPolicy policy) {
    loop.execute(() -> engine.owners.policy = policy);
  }

  /** Has addresses wait for this before they are removed. To be called before {@link #apply}. */
  public void connectionReset(ConnectionReset reset) {
    loop.execute(() -> engine.keeper.delayed().resetWith(reset));
  }

  /**
   * Sets the keys of the copies of adverts. Prepares them on the caller's thread.
   *
   * @param secrets one or two; empty: the key file cannot be used
   */
  public void copyKeys(List<byte[]> secrets) {
    CopyCodec codec = secrets.isEmpty() ? null : new CopyCodec(secrets);
    long random = new SecureRandom().nextLong();
    if (!stopping.get()) {
      loop.execute(() -> engine.copies.useKeys(codec, random));
    }
  }

  /** Why an instance cannot be served, in a sentence; empty: it can. */
  public static Optional<String> unsupported(VrrpInstance instance) {
    return UnsupportedOptions.reason(instance);
  }

  /**
   * Makes these the running instances. An instance goes on where it was when others see the same
   * virtual router (interface, id, family, group or unicast source), even under another name; an
   * unchanged one is not touched at all. One that is not supported stands in FAULT and says why.
   *
   * @return completes when done
   */
  public CompletableFuture<Void> apply(VrrpDesired desired) {
    HmacKeyFiles secrets = HmacKeyFiles.read(desired);
    return inLoop(() -> {
      engine.apply(desired, secrets);
      return null;
    });
  }

  /** Passes on the result of one run of a script; {@code evidence}: "exit status 1". */
  public void scriptResult(String script, boolean success, String evidence) {
    if (!stopping.get()) {
      loop.execute(() -> engine.scriptResult(script, success, evidence));
    }
  }

  /**
   * Passes on the number that a {@code track_file} holds. States of files, processes and BFD
   * sessions that come before {@link #apply} count from the instances' first moment.
   */
  public void fileValue(String name, long value, String evidence) {
    reading(Source.FILE, name, new TrackerReading.Amount(value), evidence);
  }

  /** Passes on whether the wanted number of a {@code vrrp_track_process}'s processes runs. */
  public void processes(String name, boolean up, int running, String evidence) {
    if (!stopping.get()) {
      loop.execute(
          () -> engine.reading(Source.PROCESS, name, TrackerReading.of(up), running, evidence));
    }
  }

  /** Passes on whether a {@code vrrp_track_program} is up. It is pending until the first call. */
  public void program(String name, boolean up, String evidence) {
    reading(Source.PROGRAM, name, TrackerReading.of(up), evidence);
  }

  /**
   * Passes on whether a BFD session is up. Until the first call for it, a session changes nothing.
   *
   * @param up null: it cannot run, for no fault of the path, and changes nothing
   */
  public void bfd(String name, @Nullable Boolean up, String evidence) {
    reading(
        Source.BFD,
        name,
        up == null ? new TrackerReading.Unknown() : TrackerReading.of(up),
        evidence);
  }

  /**
   * Announces a virtual address again, as after a takeover, if an instance here has it in place:
   * for those who heard another machine claim it.
   */
  public void announce(InetAddress vip) {
    if (!stopping.get()) {
      loop.execute(() -> engine.announce(vip));
    }
  }

  /** Announces all addresses that an instance has in place, once. */
  public void announceOnce(String instance) {
    if (!stopping.get()) {
      loop.execute(() -> engine.announceOnce(instance));
    }
  }

  /**
   * Passes on that a BFD session was up and has timed out: instances that track it {@code fused},
   * and those with {@code fast_failover}, take over from a master with this address unless it
   * speaks within 10 ms. Not for a session that was ended in order.
   *
   * @param silence since the neighbour was heard last
   * @param atNanos when the session timed out, on the scale of {@link System#nanoTime}
   */
  public void neighbourLost(String session, InetAddress neighbour, Duration silence, long atNanos) {
    if (!stopping.get()) {
      loop.execute(() -> engine.neighbourLost(session, neighbour, silence.toNanos(), atNanos));
    }
  }

  /**
   * Replaces all holds in one step. They also count for the instances of later {@link #apply}
   * calls, from their first moment.
   */
  public void holds(VrrpHolds holds) {
    if (!stopping.get()) {
      loop.execute(() -> engine.holds(holds));
    }
  }

  /**
   * Has a MASTER that cannot forward, and its sync group, offer the addresses as {@link #leave}
   * does, but leaves no order behind. Does nothing to an instance that is not MASTER, is offering
   * already, is the address owner, or does not exist.
   */
  public void giveWay(String instance) {
    if (!stopping.get()) {
      loop.execute(() -> engine.giveWay(instance));
    }
  }

  /**
   * Causes a {@link VrrpListener#changed} that reflects all earlier calls. It carries this
   * revision, as do all later ones.
   */
  public void revision(long revision) {
    if (!stopping.get()) {
      loop.execute(() -> engine.revision(revision));
    }
  }

  private void reading(Source source, String name, TrackerReading reading, String evidence) {
    if (!stopping.get()) {
      loop.execute(() -> engine.reading(source, name, reading, 0, evidence));
    }
  }

  /** Why the next daemon could not go on where this one is killed; empty: it could. */
  public Map<Path, Diagnosis> memoryFault() {
    LastAdverts memory = engine.lastAdverts;
    String fault = memory == null ? null : memory.fault();
    return memory == null || fault == null ? Map.of() : Map.of(memory.path(), Diagnosis.of(fault));
  }

  /**
   * Gives the state of all instances to {@code to}, on the VRRP thread: between the events that
   * came before and those that come after. Nothing after the stop.
   */
  public void states(Consumer<VrrpSnapshot> to) {
    if (!stopping.get()) {
      loop.execute(() -> to.accept(engine.snapshot()));
    }
  }

  /**
   * The state of all instances; after the stop, or when the thread is held up, the last known one.
   */
  public VrrpSnapshot snapshot() {
    if (loop.inLoop()) {
      return engine.snapshot();
    }
    if (stopping.get()) {
      return last;
    }
    try {
      VrrpSnapshot now = inLoop(engine::snapshot).get(1, TimeUnit.SECONDS);
      last = now;
      return now;
    } catch (TimeoutException | ExecutionException e) {
      return last;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return last;
    }
  }

  private <T extends @Nullable Object> CompletableFuture<T> inLoop(Supplier<T> task) {
    CompletableFuture<T> result = new CompletableFuture<>();
    if (stopping.get()) {
      result.completeExceptionally(new IllegalStateException("VRRP is stopping"));
      return result;
    }
    loop.execute(() -> {
      try {
        result.complete(task.get());
      } catch (RuntimeException e) {
        result.completeExceptionally(e);
        throw e;
      }
    });
    return result;
  }

  /**
   * Has an instance, and its sync group, leave the mastership to another router. It serves its
   * addresses until that one speaks; where nobody does within a few seconds, it stays MASTER. Then
   * it leaves a living master in place, until {@link #comeBack} or the master's end.
   *
   * @return completes when the others have been told
   */
  public CompletableFuture<Void> leave(String instance) {
    return inLoop(() -> {
      engine.leave(instance);
      return null;
    });
  }

  /**
   * Ends that. The instance is MASTER at once if its priority is the higher one.
   *
   * @return completes when that is decided
   */
  public CompletableFuture<Void> comeBack(String instance) {
    return inLoop(() -> {
      engine.comeBack(instance);
      return null;
    });
  }

  /** Instances that are to stand back from their start on, as under a predecessor; since when. */
  public void standingBack(Map<String, Instant> instances) {
    if (!stopping.get()) {
      loop.execute(() -> engine.lifecycle.standingBack(instances));
    }
  }

  /**
   * The way to leave in order: every MASTER says so, and with {@code fast_release} goes on
   * answering for its addresses until its successor speaks, for a tenth of a second at most. Then
   * {@link #stop} ends it.
   *
   * @param successorWait a longer wait, for all masters; zero: none
   * @return completes when the addresses have gone
   */
  public CompletableFuture<Void> handOver(Duration successorWait) {
    CompletableFuture<Void> gone = new CompletableFuture<>();
    if (stopping.get()) {
      gone.complete(null);
    } else {
      loop.execute(() -> engine.handOver(successorWait.toNanos(), () -> gone.complete(null)));
    }
    return gone;
  }

  /**
   * Ends VRRP: priority 0 from every MASTER, then its addresses removed, then the thread ends.
   *
   * @return completes when all that is done
   */
  public CompletableFuture<Void> stop() {
    if (stopping.compareAndSet(false, true)) {
      loop.execute(() -> {
        try {
          engine.stopAll();
          last = engine.snapshot();
        } finally {
          loop.stop();
        }
      });
    }
    return ended.copy();
  }

  /** Stops and waits. */
  @Override
  public void close() {
    try {
      Objects.requireNonNull(stop()).get(STOP_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException e) {
      throw new IllegalStateException("the VRRP thread did not end", e);
    }
  }
}
