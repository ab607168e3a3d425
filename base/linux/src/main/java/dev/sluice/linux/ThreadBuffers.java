package dev.sluice.linux;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * Per-thread native scratch memory for system calls: errno, one socket option value, and one socket
 * address. Because each thread has its own, sockets need no arena and calls do not allocate. The
 * contents are valid only for the current operation, since the thread's next call may overwrite
 * them.
 */
public final class ThreadBuffers {
  private static final ThreadLocal<ThreadBuffers> CURRENT =
      ThreadLocal.withInitial(ThreadBuffers::new);

  /** The errno that this thread's calls leave. */
  public final Sys.CallState errno;

  /** A 64-byte buffer for small arguments, such as a socket option, a timespec or a length. */
  public final MemorySegment option;

  /** 128 bytes: {@code struct sockaddr_storage}. */
  public final MemorySegment address;

  /** A {@code socklen_t}. */
  public final MemorySegment addressLength;

  private ThreadBuffers() {
    Arena arena = Arena.ofAuto();
    errno = Sys.CallState.in(arena);
    option = arena.allocate(64, 8);
    address = arena.allocate(128, 8);
    addressLength = arena.allocate(8, 8);
  }

  /** Returns the buffers of the calling thread. */
  public static ThreadBuffers current() {
    return CURRENT.get();
  }
}
