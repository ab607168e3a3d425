package dev.sluice.linux;

import static dev.sluice.linux.Sys.address;
import static dev.sluice.linux.Sys.keeping;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/** File descriptors: close(2), read(2), write(2), open(2), pipe2(2). */
public final class Fd {
  public static final int O_RDONLY = 0;
  public static final int O_NONBLOCK = 0x800;
  public static final int O_CLOEXEC = 0x80000;

  private static final CFunction CLOSE = Sys.bind("close");
  private static final CFunction READ = Sys.bind("read");
  private static final CFunction WRITE = Sys.bind("write");

  private Fd() {}

  /** Closes; an error of close(2) is ignored, as nothing could be done about it. */
  public static void close(int fd) {
    int _ = CLOSE.call(ThreadBuffers.mine().errno, fd);
  }

  /** The number of bytes that came, 0 at the end, or {@code -errno}. */
  public static int read(int fd, MemorySegment into, long length) {
    return read(ThreadBuffers.mine().errno, fd, into, length);
  }

  /** Reads from a descriptor that may wait; the state is from the same arena as the memory. */
  public static int read(Sys.CallState errno, int fd, MemorySegment into, long length) {
    int n = keeping(into, READ.call(errno, fd, address(into), length));
    return (int) errno.or(n);
  }

  /** The number of bytes sent, or {@code -errno}. */
  public static int write(int fd, MemorySegment from, long length) {
    Sys.CallState errno = ThreadBuffers.mine().errno;
    int n = keeping(from, WRITE.call(errno, fd, address(from), length));
    return (int) errno.or(n);
  }

  /** Opening and making descriptors: apart, so that a loop does not link what it never calls. */
  public static final class Open {
    private static final CFunction OPEN = Sys.bind("open");
    private static final CFunction PIPE2 = Sys.bind("pipe2");

    private Open() {}

    /** A descriptor of the file, closed on exec. */
    public static int file(String path, int flags, String attempt) {
      Sys.CallState errno = ThreadBuffers.mine().errno;
      try (var arena = Arena.ofConfined()) {
        MemorySegment name = arena.allocateFrom(path);
        int fd = OPEN.call(errno, address(name), flags | O_CLOEXEC, 0);
        return (int) errno.orThrow(fd, "open", attempt);
      }
    }

    /**
     * A pipe, closed on exec, both ends non-blocking; a process that opens an end again by
     * /proc/self/fd gets a blocking one.
     */
    public static Pipe pipe() {
      ThreadBuffers scratch = ThreadBuffers.mine();
      int result = PIPE2.call(scratch.errno, address(scratch.option), O_CLOEXEC | O_NONBLOCK);
      long _ = scratch.errno.orThrow(result, "pipe2", "make a pipe");
      return new Pipe(scratch.option.get(JAVA_INT, 0), scratch.option.get(JAVA_INT, 4));
    }
  }

  /** The two ends of a pipe. */
  public record Pipe(int reading, int writing) {}
}
