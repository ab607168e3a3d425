package dev.sluice.linux;

import static dev.sluice.linux.Sys.address;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/** Memory that the kernel shares with us behind a descriptor: mmap(2). */
public final class MemoryMapping {
  private static final int PROT_READ_WRITE = 3;
  private static final int MAP_SHARED = 1;

  private static final CFunction MMAP = Sys.bind("mmap");
  private static final CFunction MUNMAP = Sys.bind("munmap");

  private MemoryMapping() {}

  /** The first so many bytes, until the arena closes. */
  public static MemorySegment of(int fd, long bytes, Arena arena, String what) {
    Sys.CallState errno = ThreadBuffers.mine().errno;
    long address = MMAP.pointer(errno, 0, bytes, PROT_READ_WRITE, MAP_SHARED, fd, 0);
    if (address == -1) {
      throw new SyscallException("mmap", errno.errno(), "map the memory of " + what);
    }
    return MemorySegment.ofAddress(address).reinterpret(bytes, arena, MemoryMapping::unmap);
  }

  private static void unmap(MemorySegment segment) {
    int _ = MUNMAP.call(ThreadBuffers.mine().errno, address(segment), segment.byteSize());
  }
}
