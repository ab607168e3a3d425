package dev.sluice.linux.process;

import static dev.sluice.linux.Sys.address;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import dev.sluice.linux.CFunction;
import dev.sluice.linux.Sys;
import dev.sluice.linux.ThreadBuffers;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/** The characters that a terminal has room for (ioctl_tty(2)); 0: it does not know. */
public record WindowSize(int rows, int columns) {
  private static final long TIOCGWINSZ = 0x5413;
  private static final CFunction IOCTL = Sys.bind("ioctl");

  /** That of the process's standard output; null: it is no terminal. */
  public static @Nullable WindowSize ofOutput() {
    try (var arena = Arena.ofConfined()) {
      MemorySegment size = arena.allocate(8, 2);
      return IOCTL.call(ThreadBuffers.mine().errno, 1, TIOCGWINSZ, address(size)) < 0
          ? null
          : new WindowSize(
              Short.toUnsignedInt(size.get(JAVA_SHORT, 0)),
              Short.toUnsignedInt(size.get(JAVA_SHORT, 2)));
    }
  }
}
