package dev.sluice.linux.process;

import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Holds the umask from the configuration, which applies to scripts and to files that sluice creates
 * for other programs, such as dumps. The process's own umask is not changed, so the setting cannot
 * alter the permissions of sluice's keys, sockets and stored state. The daemon sets it at start and
 * on each reload. Thread-safe.
 */
public final class Umask {
  private static volatile @Nullable Integer mask;

  private Umask() {}

  /** Sets the umask. Null means that none is configured. */
  public static void set(@Nullable Integer bits) {
    mask = bits;
  }

  /**
   * Returns the permissions for a new file.
   *
   * @param basePermissions the permissions from which the umask is subtracted, such as {@code
   *     rw-r--r--}
   * @param defaultPermissions the permissions to use if no umask is configured
   */
  public static Set<PosixFilePermission> permissions(
      String basePermissions, String defaultPermissions) {
    Integer bits = mask;
    if (bits == null) {
      return PosixFilePermissions.fromString(defaultPermissions);
    }
    char[] left = basePermissions.toCharArray();
    for (int i = 0; i < left.length; i++) {
      if ((bits & (1 << (left.length - 1 - i))) != 0) {
        left[i] = '-';
      }
    }
    return PosixFilePermissions.fromString(new String(left));
  }

  /** Returns the shell's command that sets the umask, if one is configured. */
  static Optional<String> shellCommand() {
    return Optional.ofNullable(mask).map(bits -> "umask 0" + Integer.toOctalString(bits));
  }
}
