package dev.sluice.bench.packet;

import dev.sluice.bench.rig.BenchRun;
import dev.sluice.linux.bpf.BpfProgram;
import dev.sluice.linux.process.ThreadScheduling;
import dev.sluice.plane.xdp.DetachedPlane;
import dev.sluice.plane.xdp.PacketSender;
import dev.sluice.plane.xdp.PacketSender.Hook;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * A thread that is pinned to one processor, and feeds packets to a data plane through the kernel's
 * {@code BPF_PROG_TEST_RUN}. {@link CoresBench} starts several at once from its own thread, to
 * measure how forwarding scales.
 */
final class SenderCore implements AutoCloseable {
  /**
   * The packets of one test run. This is more than a core can send during a measurement, and the
   * run is stopped early.
   */
  private static final int RUN = 4_000_000;

  private static final Duration WARM_UP = Duration.ofMillis(20);
  private static final Duration BLOCK = Duration.ofMillis(20);
  private static final int ATTEMPTS = 10;

  final DetachedPlane plane;
  final PacketSender sender;
  private final ExecutorService thread = Executors.newSingleThreadExecutor();
  private long sentBefore;

  SenderCore(int processor, DetachedPlane plane) {
    this.plane = plane;
    sender = PacketSender.open(plane.plane(), Hook.XDP, 1, 1);
    CompletableFuture.runAsync(() -> ThreadScheduling.affinity(List.of(processor)), thread).join();
  }

  /**
   * Returns the nanoseconds per packet on one core while all these cores send, without the sender's
   * overhead. Test runs at XDP begin and end one after the other, so the packets are counted during
   * a period in the middle.
   */
  static double together(List<SenderCore> cores) {
    for (int i = 0; i < ATTEMPTS; i++) {
      List<VerdictCheck> verdicts =
          cores.stream().map(core -> new VerdictCheck(core.plane)).toList();
      long before = sent(cores);
      List<CompletableFuture<?>> runs = new ArrayList<>();
      cores.forEach(core -> runs.add(core.start(core.plane.xdp())));
      BenchRun.sleep(WARM_UP);
      double all = nanosPerPacket(cores, BLOCK);
      long packets = sent(cores) - before;
      cores.forEach(core -> core.sender.switchTo(core.sender.referenceProgram("r0_nothing")));
      double overhead = nanosPerPacket(cores, BLOCK.dividedBy(4));
      boolean allBusy = cores.stream().allMatch(SenderCore::isSending);
      cores.forEach(core -> core.sender.setStopped(true));
      runs.forEach(CompletableFuture::join);
      verdicts.forEach(v -> v.requireForwarded("on " + cores.size() + " cores", packets));
      if (allBusy) {
        return all - overhead;
      }
    }
    throw new IllegalStateException("the cores never sent at the same time: is the machine busy?");
  }

  private static double nanosPerPacket(List<SenderCore> cores, Duration time) {
    long before = sent(cores);
    long begin = System.nanoTime();
    BenchRun.sleep(time);
    return (double) (System.nanoTime() - begin) * cores.size() / (sent(cores) - before);
  }

  private static long sent(List<SenderCore> cores) {
    return cores.stream().mapToLong(core -> core.sender.sentPackets()).sum();
  }

  /** Returns when the first packet has been sent. */
  private CompletableFuture<?> start(BpfProgram program) {
    sentBefore = sender.sentPackets();
    sender.setStopped(false);
    CompletableFuture<?> run =
        CompletableFuture.supplyAsync(() -> sender.send(program, RUN), thread);
    while (sender.sentPackets() == sentBefore && !run.isDone()) {
      BenchRun.sleep(Duration.ofMillis(1));
    }
    return run;
  }

  private boolean isSending() {
    return sender.sentPackets() - sentBefore < RUN;
  }

  @Override
  public void close() {
    thread.close();
    sender.close();
  }
}
