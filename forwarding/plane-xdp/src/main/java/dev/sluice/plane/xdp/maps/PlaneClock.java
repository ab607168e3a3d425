package dev.sluice.plane.xdp.maps;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.linux.bpf.BpfProgram;
import dev.sluice.linux.bpf.Jiffies;
import dev.sluice.plane.xdp.layout.Layout;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/** The time that the programs go by: the kernel's jiffies, or in tests what {@link #set} says. */
public final class PlaneClock {
  private final PlaneMaps maps;
  private final BpfProgram program;
  private final boolean manual;
  private final int perSecond = Jiffies.perSecond();

  /**
   * @param manual time stands still between two {@link #set}
   */
  public PlaneClock(PlaneMaps maps, boolean manual) {
    this.maps = maps;
    this.manual = manual;
    program = maps.program("sluice_clock");
  }

  /** In jiffies; goes round. */
  public int now() {
    if (manual) {
      return (int) maps.config.get(JAVA_LONG, Layout.Config.CLOCK);
    }
    try (Arena arena = Arena.ofConfined()) {
      return program
          .testRun(arena.allocate(64), MemorySegment.NULL, MemorySegment.NULL, 1)
          .returned();
    }
  }

  /** Jiffies in a second. */
  public int perSecond() {
    return perSecond;
  }

  /** Tests: the time in seconds. */
  public void set(double seconds) {
    maps.config.set(JAVA_LONG, Layout.Config.CLOCK, Math.round(seconds * perSecond));
  }
}
