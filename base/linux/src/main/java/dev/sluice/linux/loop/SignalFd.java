package dev.sluice.linux.loop;

import static dev.sluice.linux.Sys.address;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.sluice.linux.CFunction;
import dev.sluice.linux.Errno;
import dev.sluice.linux.Fd;
import dev.sluice.linux.Sys;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.ThreadBuffers;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * Receives signals such as SIGHUP and SIGTERM by reading them from a signalfd(2), instead of
 * through a signal handler. One thread of the daemon blocks in {@link #take}.
 *
 * <p>A signalfd gets only those signals that <em>every</em> thread of the process blocks. The JVM's
 * threads inherit the signal mask with which the process started, except for the signals that
 * HotSpot handles itself. The launcher therefore both blocks and ignores the signals before the JVM
 * starts; otherwise {@link SignalRestart} arranges that later. HotSpot leaves an ignored signal
 * alone, and the kernel still queues an ignored signal while it is blocked.
 */
public final class SignalFd implements AutoCloseable {
  public static final int HUP = 1;
  public static final int INT = 2;
  public static final int USR1 = 10;
  public static final int USR2 = 12;
  public static final int TERM = 15;

  /** The first real-time signal that the C library leaves to programs. */
  public static final int RTMIN = 34;

  /** The last real-time signal. */
  public static final int RTMAX = 64;

  private static final int SIG_BLOCK = 0;
  private static final int SIG_UNBLOCK = 1;
  private static final long SIG_DFL = 0;
  private static final long SIG_IGN = 1;
  private static final int SIGSET_BYTES = 128;
  private static final int SIGINFO_BYTES = 128;
  private static final int CLOEXEC = Fd.O_CLOEXEC;

  private static final CFunction SIGNALFD = Sys.bind("signalfd");

  /**
   * On Linux, sigprocmask changes only the calling thread's mask. The equivalent pthread_sigmask
   * was in a separate library until 2020.
   */
  private static final CFunction SIGMASK = Sys.bind("sigprocmask");

  private static final CFunction SIGNAL = Sys.bind("signal");

  private final Arena arena = Arena.ofShared();
  private final Sys.CallState errno = Sys.CallState.in(arena);
  private final MemorySegment info = arena.allocate(SIGINFO_BYTES, 8);
  private final int fd;

  private SignalFd(int fd) {
    this.fd = fd;
  }

  /**
   * Opens a signalfd for these signals. It resets their disposition to the default, so that child
   * processes do not inherit ignored signals.
   *
   * @param signals signal numbers for which {@link #blocked} returns true
   */
  public static SignalFd open(int... signals) {
    Sys.CallState errno = ThreadBuffers.current().errno;
    try (var arena = Arena.ofConfined()) {
      MemorySegment set = arena.allocate(SIGSET_BYTES, 8);
      for (int signal : signals) {
        add(set, signal);
        long _ = setHandler(signal, SIG_DFL);
      }
      int made = SIGNALFD.call(errno, -1, address(set), CLOEXEC);
      return new SignalFd((int) errno.orThrow(made, "signalfd", "read signals"));
    }
  }

  /**
   * Returns whether the calling thread blocks a signal. Threads that it starts inherit its mask.
   */
  public static boolean blocked(int signal) {
    try (var arena = Arena.ofConfined()) {
      MemorySegment set = arena.allocate(SIGSET_BYTES, 8);
      int _ = SIGMASK.call(ThreadBuffers.current().errno, SIG_BLOCK, 0, address(set));
      return (set.get(JAVA_BYTE, (signal - 1) / 8) >> (signal - 1) % 8 & 1) == 1;
    }
  }

  /**
   * Blocks signals in the calling thread and ignores them, in preparation for execve(2). HotSpot
   * installs no handler for a signal that is ignored when it starts.
   *
   * @return the previous handlers, for {@link #unblock}
   */
  static long[] block(int... signals) {
    mask(SIG_BLOCK, signals);
    long[] before = new long[signals.length];
    for (int i = 0; i < signals.length; i++) {
      before[i] = setHandler(signals[i], SIG_IGN);
    }
    return before;
  }

  /** Undoes {@link #block}. */
  static void unblock(long[] before, int... signals) {
    for (int i = 0; i < signals.length; i++) {
      long _ = setHandler(signals[i], before[i]);
    }
    mask(SIG_UNBLOCK, signals);
  }

  private static void mask(int how, int... signals) {
    try (var arena = Arena.ofConfined()) {
      MemorySegment set = arena.allocate(SIGSET_BYTES, 8);
      for (int signal : signals) {
        add(set, signal);
      }
      int _ = SIGMASK.call(ThreadBuffers.current().errno, how, address(set), 0);
    }
  }

  private static long setHandler(int signal, long next) {
    return SIGNAL.pointer(ThreadBuffers.current().errno, signal, next);
  }

  private static void add(MemorySegment set, int signal) {
    int at = (signal - 1) / 8;
    set.set(JAVA_BYTE, at, (byte) (set.get(JAVA_BYTE, at) | 1 << (signal - 1) % 8));
  }

  /** Waits for the next signal and returns its number. Only one thread at a time may call this. */
  public int take() {
    while (true) {
      int n = Fd.read(errno, fd, info, SIGINFO_BYTES);
      if (n == SIGINFO_BYTES) {
        return info.get(JAVA_INT, 0);
      }
      if (n != -Errno.EINTR) {
        throw new SyscallException("read", n < 0 ? -n : 0, "read a signal");
      }
    }
  }

  /** Closes the descriptor. No thread may still be waiting in {@link #take}. */
  @Override
  public void close() {
    Fd.close(fd);
    arena.close();
  }
}
