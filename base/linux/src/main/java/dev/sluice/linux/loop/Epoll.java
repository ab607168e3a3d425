package dev.sluice.linux.loop;

import static dev.sluice.linux.Sys.address;
import static java.lang.foreign.MemoryLayout.PathElement.groupElement;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_INT_UNALIGNED;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_LONG_UNALIGNED;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import dev.sluice.linux.CFunction;
import dev.sluice.linux.Errno;
import dev.sluice.linux.Fd;
import dev.sluice.linux.Sys;
import java.lang.foreign.Arena;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;

/**
 * A thin wrapper of epoll(7), on which {@link EventLoop} is built. It reports level-triggered
 * readiness of file descriptors, each identified by a token that the caller chooses. One thread at
 * a time may use it.
 *
 * <p>It waits with epoll_pwait2(2), whose timeout is in nanoseconds, so that a loop iteration needs
 * neither a timerfd nor a second system call. Before Linux 5.11 it waits for the epoll descriptor
 * with ppoll(2), which is equally precise, and then fetches the events with a second call.
 */
public final class Epoll implements AutoCloseable {
  public static final int IN = 0x1;
  public static final int OUT = 0x4;
  public static final int ERR = 0x8;
  public static final int HUP = 0x10;

  private static final int CTL_ADD = 1;
  private static final int CTL_DEL = 2;
  private static final int CTL_MOD = 3;
  private static final int EPOLL_CLOEXEC = 0x80000;

  /**
   * The system call number of epoll_pwait2, which is the same on every architecture. It is called
   * through syscall(2), because glibc has a wrapper only since 2.35.
   */
  private static final long SYS_EPOLL_PWAIT2 = 441;

  /** {@code struct epoll_event}: packed on x86-64 only. */
  public static final StructLayout EVENT =
      (System.getProperty("os.arch").equals("amd64")
              ? MemoryLayout.structLayout(
                  JAVA_INT.withName("events"), JAVA_LONG_UNALIGNED.withName("data"))
              : MemoryLayout.structLayout(
                  JAVA_INT.withName("events"),
                  MemoryLayout.paddingLayout(4),
                  JAVA_LONG.withName("data")))
          .withName("epoll_event");

  /** {@code struct timespec} of 64-bit machines. */
  public static final StructLayout TIMESPEC =
      MemoryLayout.structLayout(JAVA_LONG.withName("tv_sec"), JAVA_LONG.withName("tv_nsec"))
          .withName("timespec");

  /** {@code struct pollfd}. */
  public static final StructLayout POLLFD =
      MemoryLayout.structLayout(
              JAVA_INT.withName("fd"),
              JAVA_SHORT.withName("events"),
              JAVA_SHORT.withName("revents"))
          .withName("pollfd");

  private static final long DATA = EVENT.byteOffset(groupElement("data"));
  private static final long SIZE = EVENT.byteSize();

  private static final CFunction CREATE = Sys.bind("epoll_create1");
  private static final CFunction CTL = Sys.bind("epoll_ctl");
  private static final CFunction PWAIT2 = Sys.bind("syscall");
  private static final CFunction PPOLL = Sys.bind("ppoll");
  private static final CFunction WAIT = Sys.bind("epoll_wait");

  private final Arena arena = Arena.ofShared();
  private final Sys.CallState errno = Sys.CallState.in(arena);
  private final int batch;
  private final MemorySegment ready;
  private final MemorySegment controlEvent = arena.allocate(EVENT);
  private final MemorySegment timeout = arena.allocate(TIMESPEC);
  private final MemorySegment pollFd = arena.allocate(POLLFD);
  private final int fd;
  private final boolean usePwait2;

  /**
   * Creates an epoll instance.
   *
   * @param batch the maximum number of ready descriptors that one wait reports
   */
  public Epoll(int batch) {
    this(batch, true);
  }

  /**
   * Creates an instance whose way of waiting a test can choose.
   *
   * @param usePwait2 false to wait as on a kernel without epoll_pwait2
   */
  Epoll(int batch, boolean usePwait2) {
    this.batch = batch;
    ready = arena.allocate(EVENT, batch);
    fd = create();
    pollFd.set(JAVA_INT, 0, fd);
    pollFd.set(JAVA_SHORT, 4, (short) IN);
    this.usePwait2 = usePwait2 && !Errno.isUnsupportedSyscall(-pwait2(address(timeout)));
  }

  private int create() {
    int created = CREATE.call(errno, EPOLL_CLOEXEC);
    try {
      return (int) errno.orThrow(created, "epoll_create1", "open an event loop");
    } catch (RuntimeException e) {
      arena.close();
      throw e;
    }
  }

  public void add(int target, int events, long token) {
    long _ = errno.orThrow(control(CTL_ADD, target, events, token), "epoll_ctl", watching(target));
  }

  void modify(int target, int events, long token) {
    long _ = errno.orThrow(control(CTL_MOD, target, events, token), "epoll_ctl", watching(target));
  }

  /**
   * Stops watching a descriptor. Errors are ignored, because the kernel has already removed a
   * descriptor that was closed.
   */
  void remove(int target) {
    int _ = control(CTL_DEL, target, 0, 0);
  }

  private static String watching(int target) {
    return "watch file descriptor " + target;
  }

  private int control(int operation, int target, int events, long token) {
    controlEvent.set(JAVA_INT, 0, events);
    controlEvent.set(JAVA_LONG_UNALIGNED, DATA, token);
    return CTL.call(errno, fd, operation, target, address(controlEvent));
  }

  /**
   * Waits for events for up to {@code nanos}, or indefinitely if that is negative. Returns the
   * number of ready descriptors, which {@link #events} and {@link #token} describe, or {@code
   * -errno}. Returns 0 if a signal interrupted the wait.
   */
  public int await(long nanos) {
    long limit = 0;
    if (nanos >= 0) {
      timeout.set(JAVA_LONG, 0, nanos / 1_000_000_000L);
      timeout.set(JAVA_LONG, 8, nanos % 1_000_000_000L);
      limit = address(timeout);
    }
    int result = usePwait2 ? pwait2(limit) : poll(nanos, limit);
    return result == -Errno.EINTR ? 0 : result;
  }

  private int pwait2(long limit) {
    int n = PWAIT2.call(errno, SYS_EPOLL_PWAIT2, fd, address(ready), batch, limit, 0, 8);
    return (int) errno.orNegativeErrno(n);
  }

  private int poll(long nanos, long limit) {
    int n = nanos == 0 ? 1 : PPOLL.call(errno, address(pollFd), 1, limit, 0);
    if (n > 0) {
      n = WAIT.call(errno, fd, address(ready), batch, 0);
    }
    return (int) errno.orNegativeErrno(n);
  }

  int events(int index) {
    return ready.get(JAVA_INT_UNALIGNED, index * SIZE);
  }

  long token(int index) {
    return ready.get(JAVA_LONG_UNALIGNED, index * SIZE + DATA);
  }

  @Override
  public void close() {
    Fd.close(fd);
    arena.close();
  }
}
