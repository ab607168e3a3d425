package dev.sluice.linux.process;

import dev.sluice.linux.CFunction;
import dev.sluice.linux.Sys;
import dev.sluice.linux.ThreadBuffers;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;

/**
 * Leaves the terminal's interrupt and quit keys to a child in the foreground, such as an editor,
 * until it is closed. The terminal sends these signals to the parent too.
 */
public final class TerminalSignals implements AutoCloseable {
  private static final int[] SIGNALS = {2, 3}; // SIGINT and SIGQUIT

  /** The size of glibc's struct sigaction, which begins with the handler. */
  private static final int ACTION_BYTES = 152;

  private static final int FLAGS_OFFSET = 136;
  private static final int SA_RESTART = 0x1000_0000;
  private static final long SIG_IGN = 1;
  private static final CFunction SIGACTION = Sys.bind("sigaction");

  private final Arena arena = Arena.ofConfined();
  private final MemorySegment before = arena.allocate(2L * ACTION_BYTES, 8);

  /** Makes the signals harmless for this process. */
  public TerminalSignals() {
    // A child would inherit an ignored signal, but not a handler. abs(3) is one that does nothing.
    MemorySegment action = arena.allocate(ACTION_BYTES, 8);
    action.set(ValueLayout.JAVA_LONG, 0, Sys.bind("abs").code().address());
    action.set(ValueLayout.JAVA_INT, FLAGS_OFFSET, SA_RESTART);
    for (int i = 0; i < SIGNALS.length; i++) {
      int _ = SIGACTION.call(ThreadBuffers.current().errno, SIGNALS[i], action.address(), saved(i));
    }
  }

  private long saved(int index) {
    return before.address() + (long) index * ACTION_BYTES;
  }

  @Override
  public void close() {
    // A signal may still be pending when the child has ended. Ignoring it for a moment discards it.
    MemorySegment ignore = arena.allocate(ACTION_BYTES, 8);
    ignore.set(ValueLayout.JAVA_LONG, 0, SIG_IGN);
    for (int i = 0; i < SIGNALS.length; i++) {
      int _ = SIGACTION.call(ThreadBuffers.current().errno, SIGNALS[i], ignore.address(), 0);
      int _ = SIGACTION.call(ThreadBuffers.current().errno, SIGNALS[i], saved(i), 0);
    }
    arena.close();
  }
}
