package dev.sluice.linux.process;

import static dev.sluice.linux.Sys.address;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.sluice.linux.CFunction;
import dev.sluice.linux.Capabilities;
import dev.sluice.linux.Capability;
import dev.sluice.linux.Sys;
import dev.sluice.linux.ThreadBuffers;
import dev.sluice.linux.UnixAccounts;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.function.Consumer;

/**
 * Gives scripts back the normal privileges of root that the daemon has dropped for itself.
 *
 * <p>The launcher starts a root daemon with only the capabilities that it needs, and with
 * SECBIT_NOROOT (capabilities(7)), which keeps a program from gaining all capabilities just because
 * it runs as root. Scripts must not inherit that restriction: root's scripts should be able to do
 * whatever root can, and other users' scripts should be able to use sudo(8). A thread that starts
 * programs, such as the {@link SubprocessSupervisor}'s, therefore calls {@link #restore} first,
 * which affects only that thread.
 */
final class RootPrivileges {
  /**
   * The environment variable that the launcher sets together with the secure bit. Without it, an
   * administrator has set the bit, and the bit stays.
   */
  private static final String NOROOT_VARIABLE = "SLUICE_NOROOT";

  private static final int PR_GET_SECUREBITS = 27;
  private static final int PR_SET_SECUREBITS = 28;
  private static final int SECBIT_NOROOT = 1;
  private static final int PR_CAP_AMBIENT = 47;
  private static final int PR_CAP_AMBIENT_CLEAR_ALL = 4;
  private static final int CAPABILITY_VERSION_3 = 0x20080522;

  /** Bytes of {@code struct __user_cap_data_struct}, of which version 3 has two. */
  private static final long DATA_SIZE = 12;

  private static final long PERMITTED = 4;
  private static final long INHERITABLE = 8;
  private static final int NET_ADMIN_AND_RAW = 1 << 12 | 1 << 13;

  private RootPrivileges() {}

  /**
   * Clears SECBIT_NOROOT and the ambient and inheritable capabilities of the calling thread.
   * Programs that it starts then get the privileges that any process of its user would give them:
   * all for root, and otherwise none. A daemon that may switch users keeps what that needs.
   */
  static void restore() {
    boolean root = System.getenv(NOROOT_VARIABLE) != null;
    if (!root && (UnixAccounts.effectiveUid() == 0 || Capabilities.has(Capability.SETUID))) {
      return;
    }
    CFunction prctl = Sys.bind("prctl");
    Sys.CallState errno = ThreadBuffers.current().errno;
    // The results are ignored. The secure bit needs CAP_SETPCAP, as the launcher's opposite call
    // did, and the rest needs no right.
    if (root) {
      int bits = prctl.call(errno, PR_GET_SECUREBITS);
      int _ = prctl.call(errno, PR_SET_SECUREBITS, bits & ~SECBIT_NOROOT);
    }
    int _ = prctl.call(errno, PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0);
    changeSets(sets -> {
      sets.set(JAVA_INT, INHERITABLE, 0);
      sets.set(JAVA_INT, DATA_SIZE + INHERITABLE, 0);
    });
  }

  /** Lets the calling thread, which has given up root's ID, still mark packets and send pings. */
  static void raiseNetworkRights() {
    changeSets(sets -> sets.set(JAVA_INT, 0, sets.get(JAVA_INT, PERMITTED) & NET_ADMIN_AND_RAW));
  }

  private static void changeSets(Consumer<MemorySegment> change) {
    Sys.CallState errno = ThreadBuffers.current().errno;
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment thread = arena.allocate(8, 4);
      thread.set(JAVA_INT, 0, CAPABILITY_VERSION_3);
      MemorySegment sets = arena.allocate(2 * DATA_SIZE, 4);
      if (Sys.bind("capget").call(errno, address(thread), address(sets)) == 0) {
        change.accept(sets);
        int _ = Sys.bind("capset").call(errno, address(thread), address(sets));
      }
    }
  }
}
