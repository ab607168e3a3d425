package dev.sluice.linux;

import static dev.sluice.linux.Sys.address;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/** Memory by mmap(2), mostly what the kernel shares with us behind a descriptor. */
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

  /** The first so many bytes, until the arena closes. */
  public static MemorySegment of(int fd, long bytes, Arena arena, String what) {
    return map(fd, 0, bytes, PROT_READ_WRITE, MAP_SHARED, arena, what);
  }

  /** So many bytes from a page's beginning on, which only the kernel writes. */
  public static MemorySegment readOnly(int fd, long offset, long bytes, Arena arena, String what) {
    return map(fd, offset, bytes, PROT_READ, MAP_SHARED, arena, what).asReadOnly();
  }

  /** Zeros, until the arena closes. Only the pages that are written take memory. */
  public static MemorySegment zeros(long bytes, Arena arena, String what) {
    int flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE;
    return map(-1, 0, bytes, PROT_READ_WRITE, flags, arena, what);
  }

  /** Bytes of a page. */
  public static int pageBytes() {
    return GETPAGESIZE.call(ThreadBuffers.mine().errno);
  }

  private static MemorySegment map(
      int fd, long offset, long bytes, int protection, int flags, Arena arena, String what) {
    Sys.CallState errno = ThreadBuffers.mine().errno;
    long address = MMAP.pointer(errno, 0, bytes, protection, flags, fd, offset);
    if (address == -1) {
      throw new SyscallException("mmap", errno.errno(), "map the memory of " + what);
    }
    return MemorySegment.ofAddress(address).reinterpret(bytes, arena, MemoryMapping::unmap);
  }

  private static void unmap(MemorySegment segment) {
    int _ = MUNMAP.call(ThreadBuffers.mine().errno, address(segment), segment.byteSize());
  }
}
