package dev.sluice.linux.process;

import static dev.sluice.linux.Sys.address;

import dev.sluice.linux.Sys;
import dev.sluice.linux.ThreadBuffers;
import dev.sluice.linux.UnixAccounts;
import dev.sluice.linux.UnixAccounts.User;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Lets a command of root act as the user of a daemon that runs without root, until {@link #close}.
 * That user controls the daemon's folders and answers, so a link or a path from there could
 * otherwise make root read, write or run anything. The change affects all threads. For any other
 * caller than root, it does nothing.
 */
public final class DaemonUser implements AutoCloseable {
  /** The user of the confined service. */
  public static final String NAME = "sluice-daemon";

  private static final User NOBODY = new User("nobody", 65_534, 65_534);
  private static final DaemonUser UNCHANGED = new DaemonUser(false);

  private final boolean changed;

  private DaemonUser(boolean changed) {
    this.changed = changed;
  }

  /** Returns whether the confined service's user owns this path, or a folder above it. */
  public static boolean controls(Path path) {
    return Stream.iterate(path.toAbsolutePath(), part -> part != null, Path::getParent)
        .anyMatch(part -> foreignOwner(part).filter(NAME::equals).isPresent());
  }

  /** Returns the name of a file's owner, or empty if that is root or the file is missing. */
  public static Optional<String> foreignOwner(Path path) {
    try {
      return Files.getAttribute(path, "unix:uid", LinkOption.NOFOLLOW_LINKS).equals(0)
          ? Optional.empty()
          : Optional.of(Files.getOwner(path, LinkOption.NOFOLLOW_LINKS).getName());
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  /** Acts as the confined service's user if that user {@link #controls} the path. */
  public static DaemonUser at(Path path) {
    return controls(path) ? named(NAME) : UNCHANGED;
  }

  /** Acts as the owner of a folder, unless that is root. */
  public static DaemonUser owning(Path folder) {
    return foreignOwner(folder).map(DaemonUser::named).orElse(UNCHANGED);
  }

  /** Acts as a user, or as nobody if there is no such account. */
  public static DaemonUser named(String name) {
    if (UnixAccounts.effectiveUid() != 0) {
      return UNCHANGED;
    }
    User user =
        UnixAccounts.user(name)
            .orElse(
                name.matches("\\d{1,9}")
                    ? new User(name, Integer.parseInt(name), NOBODY.gid())
                    : NOBODY);
    Sys.CallState errno = ThreadBuffers.current().errno;
    try (Arena arena = Arena.ofConfined()) {
      long text = address(arena.allocateFrom(user.name()));
      long _ =
          errno.orThrow(
              Sys.bind("initgroups").call(errno, text, user.gid()), "initgroups", "act as " + name);
    }
    setIds("setresgid", user.gid());
    setIds("setresuid", user.uid());
    RootPrivileges.raiseNetworkRights();
    return new DaemonUser(true);
  }

  /** The saved ID stays root's. A program that is started loses it. */
  private static void setIds(String call, int id) {
    Sys.CallState errno = ThreadBuffers.current().errno;
    long _ = errno.orThrow(Sys.bind(call).call(errno, id, id, 0), call, "change to the ID " + id);
  }

  @Override
  public void close() {
    if (changed) {
      setIds("setresuid", 0);
      setIds("setresgid", 0);
    }
  }
}
