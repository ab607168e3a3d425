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
import java.util.Set;

/**
 * Where a path leads, as far as only root and the calling user decide that. In a folder that
 * another user may write to, what a name stands for can change between any two looks.
 */
public final class TrustedPath {
  private static final Path TOP = Path.of("/");
  private static final int STICKY = 01000;
  private static final int WRITABLE_BY_ALL = 02;
  private static final int WRITABLE_BY_GROUP = 020;

  /** The most symbolic links that the kernel follows (path_resolution(7)). */
  private static final int MOST_LINKS = 40;

  private TrustedPath() {}

  /** Somebody else decides where a path leads. */
  public static final class ForeignPathException extends IOException {
    private static final long serialVersionUID = 1L;

    private ForeignPathException(String reason) {
      super(reason);
    }
  }

  /**
   * Follows a path as the kernel does. What does not exist yet belongs to nobody. Groups must not
   * write to it either, but for those that are a trusted user's own.
   *
   * @return without links
   * @throws ForeignPathException names the part and its owner: "/tmp/a belongs to bob"
   */
  public static Path of(Path path) throws IOException {
    return follow(TOP, path, true);
  }

  /**
   * Follows a path for a process with another root directory. The members of its groups are not
   * known here, so groups may write.
   *
   * @param root what the path and absolute links in it begin at
   * @return below {@code root}
   */
  public static Path of(Path root, Path path) throws IOException {
    return follow(root, path, false);
  }

  private static Path follow(Path root, Path path, boolean groups) throws IOException {
    // In a user namespace, root of the machine may have no number but that of "nobody".
    Set<Object> trusted = Set.copyOf(List.of(0, Accounts.effectiveUid(), owner(TOP)));
    Deque<Path> ahead = new ArrayDeque<>();
    path.toAbsolutePath().forEach(ahead::add);
    Path at = root;
    int links = 0;
    while (!ahead.isEmpty()) {
      Path name = ahead.pop();
      if (name.toString().equals("..")) {
        Path above = at.equals(root) ? null : at.getParent();
        at = above == null ? root : above;
        continue;
      }
      Path next = at.resolve(name).normalize();
      Map<String, Object> facts;
      try {
        facts = Files.readAttributes(next, "unix:uid,mode", LinkOption.NOFOLLOW_LINKS);
      } catch (NoSuchFileException e) {
        at = next;
        continue;
      }
      if (!trusted.contains(facts.get("uid"))) {
        throw new ForeignPathException(
            next + " belongs to " + Files.getOwner(next, LinkOption.NOFOLLOW_LINKS).getName());
      }
      if (Files.isSymbolicLink(next)) {
        if (++links > MOST_LINKS) {
          throw new IOException("too many symbolic links in " + path);
        }
        Path target = Files.readSymbolicLink(next);
        at = target.isAbsolute() ? root : at;
        for (int i = target.getNameCount() - 1; i >= 0; i--) {
          ahead.push(target.getName(i));
        }
        continue;
      }
      int mode = facts.get("mode") instanceof Integer bits ? bits : 0;
      // Others cannot replace in a sticky folder what is not theirs.
      boolean passed = !ahead.isEmpty() && (mode & STICKY) != 0;
      if ((mode & WRITABLE_BY_ALL) != 0 && !passed) {
        throw new ForeignPathException("every user may write to " + next);
      }
      if (groups && (mode & WRITABLE_BY_GROUP) != 0 && !passed) {
        demandPrivateGroup(next, trusted);
      }
      at = next;
    }
    return at;
  }

  /**
   * Where each user has a group of his own, it has his name, and a umask that lets it write is
   * usual (pam_umask(8)).
   */
  private static void demandPrivateGroup(Path path, Set<Object> trusted) throws IOException {
    Object gid = Files.getAttribute(path, "unix:gid");
    String name = Files.readAttributes(path, PosixFileAttributes.class).group().getName();
    // Without an entry, as in containers, the number is the name.
    Object namesake =
        name.equals(gid.toString()) ? gid : Accounts.user(name).map(Accounts.User::uid).orElse(-1);
    if (!trusted.contains(namesake)) {
      throw new ForeignPathException("group " + name + " may write to " + path);
    }
  }

  private static Object owner(Path path) throws IOException {
    return Files.getAttribute(path, "unix:uid");
  }
}
