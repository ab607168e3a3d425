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
 * signalfd(2): signals as numbers to be read. It gets only what <em>every</em> thread of the
 * process blocks; a JVM's threads block what the process was started with, but for those signals
 * that HotSpot handles. So the launcher blocks and ignores them before the JVM starts, or {@link
 * SignalRestart} does it afterwards: HotSpot leaves an ignored signal alone, and the kernel keeps a
 * blocked one although it is ignored.
 */
public final class SignalFd implements AutoCloseable {
  public static final int HUP = 1;
  public static final int INT = 2;
  public static final int USR1 = 10;
  public static final int USR2 = 12;
  public static final int TERM = 15;

  /** The first real-time signal that the C library leaves to programs. */
  public static final int RTMIN = 34;

  /** The last one. */
  public static final int RTMAX = 64;

  private static final int SIG_BLOCK = 0;
  private static final int SIG_UNBLOCK = 1;
  private static final long SIG_DFL = 0;
  private static final long SIG_IGN = 1;
  private static final int SIGSET_BYTES = 128;
  private static final int SIGINFO_BYTES = 128;
  private static final int CLOEXEC = Fd.O_CLOEXEC;

  private static final CFunction SIGNALFD = Sys.bind("signalfd");

  /** On Linux the calling thread's; its twin pthread_sigmask lay in another library until 2020. */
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
   * Reads these signals from now on. Their disposition becomes the default again, so that processes
   * we start do not inherit that they are ignored.
   *
   * @param signals numbers that {@link #blocked} holds true for
   */
  public static SignalFd open(int... signals) {
    Sys.CallState errno = ThreadBuffers.mine().errno;
    try (var arena = Arena.ofConfined()) {
      MemorySegment set = arena.allocate(SIGSET_BYTES, 8);
      for (int signal : signals) {
        add(set, signal);
        long _ = handler(signal, SIG_DFL);
      }
      int made = SIGNALFD.call(errno, -1, address(set), CLOEXEC);
      return new SignalFd((int) errno.orThrow(made, "signalfd", "read signals"));
    }
  }

  /** Whether the calling thread blocks a signal; its threads inherit that. */
  public static boolean blocked(int signal) {
    try (var arena = Arena.ofConfined()) {
      MemorySegment set = arena.allocate(SIGSET_BYTES, 8);
      int _ = SIGMASK.call(ThreadBuffers.mine().errno, SIG_BLOCK, 0, address(set));
      return (set.get(JAVA_BYTE, (signal - 1) / 8) >> (signal - 1) % 8 & 1) == 1;
    }
  }

  /**
   * Blocks signals in the calling thread and ignores them, for what execve(2) makes of it: HotSpot
   * installs no handler for a signal that it finds ignored.
   *
   * @return who handled them before, for {@link #unblock}
   */
  static long[] block(int... signals) {
    mask(SIG_BLOCK, signals);
    long[] before = new long[signals.length];
    for (int i = 0; i < signals.length; i++) {
      before[i] = handler(signals[i], SIG_IGN);
    }
    return before;
  }

  /** Undoes {@link #block}. */
  static void unblock(long[] before, int... signals) {
    for (int i = 0; i < signals.length; i++) {
      long _ = handler(signals[i], before[i]);
    }
    mask(SIG_UNBLOCK, signals);
  }

  private static void mask(int how, int... signals) {
    try (var arena = Arena.ofConfined()) {
      MemorySegment set = arena.allocate(SIGSET_BYTES, 8);
      for (int signal : signals) {
        add(set, signal);
      }
      int _ = SIGMASK.call(ThreadBuffers.mine().errno, how, address(set), 0);
    }
  }

  private static long handler(int signal, long next) {
    return SIGNAL.pointer(ThreadBuffers.mine().errno, signal, next);
  }

  private static void add(MemorySegment set, int signal) {
    int at = (signal - 1) / 8;
    set.set(JAVA_BYTE, at, (byte) (set.get(JAVA_BYTE, at) | 1 << (signal - 1) % 8));
  }

  /** Waits for the next signal and answers its number. One thread at a time. */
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

  /** Nobody may be in {@link #take} any more. */
  @Override
  public void close() {
    Fd.close(fd);
    arena.close();
  }
}
