package dev.sluice.linux.loop;

import static dev.sluice.linux.Sys.address;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT_UNALIGNED;

import dev.sluice.linux.CFunction;
import dev.sluice.linux.Errno;
import dev.sluice.linux.Fd;
import dev.sluice.linux.Sys;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.ThreadBuffers;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reports changes of files with inotify(7), for tracked files and file-based health checks.
 *
 * <p>It watches each file's directory rather than the file. A file may therefore be written in
 * place, replaced by a rename as editors do, removed, or created later, even together with its
 * directory. A symbolic link also counts as changed when another link in its directory is replaced,
 * which is how Kubernetes publishes files.
 *
 * <p>Register {@link #fd} with an event loop, and call {@link #drain} when it is readable. The
 * descriptor is non-blocking, but {@link #add} and {@link #drain} access the file system, so they
 * are not for a thread that must never block. One thread at a time may use it.
 */
public final class FileWatch implements AutoCloseable {
  /** The kind of a change. */
  public enum Kind {
    /** The file has new content. */
    CHANGED,
    /** The file was deleted or renamed. */
    REMOVED,
    /** The inotify queue overflowed, so the file may have changed and must be read again. */
    UNKNOWN
  }

  /** A change of a file. */
  public record Change(Path file, Kind kind) {}

  private static final int IN_CLOSE_WRITE = 0x8;
  private static final int IN_MOVED_FROM = 0x40;
  private static final int IN_MOVED_TO = 0x80;
  private static final int IN_CREATE = 0x100;
  private static final int IN_DELETE = 0x200;
  private static final int IN_MOVE_SELF = 0x800;
  private static final int IN_Q_OVERFLOW = 0x4000;
  private static final int IN_IGNORED = 0x8000;
  private static final int IN_ONLYDIR = 0x0100_0000;
  private static final int MASK =
      IN_CLOSE_WRITE
          | IN_MOVED_FROM
          | IN_MOVED_TO
          | IN_CREATE
          | IN_DELETE
          | IN_MOVE_SELF
          | IN_ONLYDIR;

  /** The size of {@code struct inotify_event} before the name: wd, mask, cookie and len. */
  private static final int EVENT_HEADER_BYTES = 16;

  private static final int BUFFER = 16 * 1024;

  private static final CFunction INIT = Sys.bind("inotify_init1");
  private static final CFunction ADD = Sys.bind("inotify_add_watch");
  private static final CFunction REMOVE = Sys.bind("inotify_rm_watch");

  /**
   * A watched directory, and the watched files that are in it or whose missing parent directories
   * would appear in it.
   */
  private record Folder(Path path, Set<Path> files) {}

  private final Arena arena = Arena.ofShared();
  private final MemorySegment in = arena.allocate(BUFFER, 8);
  private final Map<Integer, Folder> folders = new HashMap<>();
  private final Set<Path> files = new LinkedHashSet<>();
  private final int fd;
  private boolean closed;

  private FileWatch(int fd) {
    this.fd = fd;
  }

  /** Creates an instance that watches no files yet. */
  public static FileWatch open() {
    return new FileWatch(init());
  }

  /** Creates a non-blocking inotify instance and returns its descriptor. */
  static int init() {
    Sys.CallState errno = ThreadBuffers.current().errno;
    int fd = INIT.call(errno, Fd.O_NONBLOCK | Fd.O_CLOEXEC);
    return (int) errno.orThrow(fd, "inotify_init1", "watch files");
  }

  /** The descriptor, for {@link EventLoop#watch}. */
  public int fd() {
    return fd;
  }

  /** Watches a file that may not exist yet; its present content is not reported. */
  public void add(Path file) {
    Path absolute = file.toAbsolutePath().normalize();
    if (absolute.getParent() == null) {
      throw new IllegalArgumentException("not a file: " + file);
    }
    if (files.add(absolute)) {
      arm(absolute);
    }
  }

  /** Stops watching a file. */
  public void remove(Path file) {
    Path absolute = file.toAbsolutePath().normalize();
    if (files.remove(absolute)) {
      disarm(absolute);
    }
  }

  /** Watches the file's folder, or the nearest one above it that exists. */
  private void arm(Path file) {
    Path armed = null;
    while (true) {
      Path folder = folderOf(file);
      if (folder.equals(armed)) {
        return;
      }
      disarm(file);
      int wd = watch(fd, folder, MASK);
      if (wd >= 0) {
        folders.computeIfAbsent(wd, _ -> new Folder(folder, new HashSet<>())).files().add(file);
        // Loop once more, to find a directory that was created between the check and the watch.
        armed = folder;
      } else if (wd != -Errno.ENOENT && wd != -Errno.ENOTDIR) {
        throw new SyscallException("inotify_add_watch", -wd, "watch " + file + " for changes");
      }
    }
  }

  private static Path folderOf(Path file) {
    Path folder = file.getParent();
    while (folder != null && !Files.isDirectory(folder)) {
      folder = folder.getParent();
    }
    return folder == null ? Path.of("/") : folder;
  }

  /**
   * Adds an inotify watch for a file or directory. Returns the watch descriptor, or {@code -errno}.
   */
  static int watch(int fd, Path folder, int mask) {
    Sys.CallState errno = ThreadBuffers.current().errno;
    try (var confined = Arena.ofConfined()) {
      MemorySegment name = confined.allocateFrom(folder.toString());
      int wd = ADD.call(errno, fd, address(name), mask);
      return (int) errno.orNegativeErrno(wd);
    }
  }

  private void disarm(Path file) {
    for (Map.Entry<Integer, Folder> entry : List.copyOf(folders.entrySet())) {
      if (entry.getValue().files().remove(file) && entry.getValue().files().isEmpty()) {
        folders.remove(entry.getKey());
        unwatch(entry.getKey());
      }
    }
  }

  private void unwatch(int wd) {
    int _ = REMOVE.call(ThreadBuffers.current().errno, fd, wd);
  }

  /** Reports every waiting change in order; a file may be reported several times. */
  public void drain(Consumer<Change> to) {
    while (true) {
      int n = Fd.read(fd, in, BUFFER);
      if (n == -Errno.EINTR) {
        continue;
      }
      if (n <= 0) {
        return;
      }
      int at = 0;
      while (at + EVENT_HEADER_BYTES <= n) {
        int length = in.get(JAVA_INT_UNALIGNED, at + 12L);
        handleEvent(
            in.get(JAVA_INT_UNALIGNED, at),
            in.get(JAVA_INT_UNALIGNED, at + 4L),
            name(at, length),
            to);
        at += EVENT_HEADER_BYTES + length;
      }
    }
  }

  private String name(int at, int length) {
    byte[] bytes = new byte[length];
    MemorySegment.copy(in, JAVA_BYTE, at + (long) EVENT_HEADER_BYTES, bytes, 0, length);
    int end = 0;
    while (end < length && bytes[end] != 0) {
      end++;
    }
    return new String(bytes, 0, end, StandardCharsets.UTF_8);
  }

  private void handleEvent(int wd, int mask, String name, Consumer<Change> to) {
    if ((mask & IN_Q_OVERFLOW) != 0) {
      for (Path file : List.copyOf(files)) {
        arm(file);
        to.accept(new Change(file, Kind.UNKNOWN));
      }
      return;
    }
    Folder folder = folders.get(wd);
    if (folder == null) {
      return;
    }
    if ((mask & (IN_IGNORED | IN_MOVE_SELF)) != 0) {
      onDirectoryLost(wd, folder, (mask & IN_MOVE_SELF) != 0, to);
      return;
    }
    Path changed = folder.path().resolve(name);
    for (Path file : List.copyOf(folder.files())) {
      if (file.equals(changed)) {
        Kind kind = kind(file, mask);
        if (kind != null) {
          to.accept(new Change(file, kind));
        }
      } else if (folder.path().equals(file.getParent())) {
        if ((mask & (IN_MOVED_TO | IN_CREATE)) != 0
            && Files.isSymbolicLink(file)
            && Files.isSymbolicLink(changed)) {
          to.accept(new Change(file, Kind.CHANGED));
        }
      } else if (file.startsWith(changed) && (mask & (IN_MOVED_TO | IN_CREATE)) != 0) {
        arm(file);
        if (Files.exists(file)) {
          to.accept(new Change(file, Kind.CHANGED));
        }
      }
    }
  }

  /**
   * Returns the change that an event about the file itself stands for, or null if there is nothing
   * to report yet.
   */
  private static @Nullable Kind kind(Path file, int mask) {
    if ((mask & (IN_MOVED_FROM | IN_DELETE)) != 0) {
      return Kind.REMOVED;
    }
    // A newly created file is still empty, so wait until its writer closes it. A new link is
    // complete at once.
    boolean complete = (mask & (IN_CLOSE_WRITE | IN_MOVED_TO)) != 0 || isLink(file);
    return complete ? Kind.CHANGED : null;
  }

  private static boolean isLink(Path file) {
    try {
      return Files.isSymbolicLink(file)
          || (int) Files.getAttribute(file, "unix:nlink", LinkOption.NOFOLLOW_LINKS) > 1;
    } catch (IOException e) {
      return false; // The file is gone again, and a later event reports that.
    }
  }

  /**
   * Handles a watched directory that was removed, unmounted or renamed, by watching its files
   * again.
   */
  private void onDirectoryLost(int wd, Folder folder, boolean renamed, Consumer<Change> to) {
    folders.remove(wd);
    if (renamed) {
      unwatch(wd);
    }
    for (Path file : folder.files()) {
      arm(file);
      if (folder.path().equals(file.getParent())) {
        to.accept(new Change(file, Files.exists(file) ? Kind.CHANGED : Kind.REMOVED));
      }
    }
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      Fd.close(fd);
      arena.close();
    }
  }
}
