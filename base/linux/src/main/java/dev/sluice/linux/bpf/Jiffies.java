package dev.sluice.linux.bpf;

import static dev.sluice.linux.Sys.address;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.linux.CFunction;
import dev.sluice.linux.Sys;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * Determines the frequency of the kernel's timer tick (HZ). The data plane's BPF programs measure
 * time in ticks (jiffies), because reading that counter costs only half a nanosecond, so the daemon
 * needs the frequency to convert times.
 */
public final class Jiffies {
  private static final int CLOCK_MONOTONIC_COARSE = 6;
  private static final CFunction CLOCK_GETRES = Sys.bind("clock_getres");

  private Jiffies() {}

  /**
   * Returns the number of jiffies per second. The resolution of CLOCK_MONOTONIC_COARSE is exactly
   * one jiffy.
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
