package dev.sluice.linux.process;

import static dev.sluice.linux.Sys.address;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.sluice.linux.CFunction;
import dev.sluice.linux.Sys;
import dev.sluice.linux.ThreadBuffers;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * The launcher starts a daemon of root with the capabilities that it needs, and with the secure bit
 * that keeps a program from getting all of them for being root's (capabilities(7), SECBIT_NOROOT).
 * What scripts may do is not the daemon's to decide: started by a thread that has undone it, those
 * of root may what root may, and those of others may become root by sudo(8).
 */
final class RootPrivileges {
  /** Set by the launcher together with the secure bit: one that an administrator set stays. */
  private static final String TAKEN = "SLUICE_NOROOT";

  private static final int PR_GET_SECUREBITS = 27;
  private static final int PR_SET_SECUREBITS = 28;
  private static final int SECBIT_NOROOT = 1;
  private static final int PR_CAP_AMBIENT = 47;
  private static final int PR_CAP_AMBIENT_CLEAR_ALL = 4;
  private static final int CAPABILITY_VERSION_3 = 0x20080522;

  /** Bytes of {@code struct __user_cap_data_struct}, of which version 3 has two. */
  private static final long DATA_SIZE = 12;

  private static final long INHERITABLE = 8;

  private RootPrivileges() {}

  /** Programs that the calling thread starts get what they would get from any process of root. */
  static void restore() {
    if (System.getenv(TAKEN) == null) {
      return;
    }
    CFunction prctl = Sys.bind("prctl");
    Sys.CallState errno = ThreadBuffers.mine().errno;
    // None of these fails where the launcher could do the reverse: both take CAP_SETPCAP.
    int bits = prctl.call(errno, PR_GET_SECUREBITS);
    int _ = prctl.call(errno, PR_SET_SECUREBITS, bits & ~SECBIT_NOROOT);
    int _ = prctl.call(errno, PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0);
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment thread = arena.allocate(8, 4);
      thread.set(JAVA_INT, 0, CAPABILITY_VERSION_3);
      MemorySegment sets = arena.allocate(2 * DATA_SIZE, 4);
      if (Sys.bind("capget").call(errno, address(thread), address(sets)) == 0) {
        sets.set(JAVA_INT, INHERITABLE, 0);
        sets.set(JAVA_INT, DATA_SIZE + INHERITABLE, 0);
        int _ = Sys.bind("capset").call(errno, address(thread), address(sets));
      }
    }
  }
}
