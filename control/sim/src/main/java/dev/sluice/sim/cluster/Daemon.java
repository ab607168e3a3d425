package dev.sluice.sim.cluster;

import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Input;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** One life of a daemon: its threads, and the order in which they start and stop. */
final class Daemon {
  /** The most that a stop waits until the peers have the connections that were withheld. */
  private static final long WITHHELD_NANOS = 3 * Scheduler.SECOND;

  final Machine machine;
  final DirectorThread director;
  final VrrpThread vrrp;
  final BfdThread bfd;
  final CheckThread checks;
  final SyncThread sync;
  private final List<SimulatedThread> threads;

  /** What the announcer renews; null: nothing. */
  private Effect.@Nullable AnnounceRoutes routes;

  private boolean frozen;
  private boolean stopping;
  private boolean signalled;

  Daemon(Machine machine) {
    this.machine = machine;
    this.director = new DirectorThread(this, machine);
    this.vrrp = new VrrpThread(this, machine);
    this.bfd = new BfdThread(this, machine);
    this.checks = new CheckThread(this, machine);
    this.sync = new SyncThread(this, machine);
    this.threads = List.of(director.thread, vrrp.thread, bfd.thread, checks.thread, sync.thread);
  }

  void start() {
    Input.Restored restored = machine.restartDrain().restore(machine.files.restore());
    vrrp.standingBack(restored.switchovers());
    director.send(restored);
    director.send(new Input.ChangesRestored(machine.files.restoreOverrides()));
    machine.text().restore(director);
    director.configure(machine.setup());
  }

  void announce(Effect.AnnounceRoutes next) {
    if (!stopping) {
      routes = next;
      machine.kernel.announce(next.settings() == null ? Map.of() : next.classes());
    }
  }

  /** Addresses go first, so that another director takes over at once; the services go last. */
  void stop() {
    if (signalled) {
      return;
    }
    signalled = true;
    director.thread.post(() -> {
      boolean mayHandOver = sync.listens() && machine.mayHandOver;
      if (director.view().floating().isEmpty() && !mayHandOver) {
        beginToStop();
      } else {
        director.give(new Input.StopRequested(mayHandOver));
        director.settle();
        awaitOthers();
      }
    });
  }

  private void awaitOthers() {
    if (director.view().mayStop()) {
      beginToStop();
    } else {
      machine.cluster.scheduler.after(
          50 * Scheduler.MILLI, () -> director.thread.run(this::awaitOthers));
    }
  }

  private void beginToStop() {
    if (!stopping) {
      stopping = true;
      director.give(new Input.Stopping());
      vrrp.stop(
          director.view().successorWait().toNanos(), () -> director.thread.post(this::withdraw));
    }
  }

  private void withdraw() {
    routes = null;
    machine.kernel.announce(Map.of());
    bfd.stop();
    director.give(new Input.AddressesReleased());
    sync.scanSoon();
    awaitWithheld(machine.cluster.now() + WITHHELD_NANOS);
  }

  private void awaitWithheld(long deadline) {
    if (director.view().hasSharedAll() || machine.cluster.now() > deadline) {
      sync.close();
      director.thread.post(this::finish);
    } else {
      machine.cluster.scheduler.after(
          10 * Scheduler.MILLI, () -> director.thread.run(() -> awaitWithheld(deadline)));
    }
  }

  private void finish() {
    director.give(new Input.Stopped());
    director.settle();
    machine.kernel.removePlane();
    machine.stopped();
  }

  /** Whether it will stop, also if its thread has not come to that yet. */
  boolean isSignalled() {
    return signalled;
  }

  boolean isStopping() {
    return stopping;
  }

  boolean isFrozen() {
    return frozen;
  }

  void freeze() {
    if (!frozen) {
      frozen = true;
      threads.forEach(SimulatedThread::freeze);
      letLeasesRunOut();
    }
  }

  void thaw() {
    if (frozen) {
      frozen = false;
      threads.forEach(SimulatedThread::thaw);
      vrrp.repair();
      if (routes != null) {
        announce(routes);
      }
    }
  }

  void end() {
    letLeasesRunOut();
    sync.close();
    threads.forEach(SimulatedThread::end);
  }

  /** The announcer renews a lease when a fifth of it is gone, at its turn of that second. */
  private void letLeasesRunOut() {
    vrrp.letLeasesRunOut();
    if (routes != null && routes.settings() != null) {
      long lease = routes.settings().vipLeaseSeconds() * Scheduler.SECOND;
      long used = machine.random.nextLong(lease / 5 + Scheduler.SECOND);
      machine.kernel.expireAnnounced(machine.cluster.now() + lease - used);
    }
  }
}
