package dev.sluice.daemon.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.daemon.process.MemoryShortageWatch.Memory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MemoryShortageWatchTest {
  @ParameterizedTest
  @CsvSource({
    // In MB: installed, available, swapped out before and now; then the verdict and the pause in
    // ms.
    "450, 256, 0, 0, false, 100",
    "450, 70, 0, 0, true, 100",
    "8192, 1344, 900, 900, false, 512",
    "8192, 1344, 900, 800, false, 512",
    "8192, 1344, 900, 902, true, 512",
    "8192, 300, 0, 0, true, 100",
    "65536, 60000, 0, 0, false, 1000"
  })
  void memoryIsShortWhenLittleIsLeftOrTheMachineSwaps(
      long total, long available, long before, long swapped, boolean isShort, long pause) {
    Memory memory = memory(total, available, swapped);

    assertThat(memory.isShort(memory(total, available, before))).isEqualTo(isShort);
    assertThat(memory.pause()).hasMillis(pause);
  }

  private static Memory memory(long total, long available, long swapped) {
    return Memory.parse(
        "MemTotal: %d kB\nMemFree: 1 kB\nMemAvailable:   %d kB\nSwapTotal: %d kB\nSwapFree: %d kB\n"
            .formatted(total << 10, available << 10, 1000 << 10, (1000 - swapped) << 10));
  }
}
