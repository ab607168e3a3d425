package dev.sluice.config;

/**
 * Facts about a file that script security asks for.
 *
 * @param exists something can be reached under the path
 * @param regular a regular file, symbolic links followed
 * @param directory a directory, symbolic links followed
 * @param executable some execute bit is set
 * @param symbolicLink the last part of the path is a symbolic link
 * @param ownerRoot the owner is root
 * @param writableByOthers someone other than root may write to it (group or world bit, or owner not
 *     root)
 */
public record FileSecurityFacts(
    boolean exists,
    boolean regular,
    boolean directory,
    boolean executable,
    boolean symbolicLink,
    boolean ownerRoot,
    boolean writableByOthers) {

  /** Nothing is there. */
  public static FileSecurityFacts absent() {
    return new FileSecurityFacts(false, false, false, false, false, false, false);
  }

  /** Returns the facts of an executable file that only root may change. */
  public static FileSecurityFacts safeExecutable() {
    return new FileSecurityFacts(true, true, false, true, false, true, false);
  }

  /** Returns the facts of a directory that only root may change. */
  public static FileSecurityFacts safeDirectory() {
    return new FileSecurityFacts(true, false, true, true, false, true, false);
  }
}
