package dev.sluice.linux.loop;

import static dev.sluice.linux.Sys.address;

import dev.sluice.linux.CFunction;
import dev.sluice.linux.Fd;
import dev.sluice.linux.Sys;
import dev.sluice.linux.ThreadBuffers;

/** eventfd(2): a bell that any thread can ring and a loop can hear. */
final class EventFd implements AutoCloseable {
  private static final CFunction EVENTFD = Sys.bind("eventfd");
  private static final CFunction RING = Sys.bind("eventfd_write");
  private static final CFunction SILENCE = Sys.bind("eventfd_read");

  private final int fd;

  EventFd() {
    Sys.CallState errno = ThreadBuffers.mine().errno;
    int made = EVENTFD.call(errno, 0, Fd.O_NONBLOCK | Fd.O_CLOEXEC);
    fd = (int) errno.orThrow(made, "eventfd", "open an event loop");
  }

  int fd() {
    return fd;
  }

  /** Makes the descriptor readable. */
  void ring() {
    int _ = RING.call(ThreadBuffers.mine().errno, fd, 1);
  }

  /** Makes it unreadable again. */
  void silence() {
    ThreadBuffers scratch = ThreadBuffers.mine();
    int _ = SILENCE.call(scratch.errno, fd, address(scratch.option));
  }

  @Override
  public void close() {
    Fd.close(fd);
  }
}
