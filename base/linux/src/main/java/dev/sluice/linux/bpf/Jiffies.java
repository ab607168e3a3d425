package dev.sluice.linux.bpf;

import static dev.sluice.linux.Sys.address;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.linux.CFunction;
import dev.sluice.linux.Sys;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/** The kernel's tick, which BPF programs read for half a nanosecond. */
public final class Jiffies {
  private static final int CLOCK_MONOTONIC_COARSE = 6;
  private static final CFunction CLOCK_GETRES = Sys.bind("clock_getres");

  private Jiffies() {}

  /**
   * How many there are in a second (the kernel's HZ): the resolution of the coarse clock is one.
   */
  public static int perSecond() {
    try (Arena arena = Arena.ofConfined()) {
      Sys.CallState state = Sys.CallState.in(arena);
      MemorySegment resolution = arena.allocate(16, 8);
      int result = CLOCK_GETRES.call(state, CLOCK_MONOTONIC_COARSE, address(resolution));
      state.orThrow(result, "clock_getres", "read the length of the kernel's tick");
      return (int) Math.round(1e9 / resolution.get(JAVA_LONG, 8));
    }
  }
}
