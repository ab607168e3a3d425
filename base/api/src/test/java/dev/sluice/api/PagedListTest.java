package dev.sluice.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.api.ipvs.IpvsTable.Connection;
import java.io.OutputStream;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Answers that are longer than the memory for them. */
class PagedListTest {
  private static final int PAGES = 2000;
  private static final int PAGE = 100;

  /** The least that an entry takes as JSON. */
  private static final int ENTRY = 150;

  /** The most that may wait in buffers. */
  private static final int BUFFERS = 1 << 16;

  private long written;

  private final OutputStream out =
      new OutputStream() {
        @Override
        public void write(int b) {
          written++;
        }

        @Override
        public void write(byte[] bytes, int from, int length) {
          written += length;
        }
      };

  /** A page is made when all before it are out. */
  private List<Connection> page(int number) {
    assertThat(written).isGreaterThanOrEqualTo((long) number * PAGE * ENTRY - BUFFERS);
    return IntStream.range(0, PAGE)
        .mapToObj(i ->
            new Connection(
                "TCP",
                i,
                "ESTABLISHED",
                "192.0.2.1",
                i,
                "10.0.0.1",
                80,
                "10.0.0.2",
                80,
                null,
                null))
        .toList();
  }

  @Test
  void aListIsWrittenPageByPage() {
    List<Integer> pages = IntStream.range(0, PAGES).boxed().toList();
    var connections = new PagedList<>(pages, this::page);
    var table = new IpvsTable(1, IpvsChange.Timeouts.DEFAULT, List.of(), connections);
    // The library keeps a buffer for each thread, and other tests have made this one's large.
    CompletableFuture.runAsync(() -> ApiJson.write(table, out), Thread.ofPlatform()::start).join();
    assertThat(written).isGreaterThan((long) PAGES * PAGE * ENTRY);
  }

  @Test
  void isTheListOfAllElements() {
    var kept = IntStream.range(0, 3).boxed().toList();
    var paged = new PagedList<>(List.of(List.of(0), List.<Integer>of(), List.of(1, 2)), p -> p);
    assertThat(paged).isEqualTo(kept).hasSize(3);
    assertThat(paged.get(2)).isEqualTo(2);
    assertThat(paged.stream().map(i -> i + 1).toList()).containsExactly(1, 2, 3);
    assertThat(new PagedList<>(List.of(List.of()), p -> p)).isEmpty();
  }
}
