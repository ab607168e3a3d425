package dev.sluice.linux.process;

import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The operator's mode mask, for scripts and for the files that are made for other programs. The
 * process keeps its own mask, so that none can open or close its keys, sockets and stored state.
 */
public final class Umask {
  private static volatile @Nullable Integer mask;

  private Umask() {}

  /** Sets it from now on; null: there is none. */
  public static void set(@Nullable Integer bits) {
    mask = bits;
  }

  /**
   * The permissions of a new file.
   *
   * @param most what the mask takes from, as {@code rw-r--r--}
   * @param usual those without a mask
   */
  public static Set<PosixFilePermission> permissions(String most, String usual) {
    Integer bits = mask;
    if (bits == null) {
      return PosixFilePermissions.fromString(usual);
    }
    char[] left = most.toCharArray();
    for (int i = 0; i < left.length; i++) {
      if ((bits & (1 << (left.length - 1 - i))) != 0) {
        left[i] = '-';
      }
    }
    return PosixFilePermissions.fromString(new String(left));
  }

  /** The words that run a command with the mask, which posix_spawn(3) cannot set. */
  static List<String> launcher() {
    Integer bits = mask;
    return bits == null
        ? List.of()
        : List.of("/bin/sh", "-c", "umask 0" + Integer.toOctalString(bits) + "; exec \"$@\"", "sh");
  }
}
