package dev.sluice.linux;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Resolves a path and verifies that only root and the calling user control every component of it.
 * This protects a privileged process against symlink and rename attacks: in a directory that
 * another user may write to, a name can be replaced between checking it and using it.
 *
 * <p>The daemon checks its runtime directory this way, and the command line checks files that it
 * installs for use at boot. The methods read the file system on the calling thread.
 */
public final class TrustedPath {
  private static final Path TOP = Path.of("/");
  private static final int STICKY = 01000;
  private static final int WRITABLE_BY_ALL = 02;
  private static final int WRITABLE_BY_GROUP = 020;

  /** The maximum number of symbolic links that the kernel follows (path_resolution(7)). */
  private static final int MAX_SYMLINKS = 40;

  private TrustedPath() {}

  /** Thrown when another user controls a component of a path. */
  public static final class ForeignPathException extends IOException {
    private static final long serialVersionUID = 1L;

    private ForeignPathException(String reason) {
      super(reason);
    }
  }

  /**
   * Resolves a path as the kernel does, and checks each component. Components that do not exist yet
   * are accepted. Write permission for a group is accepted only for the private group of a trusted
   * user.
   *
   * @return the path without symbolic links
   * @throws ForeignPathException with the offending component and its owner, such as "/tmp/a
   *     belongs to bob"
   */
  public static Path of(Path path) throws IOException {
    return follow(TOP, path, true);
  }

  /**
   * Resolves and checks a path for a process that has another root directory. Write permission for
   * a group is accepted, because the members of that system's groups are unknown here.
   *
   * @param root the directory at which the path and any absolute symbolic links start
   * @return the resolved path, which is below {@code root}
   */
  public static Path of(Path root, Path path) throws IOException {
    return follow(root, path, false);
  }

  private static Path follow(Path root, Path path, boolean checkGroupWrite) throws IOException {
    // In a user namespace, the host's root may appear as "nobody", so the owner of / is trusted
    // too.
    Set<Object> trusted = Set.copyOf(List.of(0, owner(TOP)));
    Deque<Path> remaining = new ArrayDeque<>();
    path.toAbsolutePath().forEach(remaining::add);
    Path at = root;
    int links = 0;
    while (!remaining.isEmpty()) {
      Path name = remaining.pop();
      if (name.toString().equals("..")) {
        Path above = at.equals(root) ? null : at.getParent();
        at = above == null ? root : above;
        continue;
      }
      Path next = at.resolve(name).normalize();
      Map<String, Object> attributes;
      try {
        attributes = Files.readAttributes(next, "unix:uid,mode", LinkOption.NOFOLLOW_LINKS);
      } catch (NoSuchFileException e) {
        at = next;
        continue;
      }
      // The first call into the C library takes a third of a command's time, so it comes last.
      Object uid = attributes.get("uid");
      if (!trusted.contains(uid) && !Objects.equals(uid, UnixAccounts.effectiveUid())) {
        throw new ForeignPathException(
            next + " belongs to " + Files.getOwner(next, LinkOption.NOFOLLOW_LINKS).getName());
      }
      if (Files.isSymbolicLink(next)) {
        if (++links > MAX_SYMLINKS) {
          throw new IOException("too many symbolic links in " + path);
        }
        Path target = Files.readSymbolicLink(next);
        at = target.isAbsolute() ? root : at;
        for (int i = target.getNameCount() - 1; i >= 0; i--) {
          remaining.push(target.getName(i));
        }
        continue;
      }
      int mode = attributes.get("mode") instanceof Integer bits ? bits : 0;
      // A writable parent directory is safe if it is sticky, because users cannot replace each
      // other's entries there.
      boolean stickyAncestor = !remaining.isEmpty() && (mode & STICKY) != 0;
      if ((mode & WRITABLE_BY_ALL) != 0 && !stickyAncestor) {
        throw new ForeignPathException("every user may write to " + next);
      }
      if (checkGroupWrite && (mode & WRITABLE_BY_GROUP) != 0 && !stickyAncestor) {
        requirePrivateGroup(next, trusted);
      }
      at = next;
    }
    return at;
  }

  /**
   * Checks that a path's group is the private group of a trusted user. On systems where each user
   * has a private group, that group has the user's name, and a umask that allows group writes is
   * common (pam_umask(8)).
   */
  private static void requirePrivateGroup(Path path, Set<Object> trusted) throws IOException {
    Object gid = Files.getAttribute(path, "unix:gid");
    String name = Files.readAttributes(path, PosixFileAttributes.class).group().getName();
    // A group without a database entry, as in containers, has its GID as its name.
    Object namesake =
        name.equals(gid.toString())
            ? gid
            : UnixAccounts.user(name).map(UnixAccounts.User::uid).orElse(-1);
    if (!trusted.contains(namesake)) {
      throw new ForeignPathException("group " + name + " may write to " + path);
    }
  }

  private static Object owner(Path path) throws IOException {
    return Files.getAttribute(path, "unix:uid");
  }
}
