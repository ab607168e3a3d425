package dev.sluice.daemon.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.daemon.process.MemoryShortageWatch.Memory;
import dev.sluice.linux.process.ThreadDelays.Share;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MemoryShortageWatchTest {
  @ParameterizedTest
  @CsvSource({
    // In MB: installed, free, available, swap, and just swapped out; the verdict; the pause in ms.
    "450, 200, 256, 256, 0, false, 100",
    "450, 10, 70, 256, 0, true, 100",
    "450, 10, 70, 0, 0, false, 1000",
    "8192, 100, 1344, 900, 0, false, 512",
    "8192, 100, 1344, 900, 2, true, 512",
    "8192, 127, 6152, 1953, 2, false, 1000",
    "450, 10, 300, 256, 2, false, 110",
    "8192, 1000, 1344, 900, 2, false, 512",
    "8192, 100, 300, 900, 0, true, 100",
    "262144, 500, 8000, 900, 0, false, 1000"
  })
  void memoryIsShortOnlyWhereAPageMayWaitForTheSwapDisk(
      long total, long free, long available, long swap, long swapped, boolean isShort, long pause) {
    String text =
        "MemTotal: %d kB\nMemFree: %d kB\nMemAvailable:   %d kB\nSwapTotal: %d kB\nSwapFree: "
            .formatted(total << 10, free << 10, available << 10, swap << 10);
    Memory before = Memory.parse(text + (swap << 10) + " kB\n");
    Memory memory = Memory.parse(text + ((swap - swapped) << 10) + " kB\n");

    assertThat(memory.isShort(before)).isEqualTo(isShort);
    assertThat(memory.pause()).hasMillis(pause);
  }

  @ParameterizedTest
  @CsvSource({"14, 600, true", "1, 100, false", "300, 700, false"})
  void onlyADaemonThatWaitsLongAndHardlyRunsIsStarved(long ranMs, long waitedMs, boolean starved) {
    var before = new Share(7_000_000_000L, 9_000_000_000L);
    var now =
        new Share(
            before.runningNanos() + ranMs * 1_000_000,
            before.waitingNanos() + waitedMs * 1_000_000);
    assertThat(MemoryShortageWatch.isStarved(before, now)).isEqualTo(starved);
  }
}
