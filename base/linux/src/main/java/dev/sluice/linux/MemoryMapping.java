package dev.sluice.linux;

import static dev.sluice.linux.Sys.address;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/** Memory that the kernel shares with us behind a descriptor: mmap(2). */
public final class MemoryMapping {
  private static final int PROT_READ = 1;
  private static final int PROT_READ_WRITE = 3;
  private static final int MAP_SHARED = 1;

  private static final CFunction MMAP = Sys.bind("mmap");
  private static final CFunction MUNMAP = Sys.bind("munmap");
  private static final CFunction GETPAGESIZE = Sys.bind("getpagesize");

  private MemoryMapping() {}

  /** The first so many bytes, until the arena closes. */
  public static MemorySegment of(int fd, long bytes, Arena arena, String what) {
    return map(fd, 0, bytes, PROT_READ_WRITE, arena, what);
  }

  /** So many bytes from a page's beginning on, which only the kernel writes. */
  public static MemorySegment readOnly(int fd, long offset, long bytes, Arena arena, String what) {
    return map(fd, offset, bytes, PROT_READ, arena, what).asReadOnly();
  }

  /** Bytes of a page. */
  public static int pageBytes() {
    return GETPAGESIZE.call(ThreadBuffers.mine().errno);
  }

  private static MemorySegment map(
      int fd, long offset, long bytes, int protection, Arena arena, String what) {
    Sys.CallState errno = ThreadBuffers.mine().errno;
    long address = MMAP.pointer(errno, 0, bytes, protection, MAP_SHARED, fd, offset);
    if (address == -1) {
      throw new SyscallException("mmap", errno.errno(), "map the memory of " + what);
    }
    return MemorySegment.ofAddress(address).reinterpret(bytes, arena, MemoryMapping::unmap);
  }

  private static void unmap(MemorySegment segment) {
    int _ = MUNMAP.call(ThreadBuffers.mine().errno, address(segment), segment.byteSize());
  }
}
