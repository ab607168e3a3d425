package dev.sluice.linux.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.Sys;
import dev.sluice.linux.ThreadBuffers;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TerminalSignalsTest {
  private static final int SIG_BLOCK = 0;
  private static final int SIGSET_BYTES = 128;
  private static final int TIMESPEC_BYTES = 16;

  /**
   * On a busy machine, the child can end before this process has handled Ctrl-C. A thread that
   * blocks the signal imitates that.
   */
  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void aSignalForTheChildDoesNotReachThisProcessLater(int signal) throws Exception {
    var staysPending = new FutureTask<>(() -> staysPending(signal));
    Thread _ = Thread.ofPlatform().start(staysPending);
    assertThat(staysPending.get()).isFalse();
  }

  private static boolean staysPending(int signal) {
    Sys.CallState errno = ThreadBuffers.current().errno;
    try (var arena = Arena.ofConfined()) {
      MemorySegment set = arena.allocate(SIGSET_BYTES, 8);
      set.set(ValueLayout.JAVA_LONG, 0, 1L << (signal - 1));
      assertThat(Sys.bind("pthread_sigmask").call(errno, SIG_BLOCK, set.address(), 0)).isZero();
      try (var _ = new TerminalSignals()) {
        assertThat(Sys.bind("raise").call(errno, signal)).isZero();
      }
      MemorySegment noWait = arena.allocate(TIMESPEC_BYTES, 8);
      return Sys.bind("sigtimedwait").call(errno, set.address(), 0, noWait.address()) == signal;
    }
  }
}
