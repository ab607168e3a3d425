package dev.sluice.linux.bpf;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.linux.Errno;
import dev.sluice.linux.UnsupportedKernelException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.Optional;

/**
 * What BPF programs may do on this kernel, found out by loading one of a few instructions:
 * distributions port features back, so that a version says little.
 */
public final class BpfFeatures {
  private static final int SOCKET_FILTER = 1;
  private static final int SCHED_CLS = 3;

  /** The kernel's own, which no C library knows. */
  private static final int ENOTSUPP = 524;

  /** Opcodes of linux/bpf.h, and the registers. */
  private static final int MOVE = 0xb7;

  private static final int COPY = 0xbf;
  private static final int STORE = 0x7a;
  private static final int ATOMIC = 0xdb;
  private static final int FETCH_ADD = 1;
  private static final int EXIT = 0x95;
  private static final int STACK = 10;

  private static final long[] ADDS_ATOMICALLY = {
    instruction(MOVE, 0, 0, 0, 0),
    instruction(MOVE, 1, 0, 0, 1),
    instruction(STORE, STACK, 0, -8, 0),
    instruction(ATOMIC, STACK, 1, -8, FETCH_ADD),
    instruction(EXIT, 0, 0, 0, 0)
  };

  /** Only a privileged loader's programs may treat an address as a number, as the plane's do. */
  private static final long[] SHOWS_AN_ADDRESS = {
    instruction(COPY, 0, STACK, 0, 0), instruction(EXIT, 0, 0, 0, 0)
  };

  private BpfFeatures() {}

  /**
   * Why this process will never load the plane's programs: BPF is missing, forbidden or too old.
   * Empty: it may; also where memory or files are short for the moment.
   */
  public static Optional<String> lacking() {
    int result = load(SCHED_CLS, SHOWS_AN_ADDRESS);
    if (result == -Errno.ENOSYS) {
      return Optional.of("this kernel has no BPF");
    }
    if (result == -Errno.EPERM || result == -Errno.EACCES) {
      return Optional.of("the daemon may not load BPF programs");
    }
    return atomics()
        ? Optional.empty()
        : Optional.of("this kernel's BPF is older than that of Linux " + oldest());
  }

  private static String oldest() {
    return System.getProperty("os.arch").equals("aarch64") ? "6.0" : "5.12";
  }

  /**
   * Whether programs have atomic operations that answer the old value: since Linux 5.12, on arm64
   * since 5.18. Also true where we cannot know, as we may not load programs or have no room for
   * one.
   */
  public static boolean atomics() {
    return !isUnknown(load(SOCKET_FILTER, ADDS_ATOMICALLY));
  }

  /** Loads a program and drops it; a negative errno is the kernel's refusal. */
  private static int load(int type, long[] instructions) {
    Bpf.Call call = Bpf.call();
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment program = arena.allocateFrom(JAVA_LONG, instructions);
      call.putInt(0, type)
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

  /** Whether the verifier, or the compiler behind it, does not know an instruction. */
  static boolean isUnknown(int result) {
    return result == -Errno.EINVAL || result == -ENOTSUPP;
  }

  /**
   * Refuses a kernel without {@link #atomics}, and says what works all the same. On arm64 the plane
   * needs more than these.
   *
   * @throws UnsupportedKernelException it has none
   */
  public static void requireAtomics() {
    if (!atomics()) {
      throw new UnsupportedKernelException(
          "atomic operations with a result in BPF programs",
          oldest(),
          "packets are not forwarded, while VRRP, checks and scripts work. Use a newer kernel, the kernel's IPVS"
              + " ('modprobe ip_vs', then start sluice again), or --plane none for a machine that"
              + " is not to forward");
    }
  }

  static long instruction(int code, int to, int from, int offset, int value) {
    return code | to << 8 | from << 12 | (offset & 0xffffL) << 16 | (long) value << 32;
  }
}
