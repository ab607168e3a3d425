package dev.sluice.linux.process;

import static dev.sluice.linux.Sys.address;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import dev.sluice.linux.CFunction;
import dev.sluice.linux.Sys;
import dev.sluice.linux.ThreadBuffers;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/**
 * The size of a terminal in characters, from the TIOCGWINSZ ioctl (ioctl_tty(2)). A value of 0
 * means that the terminal does not know its size.
 */
public record TerminalWindowSize(int rows, int columns) {
  private static final long TIOCGWINSZ = 0x5413;
  private static final CFunction IOCTL = Sys.bind("ioctl");

  /**
   * Returns the size of the terminal on standard output, or null if standard output is not a
   * terminal.
   */
  public static @Nullable TerminalWindowSize ofOutput() {
    try (var arena = Arena.ofConfined()) {
      MemorySegment size = arena.allocate(8, 2);
      return IOCTL.call(ThreadBuffers.current().errno, 1, TIOCGWINSZ, address(size)) < 0
          ? null
          : new TerminalWindowSize(
              Short.toUnsignedInt(size.get(JAVA_SHORT, 0)),
              Short.toUnsignedInt(size.get(JAVA_SHORT, 2)));
    }
  }
}
