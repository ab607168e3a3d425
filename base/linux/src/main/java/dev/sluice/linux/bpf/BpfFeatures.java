package dev.sluice.linux.bpf;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.linux.Errno;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.Optional;

/** Whether this process may load BPF programs, found out by loading one of two instructions. */
public final class BpfFeatures {
  private static final int SCHED_CLS = 3;

  /** Opcodes of linux/bpf.h, and the registers. */
  private static final int COPY = 0xbf;

  private static final int EXIT = 0x95;
  private static final int STACK = 10;

  /** Only a privileged loader's programs may treat an address as a number, as the plane's do. */
  private static final long[] SHOWS_AN_ADDRESS = {
    instruction(COPY, 0, STACK, 0, 0), instruction(EXIT, 0, 0, 0, 0)
  };

  private BpfFeatures() {}

  /**
   * Why this process will never load the plane's programs: BPF is missing or forbidden. Empty: it
   * may, unless the verifier refuses them; also where memory or files are short for the moment.
   */
  public static Optional<String> lacking() {
    int result = load(SHOWS_AN_ADDRESS);
    if (result == -Errno.ENOSYS) {
      return Optional.of("this kernel has no BPF");
    }
    if (result == -Errno.EPERM || result == -Errno.EACCES) {
      return Optional.of("the daemon may not load BPF programs");
    }
    return Optional.empty();
  }

  /** Loads a program and drops it; a negative errno is the kernel's refusal. */
  private static int load(long[] instructions) {
    Bpf.Call call = Bpf.call();
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment program = arena.allocateFrom(JAVA_LONG, instructions);
      call.putInt(0, SCHED_CLS)
          .putInt(4, instructions.length)
          .putAddress(8, program)
          .putAddress(16, arena.allocateFrom("GPL"));
      int result;
      do {
        result = call.bpf(Bpf.PROG_LOAD);
      } while (result == -Errno.EAGAIN); // a signal came
      if (result >= 0) {
        Bpf.close(result);
      }
      return result;
    }
  }

  static long instruction(int code, int to, int from, int offset, int value) {
    return code | to << 8 | from << 12 | (offset & 0xffffL) << 16 | (long) value << 32;
  }
}
