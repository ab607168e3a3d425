package dev.sluice.plane.xdp;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.CFunction;
import dev.sluice.linux.Sys;
import dev.sluice.linux.bpf.BpfProgram;
import dev.sluice.lvs.DataPlane.RealCounters;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.plane.xdp.layout.Event;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.Verdict;
import dev.sluice.plane.xdp.maps.CpuArchitecture;
import dev.sluice.plane.xdp.options.PlaneOptions;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Two processors open the same connections in the same moment, while user space sweeps. */
@Tag("xdp")
@Isolated("needs both processors at the same time")
class RaceTest {
  /** Flows of TCP and as many of UDP: enough for the table to grow meanwhile. */
  private static final int FLOWS = 6000;

  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final int XDP_DROP = 1;
  private static final CFunction SET_AFFINITY = Sys.bind("sched_setaffinity");

  /** Whose programs run. */
  CpuArchitecture machine() {
    return CpuArchitecture.current();
  }

  @Test
  void aConnectionIsOpenedOnceAndCountedOnce() {
    Assumptions.assumeTrue(Runtime.getRuntime().availableProcessors() >= 2, "needs two processors");
    // Large tables: an evicted entry would look like a lost one.
    try (Rig rig = Rig.open(Rig.options().withTables(1 << 17, 1 << 16), true, machine())) {
      ServiceTable.Service dns = Rig.table(Rig.DNS, "rr", Rig.reals(1, 1, 1)).services().getFirst();
      ServiceTable.Service web = Rig.table(Rig.WEB, "rr", Rig.reals(1, 1, 1)).services().getFirst();
      rig.apply(new ServiceTable(List.of(web, dns)));
      AtomicInteger turn = new AtomicInteger();
      List<CompletableFuture<Void>> both = new ArrayList<>();
      for (int cpu = 0; cpu < 2; cpu++) {
        int mine = cpu;
        CompletableFuture<Void> done = new CompletableFuture<>();
        Thread.ofPlatform()
            .start(() -> {
              try {
                pin(mine);
                run(rig, turn);
                done.complete(null);
              } catch (Throwable t) {
                done.completeExceptionally(t);
              }
            });
        both.add(done);
      }
      while (!both.stream().allMatch(CompletableFuture::isDone)) {
        rig.plane.tick();
        rig.resolve();
      }
      both.forEach(CompletableFuture::join);

      assertThat(rig.verdict(Verdict.FORWARDED)).isEqualTo(FLOWS * 2L * 3);
      assertThat(rig.plane.connections(Integer.MAX_VALUE)).hasSize(2 * FLOWS);
      assertThat(rig.plane.connections(Integer.MAX_VALUE)).doesNotHaveDuplicates();
      long distinct =
          rig.plane.connections(Integer.MAX_VALUE).stream()
              .map(c -> c.service() + " " + c.client() + " " + c.clientPort())
              .distinct()
              .count();
      assertThat(distinct).isEqualTo(2L * FLOWS);
      assertThat(rig.plane.events().get(Event.PROMOTED)).isEqualTo(FLOWS);
      for (var service : rig.plane.counters()) {
        assertThat(service.counters().connections()).isEqualTo(FLOWS);
        int entries = 0;
        for (RealCounters r : service.reals()) {
          entries += r.active() + r.inactive();
          assertThat(r.counters().connections()).isEqualTo(r.active() + r.inactive());
        }
        assertThat(entries).isEqualTo(FLOWS);
      }
    }
  }

  /** Each processor opens connections of its own; hardly more ports are there than they need. */
  @Test
  void noLocalPortIsGivenTwice() throws Exception {
    Assumptions.assumeTrue(Runtime.getRuntime().availableProcessors() >= 2, "needs two processors");
    PlaneOptions options = Rig.options().withTables(1 << 17, 1 << 16).withFullNat(true);
    try (Rig rig = Rig.open(options, true, machine())) {
      rig.apply(Rig.table(Rig.WEB, "rr", List.of(FullNatTest.real(11, "10.2.0.254"))));
      rig.plane.maps().config.set(JAVA_INT, Layout.Config.LPORT_COUNT, 2 * FLOWS + FLOWS / 10);
      List<CompletableFuture<List<Integer>>> both = new ArrayList<>();
      for (int cpu = 0; cpu < 2; cpu++) {
        int mine = cpu;
        both.add(
            CompletableFuture.supplyAsync(
                () -> {
                  pin(mine);
                  return ports(rig, 0x0a000000 + mine * 0x10000);
                },
                task -> Thread.ofPlatform().start(task)));
      }
      List<Integer> all = new ArrayList<>(both.getFirst().get());
      all.addAll(both.getLast().get());
      assertThat(all).hasSize(2 * FLOWS).doesNotHaveDuplicates();
      List<Integer> later = new ArrayList<>();
      for (int flow = 0; flow < 2 * FLOWS; flow++) {
        int client = 0x0a000000 + flow / FLOWS * 0x10000 + flow % FLOWS;
        later.add(port(rig, Frame.tcp().from(client, 1024).flags(Frame.ACK)));
      }
      assertThat(later).isEqualTo(all);
    }
  }

  /** One processor completes handshakes while the other one's SYNs take the ports of such. */
  @Test
  void aPortIsNotTakenWhileItsHandshakeCompletes() {
    Assumptions.assumeTrue(Runtime.getRuntime().availableProcessors() >= 2, "needs two processors");
    int ports = 64;
    PlaneOptions options = Rig.options().withTables(1 << 17, 1 << 16).withFullNat(true);
    try (Rig rig = Rig.open(options, true, machine());
        PacketSender flood = PacketSender.open(rig.plane, PacketSender.Hook.XDP)) {
      rig.apply(Rig.table(Rig.WEB, "rr", List.of(FullNatTest.real(11, "10.2.0.254"))));
      rig.plane.maps().config.set(JAVA_INT, Layout.Config.LPORT_COUNT, ports);
      flood.useRequests(Frame.tcp().from("11.0.0.0", 1024).flags(Frame.SYN).payload(10).bytes());
      flood.setClients(1 << 20, true);
      AtomicBoolean over = new AtomicBoolean();
      CompletableFuture<Void> flooding =
          on(
              0,
              () -> {
                while (!over.get()) {
                  double _ = flood.send(rig.xdp, 20_000);
                }
              });
      try {
        on(1, () -> IntStream.range(0, 500).forEach(round -> race(rig, round, ports / 2))).join();
      } finally {
        over.set(true);
        flooding.join();
      }
    }
  }

  private static CompletableFuture<Void> on(int cpu, Runnable work) {
    return CompletableFuture.runAsync(
        () -> {
          pin(cpu);
          work.run();
        },
        task -> Thread.ofPlatform().start(task));
  }

  /** Establishes connections, compares their ports, and resets them. */
  private static void race(Rig rig, int round, int flows) {
    rig.plane.setClock(1000 + 2 * round);
    List<Frame> clients =
        IntStream.range(0, flows)
            .mapToObj(i -> Frame.tcp().from(0x0a000000 + i, 1024 + round))
            .toList();
    List<Integer> ports = new ArrayList<>();
    for (Frame client : clients) {
      do { // the flood may evict a half-open connection
        int _ = port(rig, client.flags(Frame.SYN));
      } while (!rig.send(Rig.Hook.XDP, client.flags(Frame.ACK)).forwarded(Rig.Hook.XDP));
    }
    clients.forEach(client -> ports.add(port(rig, client.flags(Frame.ACK))));
    assertThat(ports).as("round %d", round).doesNotHaveDuplicates();
    clients.forEach(client -> port(rig, client.flags(Frame.RST)));
  }

  /** The local ports of connections that are established. */
  private static List<Integer> ports(Rig rig, int firstClient) {
    List<Integer> ports = new ArrayList<>();
    for (int flow = 0; flow < FLOWS; flow++) {
      int syn = port(rig, Frame.tcp().from(firstClient + flow, 1024).flags(Frame.SYN));
      int ack = port(rig, Frame.tcp().from(firstClient + flow, 1024).flags(Frame.ACK));
      assertThat(ack).isEqualTo(syn);
      ports.add(ack);
    }
    return ports;
  }

  /**
   * The port that the server sees. A client repeats what was dropped: the other processor may stand
   * still with the same lock.
   */
  private static int port(Rig rig, Frame frame) {
    Rig.Outcome out = rig.send(Rig.Hook.XDP, frame);
    long began = System.nanoTime();
    while (!out.forwarded(Rig.Hook.XDP)) {
      assertThat(Duration.ofNanos(System.nanoTime() - began))
          .as("the time for which a packet is dropped")
          .isLessThan(TIMEOUT);
      out = rig.send(Rig.Hook.XDP, frame);
    }
    return (out.bytes()[34] & 0xff) << 8 | (out.bytes()[35] & 0xff);
  }

  /** SYN, ACK and a datagram of each flow, each in step with the other processor. */
  private static void run(Rig rig, AtomicInteger turn) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment out = arena.allocate(512);
      int step = 0;
      for (int flow = 0; flow < FLOWS; flow++) {
        List<Frame> frames =
            List.of(
                Frame.tcp().from(0x0a000000 + flow, 1024),
                Frame.tcp().from(0x0a000000 + flow, 1024).flags(Frame.ACK),
                Frame.udp().from(0x0a000000 + flow, 1024).at("192.0.2.10", 53));
        for (Frame frame : frames) {
          MemorySegment in = MemorySegment.ofArray(frame.bytes());
          MemorySegment packet = arena.allocate(in.byteSize()).copyFrom(in);
          int _ = turn.incrementAndGet();
          step += 2;
          for (int spins = 1; turn.get() < step; spins++) {
            // The other thread may be waiting for a processor itself.
            if (spins % 1000 == 0) {
              LockSupport.parkNanos(1);
            } else {
              Thread.onSpinWait();
            }
          }
          BpfProgram.TestRun run;
          // A packet is dropped as contended if the other thread was descheduled. Clients retry.
          do {
            run = rig.xdp.testRun(packet, out, MemorySegment.NULL, 1);
          } while (run.returned() == XDP_DROP);
        }
      }
    }
  }

  private static void pin(int cpu) {
    try (Arena arena = Arena.ofConfined()) {
      Sys.CallState state = Sys.CallState.in(arena);
      MemorySegment mask = arena.allocate(128, 8);
      mask.set(JAVA_LONG, 0, 1L << cpu);
      int result = SET_AFFINITY.call(state, 0, 128, Sys.address(mask));
      Assumptions.assumeTrue(result == 0, "cannot pin a thread");
    }
  }
}
