package dev.sluice.linux.loop;

import static dev.sluice.linux.Sys.address;

import dev.sluice.linux.CFunction;
import dev.sluice.linux.Fd;
import dev.sluice.linux.Sys;
import dev.sluice.linux.ThreadBuffers;

/** An eventfd(2) with which any thread can wake an {@link EventLoop} that is waiting in epoll. */
final class EventFd implements AutoCloseable {
  private static final CFunction EVENTFD = Sys.bind("eventfd");
  private static final CFunction EVENTFD_WRITE = Sys.bind("eventfd_write");
  private static final CFunction EVENTFD_READ = Sys.bind("eventfd_read");

  private final int fd;

  EventFd() {
    Sys.CallState errno = ThreadBuffers.current().errno;
    int made = EVENTFD.call(errno, 0, Fd.O_NONBLOCK | Fd.O_CLOEXEC);
    fd = (int) errno.orThrow(made, "eventfd", "open an event loop");
  }

  int fd() {
    return fd;
  }

  /** Makes the descriptor readable. */
  void signal() {
    int _ = EVENTFD_WRITE.call(ThreadBuffers.current().errno, fd, 1);
  }

  /** Resets the counter, so that the descriptor is no longer readable. */
  void clear() {
    ThreadBuffers scratch = ThreadBuffers.current();
    int _ = EVENTFD_READ.call(scratch.errno, fd, address(scratch.option));
  }

  @Override
  public void close() {
    Fd.close(fd);
  }
}
