package dev.sluice.bench.packet;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.bench.rig.Figures;
import dev.sluice.bench.rig.Run;
import dev.sluice.bench.rig.Spread;
import dev.sluice.bench.rig.Table;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.linux.bpf.BpfProgram;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.plane.xdp.DetachedPlane;
import dev.sluice.plane.xdp.PacketSender;
import dev.sluice.plane.xdp.PacketSender.Hook;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.List;

/**
 * A minute of a million spoofed SYNs per second of connection time, by the kernel's test-run: the
 * clock advances with the packets, so it takes as long as the packets do. Says how many of 10,000
 * established connections were lost, how many clients of 1,000 per second got through meanwhile
 * whose ACK came 100 ms after their SYN, and what a packet cost, compared with a director with the
 * kernel's LRU hash (R2) under the same flood. Root.
 */
public final class FloodBench {
  private static final int STEPS = 10;
  private static final int SYNS_PER_STEP = 100_000;
  private static final int ESTABLISHED = 10_000;
  private static final int HONEST_PER_STEP = 100;

  /** Blocks of the references, which only serve to compare. */
  private static final int BLOCK = 20_000;

  private static final double GOAL = 0.35;

  /**
   * A scheduler for which every SYN is remembered, and one that names the same server each time.
   */
  private static final List<String> SCHEDULERS = List.of("wrr", "mh");

  private final DetachedPlane plane;
  private final PacketSender sender;
  private final boolean ipv6;
  private final MemorySegment frame;
  private final MemorySegment sent;

  private FloodBench(DetachedPlane plane, PacketSender sender, boolean ipv6, Arena arena) {
    this.plane = plane;
    this.sender = sender;
    this.ipv6 = ipv6;
    byte[] request = Frames.request(ForwardingMethod.DR, ipv6);
    frame = arena.allocateFrom(JAVA_BYTE, request);
    sent = arena.allocate(512);
    sender.requests(Frames.syn(request));
    sender.clients(1 << 31, false);
  }

  /** Prints the figures. */
  public static void run(Run run) {
    try (Table table =
        run.table(
            "family",
            "scheduler",
            "SYNs",
            "established connections lost",
            "honest clients that got through",
            "R2, ns a SYN",
            "sluice, ns a SYN",
            "/ R2",
            "goal")) {
      for (boolean ipv6 : new boolean[] {false, true}) {
        for (String scheduler : SCHEDULERS) {
          TestRunNetwork.around(() -> run(table, ipv6, scheduler, run.number(60, 5)));
        }
      }
    }
  }

  private static void run(Table table, boolean ipv6, String scheduler, int seconds) {
    int room = Frames.PLANE.connections();
    try (DetachedPlane plane = DetachedPlane.withClock(Frames.PLANE);
        PacketSender sender =
            PacketSender.open(plane.plane(), Hook.XDP, ipv6 ? 64 : room, ipv6 ? room : 64);
        Arena arena = Arena.ofConfined()) {
      ServiceTable.Service like = Frames.service(ForwardingMethod.DR, ipv6);
      plane.apply(
          new ServiceTable(List.of(new ServiceTable.Service(like.key(), scheduler, like.reals()))));
      new FloodBench(plane, sender, ipv6, arena).flood(table, scheduler, seconds);
    }
  }

  private void flood(Table table, String scheduler, int seconds) {
    plane.setClock(1000);
    int[] server = new int[ESTABLISHED];
    for (int i = 0; i < ESTABLISHED; i++) {
      server[i] = send(0xac100000 + i, Frames.SYN);
      int _ = send(0xac100000 + i, Frames.ACK);
    }
    int[] honest = new int[HONEST_PER_STEP];
    int through = 0;
    int steps = seconds * STEPS;
    Figures costs = new Figures();
    for (int step = 0; step < steps; step++) {
      plane.setClock(1000 + (step + 1.0) / STEPS);
      for (int i = 0; i < HONEST_PER_STEP; i++) {
        int client = 0xac200000 + step * HONEST_PER_STEP + i;
        if (step > 0) {
          int found = send(client - HONEST_PER_STEP, Frames.ACK);
          through += found >= 0 && found == honest[i] ? 1 : 0;
        }
        honest[i] = send(client, Frames.SYN);
      }
      double own = sender.send(sender.reference("r0_nothing"), BLOCK);
      costs.add("R2", sender.send(sender.reference("r2_lru"), BLOCK) - own);
      own = sender.send(sender.reference("r0_nothing"), SYNS_PER_STEP);
      Verdicts verdicts = new Verdicts(plane);
      costs.add("sluice", sender.send(plane.xdp(), SYNS_PER_STEP) - own);
      verdicts.requireForwarded(scheduler, SYNS_PER_STEP);
      if (step % STEPS == STEPS - 1) {
        plane.plane().tick();
      }
    }
    int lost = 0;
    for (int i = 0; i < ESTABLISHED; i++) {
      lost += send(0xac100000 + i, Frames.ACK) == server[i] ? 0 : 1;
    }
    Spread theirs = costs.inner("R2");
    Spread ours = costs.inner("sluice");
    table.row(
        ipv6 ? "IPv6" : "IPv4",
        scheduler,
        steps * SYNS_PER_STEP,
        "%,d of %,d".formatted(lost, ESTABLISHED),
        "%,d of %,d".formatted(through, (steps - 1) * HONEST_PER_STEP),
        theirs,
        ours,
        ours.median() / theirs.median(),
        GOAL);
  }

  /** The server that a segment of this client goes to; -1: none. */
  private int send(int client, int flags) {
    MemorySegment copy = sent.asSlice(256, frame.byteSize()).copyFrom(frame);
    for (int i = 0; i < 4; i++) {
      copy.set(JAVA_BYTE, (ipv6 ? 34 : 26) + i, (byte) (client >> (24 - 8 * i)));
    }
    copy.set(JAVA_BYTE, ipv6 ? 67 : 47, (byte) flags);
    MemorySegment out = sent.asSlice(0, 256);
    BpfProgram.TestRun run = plane.xdp().testRun(copy, out, MemorySegment.NULL, 1);
    return run.returned() == 4 ? out.get(JAVA_BYTE, 5) & 0xff : -1;
  }
}
