package dev.sluice.bench.packet;

import dev.sluice.bench.rig.Run;
import dev.sluice.linux.bpf.BpfProgram;
import dev.sluice.linux.process.RealTime;
import dev.sluice.plane.xdp.DetachedPlane;
import dev.sluice.plane.xdp.PacketSender;
import dev.sluice.plane.xdp.PacketSender.Hook;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** A thread on one processor that sends packets through a plane by test-run. */
final class Core implements AutoCloseable {
  /** More than a core sends in a block; the rest of the run is stopped. */
  private static final int RUN = 4_000_000;

  private static final Duration WARM_UP = Duration.ofMillis(20);
  private static final Duration BLOCK = Duration.ofMillis(20);
  private static final int ATTEMPTS = 10;

  final DetachedPlane plane;
  final PacketSender sender;
  private final ExecutorService thread = Executors.newSingleThreadExecutor();
  private long sentBefore;

  Core(int processor, DetachedPlane plane) {
    this.plane = plane;
    sender = PacketSender.open(plane.plane(), Hook.XDP, 1, 1);
    CompletableFuture.runAsync(() -> RealTime.affinity(List.of(processor)), thread).join();
  }

  /**
   * Nanoseconds that a packet takes on one of these cores while all of them send, without the
   * sender's own. Runs at XDP begin and end one after the other, so the packets are counted for a
   * time in the middle.
   */
  static double together(List<Core> cores) {
    for (int i = 0; i < ATTEMPTS; i++) {
      List<Verdicts> verdicts = cores.stream().map(core -> new Verdicts(core.plane)).toList();
      long before = sent(cores);
      List<CompletableFuture<?>> runs = new ArrayList<>();
      cores.forEach(core -> runs.add(core.start(core.plane.xdp())));
      Run.pass(WARM_UP);
      double all = nanosPerPacket(cores, BLOCK);
      long packets = sent(cores) - before;
      cores.forEach(core -> core.sender.switchTo(core.sender.reference("r0_nothing")));
      double own = nanosPerPacket(cores, BLOCK.dividedBy(4));
      boolean allBusy = cores.stream().allMatch(Core::isSending);
      cores.forEach(core -> core.sender.stopped(true));
      runs.forEach(CompletableFuture::join);
      verdicts.forEach(v -> v.requireForwarded("on " + cores.size() + " cores", packets));
      if (allBusy) {
        return all - own;
      }
    }
    throw new IllegalStateException("the cores never sent at the same time: is the machine busy?");
  }

  private static double nanosPerPacket(List<Core> cores, Duration time) {
    long before = sent(cores);
    long begin = System.nanoTime();
    Run.pass(time);
    return (double) (System.nanoTime() - begin) * cores.size() / (sent(cores) - before);
  }

  private static long sent(List<Core> cores) {
    return cores.stream().mapToLong(core -> core.sender.sent()).sum();
  }

  /** Returns when the first packet has been sent. */
  private CompletableFuture<?> start(BpfProgram program) {
    sentBefore = sender.sent();
    sender.stopped(false);
    CompletableFuture<?> run =
        CompletableFuture.supplyAsync(() -> sender.send(program, RUN), thread);
    while (sender.sent() == sentBefore && !run.isDone()) {
      Run.pass(Duration.ofMillis(1));
    }
    return run;
  }

  private boolean isSending() {
    return sender.sent() - sentBefore < RUN;
  }

  @Override
  public void close() {
    thread.close();
    sender.close();
  }
}
