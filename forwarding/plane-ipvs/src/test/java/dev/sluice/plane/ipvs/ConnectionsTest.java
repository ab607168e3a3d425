package dev.sluice.plane.ipvs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.connection.KernelConnection;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The lines of {@code /proc/net/ip_vs_conn}, and their pages. */
class ConnectionsTest {
  private static final int ENTRIES = 2 * ConnectionPager.PAGE_SIZE + 7;

  private final AtomicInteger opened = new AtomicInteger();
  private final AtomicInteger closed = new AtomicInteger();

  private static DataPlane.Connection read(String line) {
    return KernelConnection.parse(line).orElseThrow().connection().orElseThrow();
  }

  @Test
  void linesOfBothFamiliesMarksAndCalls() {
    DataPlane.Connection six =
        read(
            "TCP 2001:0db8:000c:0000:0000:0000:0000:0005 A803"
                + " 2001:0db8:0009:0000:0000:0000:0000:0009 0050 0A02000B 1F90 ESTABLISHED     890");
    assertThat(six.service()).hasToString("[2001:db8:9::9]:80/tcp");
    assertThat(six.clientPort()).isEqualTo(43011);
    assertThat(six.real()).hasToString("10.2.0.11:8080");
    assertThat(six.expiresInSeconds()).isEqualTo(890);
    assertThat(read("IP  C6336401 0000 00000042 0000 0A02000D 0000 ASSURED          50").service())
        .hasToString("fwmark 66");
    assertThat(
            read("UDP C6336415 0000 0A090909 13C4 0A02000B 13C4 ASSURED     50 sip a b@c").callId())
        .isEqualTo("a b@c");
  }

  @Test
  void otherLinesAreNoConnections() {
    assertThat(
            Stream.of(
                "Pro FromIP   FPrt ToIP     TPrt DestIP   DPrt State       Expires PEName PEData",
                "",
                "TCP C633 A7FA 0A090909 0050 0A02000B 0050 ESTABLISHED 890"))
        .allMatch(line -> KernelConnection.parse(line).isEmpty());
  }

  private Stream<KernelConnection> table() {
    opened.incrementAndGet();
    return IntStream.range(0, ENTRIES)
        .mapToObj("TCP C6336401 %04X 0A090909 0050 0A02000B 0050 ESTABLISHED 9"::formatted)
        .map(line -> KernelConnection.parse(line).orElseThrow())
        .onClose(closed::incrementAndGet);
  }

  private static List<Integer> ports(ConnectionPager pages, long from) {
    List<Integer> ports = new ArrayList<>();
    for (long at = from; at >= 0; ) {
      DataPlane.Page page = pages.page(at, false);
      page.connections().forEach(c -> ports.add(c.clientPort()));
      at = page.next();
    }
    return ports;
  }

  @Test
  void aWalkReadsTheFileOnce() {
    try (var pages = new ConnectionPager(this::table)) {
      assertThat(ports(pages, 0)).isEqualTo(IntStream.range(0, ENTRIES).boxed().toList());
      assertThat(List.of(opened.get(), closed.get())).containsExactly(1, 1);
    }
  }

  @Test
  void readersAtTheSamePlaceBothGetAll() {
    try (var pages = new ConnectionPager(this::table)) {
      long one = pages.page(0, false).next();
      long other = pages.page(0, false).next();
      List<Integer> rest = IntStream.range(ConnectionPager.PAGE_SIZE, ENTRIES).boxed().toList();
      assertThat(ports(pages, one)).isEqualTo(rest);
      assertThat(ports(pages, other)).isEqualTo(rest);
      var _ = pages.page(0, false); // and goes away
    }
    assertThat(closed.get()).isEqualTo(opened.get());
  }
}
