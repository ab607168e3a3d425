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
 * Writes the daemon's pid file, and removes it on close. Commands use the file to find the process
 * of a daemon that hangs.
 *
 * <p>The file is written atomically by a rename, and is removed only if no other process has
 * replaced it. The main thread writes and closes the file. If the disk is full, a virtual thread
 * retries the write every second.
 */
public final class PidFile implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(PidFile.class.getName());

  /** The interval between attempts to write to a full disk. */
  private static final long RETRY_INTERVAL_NANOS = 1_000_000_000L;

  private final Path path;
  private final String content;
  private boolean closed;

  /** Identifies the file that this process wrote, or is null if none has been written yet. */
  private @Nullable FileVersion writtenVersion;

  /** Identifies a version of a file by its inode and its modification time. */
  private record FileVersion(Object key, FileTime changed) {
    static @Nullable FileVersion of(Path path) {
      try {
        var attributes =
            Files.readAttributes(path, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
        return new FileVersion(attributes.fileKey(), attributes.lastModifiedTime());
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
   * Writes this process's pid, replacing any stale file. A full disk does not prevent the start:
   * the stale file is removed, because another process may have reused its pid, and the new file is
   * written when there is free space.
   *
   * @throws AccessDeniedException if permission is denied, in which case the daemon will lack other
   *     permissions too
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
      Thread _ = Thread.ofVirtual().name("sluice-pid-file").start(file::retryUntilWritten);
    }
    return file;
  }

  private void write() throws IOException {
    replace();
    writtenVersion = FileVersion.of(path);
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
      // Deleting the stale file may free enough space.
      Files.delete(path);
      AtomicFile.write(path, content, "rw-r--r--");
    }
  }

  /**
   * Writes several pid files. Closing the result removes them all. If one write fails, the files
   * written so far are removed.
   */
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

  private void retryUntilWritten() {
    do {
      LockSupport.parkNanos(RETRY_INTERVAL_NANOS);
    } while (!retryWrite());
  }

  /** Tries to write the file again, and returns whether no further attempt is needed. */
  private synchronized boolean retryWrite() {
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
    // Compare attributes instead of reading the file. With -p it may be in a directory where others
    // can write, and reading a named pipe that they have put there would block.
    if (writtenVersion != null && writtenVersion.equals(FileVersion.of(path))) {
      Files.delete(path);
    }
  }
}
