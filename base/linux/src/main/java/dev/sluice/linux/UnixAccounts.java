package dev.sluice.linux;

import static dev.sluice.linux.Sys.address;
import static java.lang.foreign.MemoryLayout.PathElement.groupElement;
import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.lang.foreign.Arena;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Looks up users and groups by name through the C library, and so in every source that
 * nsswitch.conf(5) lists. sluice needs them to run scripts as another user and to check the owners
 * of files.
 *
 * <p>A lookup may block on the network, as with LDAP, so it must not run on an event loop.
 * Thread-safe.
 */
public final class UnixAccounts {
  /** {@code struct passwd}. */
  static final StructLayout PASSWD =
      MemoryLayout.structLayout(
              ADDRESS.withName("pw_name"),
              ADDRESS.withName("pw_passwd"),
              JAVA_INT.withName("pw_uid"),
              JAVA_INT.withName("pw_gid"),
              ADDRESS.withName("pw_gecos"),
              ADDRESS.withName("pw_dir"),
              ADDRESS.withName("pw_shell"))
          .withName("passwd");

  /** {@code struct group}. */
  static final StructLayout GROUP =
      MemoryLayout.structLayout(
              ADDRESS.withName("gr_name"),
              ADDRESS.withName("gr_passwd"),
              JAVA_INT.withName("gr_gid"),
              MemoryLayout.paddingLayout(4),
              ADDRESS.withName("gr_mem"))
          .withName("group");

  private static final CFunction GETPWNAM = Sys.bind("getpwnam_r");
  private static final CFunction GETGRNAM = Sys.bind("getgrnam_r");
  private static final CFunction GETEUID = Sys.bind("geteuid");
  private static final CFunction GETEGID = Sys.bind("getegid");

  /** The size of the buffer for the strings of one entry. A group may have thousands of members. */
  private static final long STRING_BUFFER_BYTES = 1 << 20;

  private UnixAccounts() {}

  /**
   * A user.
   *
   * @param gid the user's own group
   */
  public record User(String name, int uid, int gid) {}

  /** Returns the user with this name, or empty if there is none. */
  public static Optional<User> user(String name) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment entry = arena.allocate(PASSWD);
      if (!find(GETPWNAM, "getpwnam_r", name, entry, arena)) {
        return Optional.empty();
      }
      return Optional.of(
          new User(
              name,
              entry.get(JAVA_INT, PASSWD.byteOffset(groupElement("pw_uid"))),
              entry.get(JAVA_INT, PASSWD.byteOffset(groupElement("pw_gid")))));
    }
  }

  /** Returns the ID of the group with this name, or empty if there is none. */
  public static OptionalInt group(String name) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment entry = arena.allocate(GROUP);
      return find(GETGRNAM, "getgrnam_r", name, entry, arena)
          ? OptionalInt.of(entry.get(JAVA_INT, GROUP.byteOffset(groupElement("gr_gid"))))
          : OptionalInt.empty();
    }
  }

  /** Returns the effective user ID of the process. */
  public static int effectiveUid() {
    return GETEUID.call(ThreadBuffers.current().errno);
  }

  /** Returns the effective group ID of the process. */
  public static int effectiveGid() {
    return GETEGID.call(ThreadBuffers.current().errno);
  }

  private static boolean find(
      CFunction function, String call, String name, MemorySegment entry, Arena arena) {
    MemorySegment result = arena.allocate(ADDRESS);
    int error =
        function.call(
            Sys.CallState.in(arena),
            address(arena.allocateFrom(name)),
            address(entry),
            address(arena.allocate(STRING_BUFFER_BYTES)),
            STRING_BUFFER_BYTES,
            address(result));
    boolean found = result.get(ADDRESS, 0).address() != 0;
    // POSIX allows several error codes for "no such name". These are the ones that C libraries
    // return.
    return switch (error) {
      case 0, Errno.ENOENT, Errno.ESRCH, Errno.EBADF, Errno.EPERM -> found;
      default -> throw new SyscallException(call, error, "look up " + name);
    };
  }
}
