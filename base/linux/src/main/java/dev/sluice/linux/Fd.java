package dev.sluice.linux;

import static dev.sluice.linux.Sys.address;
import static dev.sluice.linux.Sys.keepReachable;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * Thin wrappers for the system calls on raw file descriptors: close(2), read(2), write(2), open(2)
 * and pipe2(2). Reads and writes return {@code -errno} instead of throwing, because errors such as
 * EAGAIN are routine on an event loop. Any thread may call them.
 */
public final class Fd {
  public static final int O_RDONLY = 0;
  public static final int O_NONBLOCK = 0x800;
  public static final int O_CLOEXEC = 0x80000;

  private static final CFunction CLOSE = Sys.bind("close");
  private static final CFunction READ = Sys.bind("read");
  private static final CFunction WRITE = Sys.bind("write");

  private Fd() {}

  /**
   * Closes a descriptor. An error of close(2) is ignored, because nothing could be done about it.
   */
  public static void close(int fd) {
    int _ = CLOSE.call(ThreadBuffers.current().errno, fd);
  }

  /** Returns the number of bytes read, 0 at the end of the file, or {@code -errno}. */
  public static int read(int fd, MemorySegment into, long length) {
    return read(ThreadBuffers.current().errno, fd, into, length);
  }

  /**
   * Reads from a descriptor that may block. The call state must come from the same arena as the
   * buffer, so that no other thread can free the buffer during the call (see {@link Sys}).
   */
  public static int read(Sys.CallState errno, int fd, MemorySegment into, long length) {
    int n = keepReachable(into, READ.call(errno, fd, address(into), length));
    return (int) errno.orNegativeErrno(n);
  }

  /** Returns the number of bytes written, or {@code -errno}. */
  public static int write(int fd, MemorySegment from, long length) {
    Sys.CallState errno = ThreadBuffers.current().errno;
    int n = keepReachable(from, WRITE.call(errno, fd, address(from), length));
    return (int) errno.orNegativeErrno(n);
  }

  /**
   * The calls that create descriptors. They are in a class of their own, so that an event loop does
   * not link functions that it never calls.
   */
  public static final class Open {
    private static final CFunction OPEN = Sys.bind("open");
    private static final CFunction PIPE2 = Sys.bind("pipe2");

    private Open() {}

    /**
     * Opens a file with O_CLOEXEC and returns its descriptor.
     *
     * @param attempt describes the operation in an error message
     */
    public static int file(String path, int flags, String attempt) {
      Sys.CallState errno = ThreadBuffers.current().errno;
      try (var arena = Arena.ofConfined()) {
        MemorySegment name = arena.allocateFrom(path);
        int fd = OPEN.call(errno, address(name), flags | O_CLOEXEC, 0);
        return (int) errno.orThrow(fd, "open", attempt);
      }
    }

    /**
     * Creates a pipe with O_CLOEXEC whose ends are both non-blocking. A process that reopens an end
     * through /proc/self/fd gets a blocking descriptor.
     */
    public static Pipe pipe() {
      ThreadBuffers scratch = ThreadBuffers.current();
      int result = PIPE2.call(scratch.errno, address(scratch.option), O_CLOEXEC | O_NONBLOCK);
      long _ = scratch.errno.orThrow(result, "pipe2", "make a pipe");
      return new Pipe(scratch.option.get(JAVA_INT, 0), scratch.option.get(JAVA_INT, 4));
    }
  }

  /** The two ends of a pipe. */
  public record Pipe(int reading, int writing) {}
}
