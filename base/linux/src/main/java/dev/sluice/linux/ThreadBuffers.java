package dev.sluice.linux;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * A thread's own bit of native memory: errno, one option value, one socket address. Per thread, so
 * that no socket needs an arena and no call allocates; nothing in it survives a call.
 */
public final class ThreadBuffers {
  private static final ThreadLocal<ThreadBuffers> MINE =
      ThreadLocal.withInitial(ThreadBuffers::new);

  /** The errno that this thread's calls leave. */
  public final Sys.CallState errno;

  /** 64 bytes for an option, a time, a length. */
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

  /** The calling thread's. */
  public static ThreadBuffers mine() {
    return MINE.get();
  }
}
