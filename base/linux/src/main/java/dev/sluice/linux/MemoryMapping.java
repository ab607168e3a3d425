package dev.sluice.linux;

import static dev.sluice.linux.Sys.address;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * Maps memory with mmap(2) and returns it as a {@link MemorySegment} that is unmapped when its
 * arena closes. Its main use is memory that the kernel shares through a file descriptor, such as a
 * BPF array or ring buffer. Any thread may call it.
 */
public final class MemoryMapping {
  private static final int PROT_READ = 1;
  private static final int PROT_READ_WRITE = 3;
  private static final int MAP_SHARED = 1;
  private static final int MAP_PRIVATE = 2;
  private static final int MAP_ANONYMOUS = 0x20;
  private static final int MAP_NORESERVE = 0x4000;

  private static final CFunction MMAP = Sys.bind("mmap");
  private static final CFunction MUNMAP = Sys.bind("munmap");
  private static final CFunction GETPAGESIZE = Sys.bind("getpagesize");

  private MemoryMapping() {}

  /**
   * Maps the first {@code bytes} bytes of a descriptor for reading and writing, until the arena
   * closes.
   */
  public static MemorySegment of(int fd, long bytes, Arena arena, String what) {
    return map(fd, 0, bytes, PROT_READ_WRITE, MAP_SHARED, arena, what);
  }

  /** Maps a region that only the kernel writes. The offset must be a multiple of the page size. */
  public static MemorySegment readOnly(int fd, long offset, long bytes, Arena arena, String what) {
    return map(fd, offset, bytes, PROT_READ, MAP_SHARED, arena, what).asReadOnly();
  }

  /**
   * Maps anonymous, zero-filled memory until the arena closes. Only pages that are written use
   * physical memory.
   */
  public static MemorySegment zeros(long bytes, Arena arena, String what) {
    int flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE;
    return map(-1, 0, bytes, PROT_READ_WRITE, flags, arena, what);
  }

  /** Returns the page size in bytes. */
  public static int pageBytes() {
    return GETPAGESIZE.call(ThreadBuffers.current().errno);
  }

  private static MemorySegment map(
      int fd, long offset, long bytes, int protection, int flags, Arena arena, String what) {
    Sys.CallState errno = ThreadBuffers.current().errno;
    long address = MMAP.pointer(errno, 0, bytes, protection, flags, fd, offset);
    if (address == -1) {
      throw new SyscallException("mmap", errno.errno(), "map the memory of " + what);
    }
    return MemorySegment.ofAddress(address).reinterpret(bytes, arena, MemoryMapping::unmap);
  }

  private static void unmap(MemorySegment segment) {
    int _ = MUNMAP.call(ThreadBuffers.current().errno, address(segment), segment.byteSize());
  }
}
