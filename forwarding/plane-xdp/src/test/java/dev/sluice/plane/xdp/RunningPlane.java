package dev.sluice.plane.xdp;

import dev.sluice.lab.LabHost;
import dev.sluice.linux.NetworkNamespace;
import dev.sluice.plane.xdp.options.IpvsCompatibility;
import dev.sluice.plane.xdp.options.XdpMode;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * A pinned plane on a host's devices, with a thread there that ticks. A test that kills its daemon
 * takes a {@link PlaneDaemon}, which has to load its programs.
 */
final class RunningPlane implements AutoCloseable {
  private final PlaneLender lender = new PlaneLender();
  private final List<Future<?>> routines = new ArrayList<>();
  private final ScheduledExecutorService thread;
  final XdpPlane plane;

  RunningPlane(LabHost host, XdpMode mode) {
    thread =
        Executors.newSingleThreadScheduledExecutor(task ->
            Thread.ofPlatform()
                .name("plane")
                .daemon()
                .unstarted(() -> {
                  NetworkNamespace.enter(host.namespaceFile());
                  task.run();
                }));
    plane = in(() -> lender.open(Rig.options(mode).withCompatibility(IpvsCompatibility.SLUICE)));
    every(1000, plane::tick);
  }

  /** Serves what {@link PlaneDaemon#table} describes, and follows the network's changes. */
  static RunningPlane serve(
      LabHost host, XdpMode mode, String vip, String scheduler, String... reals) {
    var running = new RunningPlane(host, mode);
    var _ = running.in(() -> running.plane.apply(PlaneDaemon.table(vip, scheduler, reals)));
    running.every(20, running.plane::onNetworkChange);
    return running;
  }

  private void every(int millis, Runnable routine) {
    routines.add(thread.scheduleWithFixedDelay(routine, millis, millis, TimeUnit.MILLISECONDS));
  }

  /** Runs something on the plane's thread. */
  <T> T in(Supplier<T> task) {
    return CompletableFuture.supplyAsync(task, thread).join();
  }

  @Override
  public void close() {
    routines.forEach(routine -> routine.cancel(false));
    CompletableFuture.runAsync(plane::remove, thread).join();
    thread.shutdown();
    lender.close();
    for (Future<?> routine : routines) {
      if (routine.state() == Future.State.FAILED) {
        throw new AssertionError("the plane's thread failed", routine.exceptionNow());
      }
    }
  }
}
