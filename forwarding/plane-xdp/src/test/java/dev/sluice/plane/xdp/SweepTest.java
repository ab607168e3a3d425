package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import dev.sluice.linux.bpf.Jiffies;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.contract.SampleServices;
import dev.sluice.plane.xdp.Rig.Hook;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What sweeps cost, and that entries live as long as they should when sweeps are left out. */
@Tag("xdp")
@Lane.Apart
class SweepTest {
  private static final int CLIENTS = 140_000;

  private static Rig open() {
    return Rig.open(Rig.options().withTables(1 << 19, 1 << 10));
  }

  private static int send(Rig rig, int client, int port) {
    return rig.send(Hook.XDP, Frame.udp().from(0x0a000000 + client, port).at("192.0.2.10", 53))
        .server();
  }

  /** Ticks once in each of these seconds; returns the bytes that were swept. */
  private static long tick(Rig rig, int from, int to) {
    long bytes = 0;
    for (int second = from; second < to; second++) {
      rig.plane.setClock(second);
      rig.plane.tick();
      bytes += rig.plane.sweptBytes();
    }
    rig.resolve();
    return bytes;
  }

  @Test
  void emptyTablesAreNotRead() {
    try (Rig rig = open()) {
      rig.apply(Rig.table(Rig.DNS, "rr", Rig.reals(1)));
      assertThat(tick(rig, 1000, 1070)).isZero();
      assertThat(rig.plane.changedServices()).isEmpty();

      send(rig, 1, 1024);
      assertThat(tick(rig, 1070, 1071)).isBetween(1L, 1L << 19);
      assertThat(rig.plane.changedServices()).containsExactly(Rig.DNS);
      assertThat(rig.plane.entries()).isOne();

      tick(rig, 1400, 1405);
      assertThat(rig.plane.entries()).isZero();
      assertThat(tick(rig, 1405, 1475)).isZero();
    }
  }

  /** Many packets for one connection would take a healthy server out as a routing loop. */
  @Test
  void packetsAreCountedAsOfTheSameMomentAsTheirConnections() {
    try (Rig rig = open()) {
      rig.apply(Rig.table(Rig.DNS, "rr", Rig.reals(1)));
      send(rig, 0, 1024);
      tick(rig, 1000, 1001);
      IntStream.rangeClosed(1, 20).forEach(client -> send(rig, client, 1024));
      var seen = rig.plane.handshakes(Set.of(Rig.DNS)).get(Rig.DNS).getFirst();
      assertThat(seen.clientPackets()).isEqualTo(seen.opened()).isOne();

      tick(rig, 1001, 1002);
      seen = rig.plane.handshakes(Set.of(Rig.DNS)).get(Rig.DNS).getFirst();
      assertThat(seen.clientPackets()).isEqualTo(seen.opened()).isEqualTo(21);
    }
  }

  @Test
  void aTableIsNotSweptUntilSomethingChangesOrCanExpire() {
    try (Rig rig = open()) {
      rig.apply(Rig.table(Rig.DNS, "rr", Rig.reals(1)));
      rig.plane.timeouts(new ServiceTable.Timeouts(0, 0, 50));
      send(rig, 1, 1024);
      tick(rig, 1000, 1010);
      assertThat(tick(rig, 1010, 1030)).isZero();

      send(rig, 2, 1024);
      tick(rig, 1030, 1031);
      assertThat(rig.plane.entries()).isEqualTo(2);
      tick(rig, 1031, 1040);
      assertThat(tick(rig, 1040, 1049)).isZero();
      tick(rig, 1049, 1052);
      assertThat(rig.plane.entries()).as("expired on time").isOne();

      tick(rig, 1052, 1060);
      rig.plane.timeouts(new ServiceTable.Timeouts(0, 0, 10));
      tick(rig, 1060, 1061);
      assertThat(rig.plane.entries()).as("by the shorter timeout").isZero();
    }
  }

  /** Jiffies turn negative in Java at 2^31, and return to 0 at 2^32. */
  @ParameterizedTest
  @ValueSource(longs = {1L << 31, 1L << 32})
  void entriesLiveAndExpireAcrossAWrapOfTheClock(long jiffies) {
    int wrap = (int) (jiffies / Jiffies.perSecond());
    try (Rig rig = open()) {
      rig.plane.setClock(wrap - 20);
      rig.apply(Rig.table(Rig.DNS, "rr", Rig.reals(1, 1, 1)));
      rig.plane.timeouts(new ServiceTable.Timeouts(0, 0, 50));
      int server = send(rig, 1, 1024);
      send(rig, 2, 1024);
      tick(rig, wrap - 20, wrap + 10);
      assertThat(send(rig, 1, 1024)).as("the flow keeps its server").isEqualTo(server);
      tick(rig, wrap + 10, wrap + 29);
      assertThat(rig.plane.entries()).isEqualTo(2);
      tick(rig, wrap + 29, wrap + 33);
      assertThat(rig.plane.entries()).as("the idle flow has expired on time").isOne();
      tick(rig, wrap + 33, wrap + 63);
      assertThat(rig.plane.entries()).isZero();
    }
  }

  @Test
  void droppedPacketsCountAsUseThoughTheyLeaveNoEntry() {
    try (Rig rig = open()) {
      rig.apply(Rig.table(Rig.DNS, "rr", List.of()));
      tick(rig, 1000, 1005);
      send(rig, 1, 1024);
      tick(rig, 1005, 1006);
      assertThat(rig.plane.changedServices()).containsExactly(Rig.DNS);
    }
  }

  @Test
  void manyPersistentClientsKeepTheirServersAndTakeNoHeap() {
    try (Rig rig = open()) {
      var plain = SampleServices.of(Rig.DNS, "rr", Rig.reals(1, 1, 1));
      rig.apply(
          new ServiceTable(
              List.of(
                  new ServiceTable.Service(
                      Rig.DNS,
                      plain.scheduling(),
                      new ServiceTable.Persistence(25, 32),
                      plain.features(),
                      plain.reals()))));
      int[] servers = IntStream.range(0, CLIENTS).map(client -> send(rig, client, 1024)).toArray();
      tick(rig, 1000, 1010);
      assertThat(rig.plane.entries()).isEqualTo(2 * CLIENTS);

      var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
      long allocated = threads.getCurrentThreadAllocatedBytes();
      long swept = 0;
      for (int second = 1010; second < 1034; second++) {
        swept += tick(rig, second, second + 1);
        // Every third client had the same server, which rr would not give them now.
        assertThat(send(rig, 3 * second, 1025)).isEqualTo(servers[3 * second]);
      }
      assertThat(threads.getCurrentThreadAllocatedBytes() - allocated).isLessThan(40L * CLIENTS);
      assertThat(swept).isLessThan(10 * rig.plane.maps().connections.byteSize());

      tick(rig, 1400, 1409); // a table of this size is swept every nine seconds
      assertThat(rig.plane.entries()).isZero();
    }
  }
}
