package dev.sluice.linux.loop;

import static dev.sluice.linux.Sys.address;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.linux.CFunction;
import dev.sluice.linux.Capabilities;
import dev.sluice.linux.Capability;
import dev.sluice.linux.Errno;
import dev.sluice.linux.Fd;
import dev.sluice.linux.Sys;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.ThreadBuffers;
import dev.sluice.linux.UnixAccounts;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.Map;
import java.util.Set;

/**
 * The writing end of a named pipe (fifo(7)), through which the daemon sends notifications to other
 * programs, as with keepalived's {@code notify_fifo}. The pipe is opened for reading too, so
 * opening it needs no reader, and written data stays in it until a reader arrives. Writes never
 * block. One thread at a time may use it.
 */
public final class NamedPipe implements AutoCloseable {
  /** PIPE_BUF: a write of up to this many bytes is atomic. */
  public static final int MAX_WRITE_BYTES = 4096;

  private static final int O_RDWR = 2;

  /** O_NOFOLLOW is one of the few flags whose value differs on AArch64. */
  private static final int O_NOFOLLOW =
      System.getProperty("os.arch").equals("aarch64") ? 0x8000 : 0x20000;

  private static final int S_IFMT = 0xf000;
  private static final int S_IFIFO = 0x1000;

  private static final CFunction MKFIFO = Sys.bind("mkfifo");

  private final Arena arena = Arena.ofShared();
  private final MemorySegment buffer = arena.allocate(MAX_WRITE_BYTES);
  private final Path path;
  private final boolean created;
  private final int fd;
  private boolean closed;

  private NamedPipe(Path path, boolean created, int fd) {
    this.path = path;
    this.created = created;
    this.fd = fd;
  }

  /**
   * Opens the pipe, and creates it if it does not exist. As in keepalived, an existing pipe must
   * belong to the given owner or to this process's user, because another user could read the
   * notifications.
   *
   * @param permissions the permissions of a newly created pipe
   * @param uid the owner, which is set on a new pipe if this process has CAP_CHOWN, or -1 for this
   *     process's user
   * @param gid the group of a new pipe, or -1 for this process's group
   * @throws IOException if something else has this path, or the pipe cannot be created
   */
  public static NamedPipe open(Path path, Set<PosixFilePermission> permissions, int uid, int gid)
      throws IOException {
    boolean created = make(path);
    if (!isPipe(path, LinkOption.NOFOLLOW_LINKS)) {
      throw new IOException(
          path + " exists and is not a named pipe: remove it, or choose another path");
    }
    int fd;
    try {
      fd =
          Fd.Open.file(
              path.toString(), O_RDWR | Fd.O_NONBLOCK | O_NOFOLLOW, "open the pipe " + path);
    } catch (SyscallException e) {
      throw new IOException(e.getMessage(), e);
    }
    try {
      // Check the open descriptor, because the path may refer to another file by now.
      Path opened = Path.of("/proc/self/fd/" + fd);
      if (!isPipe(opened)) {
        throw new IOException(path + " was replaced while it was opened: reload to try again");
      }
      Object owner = Files.getAttribute(opened, "unix:uid");
      if (!owner.equals(uid) && !owner.equals(UnixAccounts.effectiveUid())) {
        throw new IOException(
            path
                + " exists and belongs to "
                + Files.getOwner(opened).getName()
                + ", who is not allowed to read the notifications: remove it, or write that user's name after the path");
      }
      if (created) {
        Path _ = Files.setPosixFilePermissions(opened, permissions);
        if (Capabilities.has(Capability.CHOWN)) {
          setOwnerAttribute(opened, "unix:uid", uid);
          setOwnerAttribute(opened, "unix:gid", gid);
        }
      }
    } catch (IOException | RuntimeException e) {
      Fd.close(fd);
      throw e;
    }
    return new NamedPipe(path, created, fd);
  }

  private static boolean make(Path path) throws IOException {
    Sys.CallState errno = ThreadBuffers.current().errno;
    try (Arena arena = Arena.ofConfined()) {
      int result = MKFIFO.call(errno, address(arena.allocateFrom(path.toString())), 0600);
      if (result < 0 && errno.errno() == Errno.EEXIST) {
        return false;
      }
      long _ = errno.orThrow(result, "mkfifo", "make the pipe " + path);
      return true;
    } catch (SyscallException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  private static void setOwnerAttribute(Path path, String attribute, int id) throws IOException {
    if (id >= 0) {
      Path _ = Files.setAttribute(path, attribute, id);
    }
  }

  private static boolean isPipe(Path path, LinkOption... options) throws IOException {
    Map<String, Object> facts = Files.readAttributes(path, "unix:mode", options);
    return facts.get("mode") instanceof Integer mode && (mode & S_IFMT) == S_IFIFO;
  }

  /**
   * Writes all of the bytes atomically, or none of them.
   *
   * @return false if nothing was written because the pipe is full
   */
  public boolean write(byte[] bytes) throws IOException {
    if (bytes.length > MAX_WRITE_BYTES) {
      throw new IllegalArgumentException(
          bytes.length + " bytes are too many for one atomic write to a pipe");
    }
    MemorySegment.copy(bytes, 0, buffer, JAVA_BYTE, 0, bytes.length);
    int n = Fd.write(fd, buffer, bytes.length);
    if (n == -Errno.EAGAIN || n == -Errno.EINTR) {
      return false;
    }
    if (n < 0) {
      throw new IOException("cannot write to the pipe " + path + ": " + Errno.text(-n));
    }
    return true;
  }

  /** Returns whether {@link #open} created the pipe. */
  public boolean created() {
    return created;
  }

  /** The path of the pipe. */
  public Path path() {
    return path;
  }

  /** Closes the pipe. Unread data is lost unless a reader has the pipe open. */
  @Override
  public void close() {
    if (!closed) {
      closed = true;
      Fd.close(fd);
      arena.close();
    }
  }
}
