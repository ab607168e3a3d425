package dev.sluice.daemon.process;

import dev.sluice.linux.FileError;
import dev.sluice.linux.state.AtomicFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * The pid file: written by rename, removed only while it is still ours. Commands find the process
 * of a hanging daemon by it.
 */
public final class PidFile implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(PidFile.class.getName());

  /** Interval of tries on a full disk. */
  private static final long RETRY_NANOS = 1_000_000_000L;

  private final Path path;
  private final String content;
  private boolean closed;

  /** Identifies the file that we wrote; null: none yet. */
  private @Nullable Stamp written;

  /** Identifies a version of a file. */
  private record Stamp(Object key, FileTime changed) {
    static @Nullable Stamp of(Path path) {
      try {
        var facts =
            Files.readAttributes(path, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
        return new Stamp(facts.fileKey(), facts.lastModifiedTime());
      } catch (IOException e) {
        return null;
      }
    }
  }

  private PidFile(Path path, String content) {
    this.path = path;
    this.content = content;
  }

  /**
   * Writes our pid, and replaces any stale file. A full disk does not prevent the start: a dead
   * daemon's pid, which another process may have by now, is removed, and ours is written when there
   * is room.
   *
   * @throws AccessDeniedException without permission: then more will be missing
   */
  public static PidFile write(Path path) throws IOException {
    Path absolute = path.toAbsolutePath();
    Path directory = absolute.getParent();
    if (directory != null) {
      Files.createDirectories(directory);
    }
    var file = new PidFile(absolute, ProcessHandle.current().pid() + "\n");
    try {
      file.write();
    } catch (AccessDeniedException e) {
      throw e;
    } catch (IOException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "runs without the pid file {0} for now: {1}; use -p to choose another path",
          absolute,
          FileError.reason(e));
      Thread _ = Thread.ofVirtual().name("sluice-pid-file").start(file::writeLater);
    }
    return file;
  }

  private void write() throws IOException {
    replace();
    written = Stamp.of(path);
  }

  private void replace() throws IOException {
    try {
      AtomicFile.write(path, content, "rw-r--r--");
    } catch (AccessDeniedException e) {
      throw e;
    } catch (IOException e) {
      if (!Files.isRegularFile(path, LinkOption.NOFOLLOW_LINKS)) {
        throw e;
      }
      // The room of the stale file may be enough.
      Files.delete(path);
      AtomicFile.write(path, content, "rw-r--r--");
    }
  }

  /** Writes several; closing the result removes them, and so does a failure. */
  public static Closeable writeAll(List<Path> paths) throws IOException {
    List<PidFile> files = new ArrayList<>();
    Closeable all =
        () -> {
          for (PidFile file : files) {
            file.close();
          }
        };
    try {
      for (Path path : paths) {
        files.add(write(path));
      }
    } catch (IOException e) {
      all.close();
      throw e;
    }
    return all;
  }

  private void writeLater() {
    do {
      LockSupport.parkNanos(RETRY_NANOS);
    } while (!isSettled());
  }

  /** Tries again; returns whether no further try is needed. */
  private synchronized boolean isSettled() {
    if (closed) {
      return true;
    }
    try {
      write();
    } catch (IOException e) {
      return false;
    }
    LOG.log(System.Logger.Level.INFO, "{0} is written now", path);
    return true;
  }

  @Override
  public synchronized void close() throws IOException {
    closed = true;
    // Without reading it: with -p it may be where others write, and a pipe of theirs would block.
    if (written != null && written.equals(Stamp.of(path))) {
      Files.delete(path);
    }
  }
}
