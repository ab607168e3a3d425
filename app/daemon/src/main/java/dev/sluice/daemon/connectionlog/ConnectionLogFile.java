package dev.sluice.daemon.connectionlog;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.linux.FileError;
import dev.sluice.linux.Wording;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Appends lines to one file of the connection log, and keeps track of write errors and lost lines.
 * The file is reopened for each write, so log rotation needs no signal.
 *
 * <p>Only the connection log's thread writes, through {@link ConnectionLogWriter}. Any thread may
 * call {@link #problem}.
 */
final class ConnectionLogFile {
  /**
   * How long to wait before recreating a file that has disappeared. logrotate renames the file and
   * then creates a new one, and complains if the new one already exists.
   */
  private static final long ROTATION_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /**
   * The log leaves a twentieth of its file system free for other programs, but at most this much.
   */
  private static final long MAX_RESERVE_BYTES = 256L << 20;

  private final Path path;
  private final LostLogLineCounter loss = new LostLogLineCounter();
  private boolean opened;

  /**
   * False at the start and after a failed write. In both cases the file may end in the middle of a
   * line.
   */
  private volatile boolean lastWriteSucceeded;

  /** Whether the last attempt to open the file failed. */
  private volatile boolean unusable;

  private volatile String lastError = "";

  ConnectionLogFile(Path path) {
    this.path = path;
  }

  /**
   * Creates the file if it has not been opened yet, so that an unusable path is reported before the
   * first connection arrives.
   */
  void probe(long nowNanos) {
    if (!opened) {
      int _ = append(new byte[0], nowNanos);
    }
  }

  /** Appends complete lines, and returns how many of them could not be written. */
  int append(byte[] lines, long nowNanos) {
    ByteBuffer buffer = ByteBuffer.wrap(lines);
    try (FileChannel file = open()) {
      if (lines.length > 0) {
        requireReserve();
      }
      if (!lastWriteSucceeded) {
        terminatePartialLine(file);
      }
      write(file, buffer);
      lastWriteSucceeded = true;
      return 0;
    } catch (IOException e) {
      lastWriteSucceeded = false;
      lastError = FileError.reason(e);
      unusable = !opened;
      int lost = 0;
      for (int i = buffer.position(); i < lines.length; i++) {
        lost += lines[i] == '\n' ? 1 : 0;
      }
      loss.add(lost, nowNanos);
      return lost;
    }
  }

  private void requireReserve() throws IOException {
    // A file system that does not report its size has a reserve of 0.
    long reserve = Math.min(MAX_RESERVE_BYTES, path.toFile().getTotalSpace() / 20);
    if (path.toFile().getUsableSpace() < reserve) {
      throw new IOException(
          "it pauses while less than %.1f MB of its file system are free"
              .formatted(reserve / (double) (1 << 20)));
    }
  }

  private FileChannel open() throws IOException {
    if (opened && !Files.exists(path, NOFOLLOW_LINKS)) {
      LockSupport.parkNanos(ROTATION_WAIT_NANOS);
    }
    opened = false;
    Path folder = path.getParent();
    if (folder != null && Files.notExists(folder, NOFOLLOW_LINKS)) {
      Path _ = Files.createDirectories(folder, mode("rwxr-x---"));
    }
    if (Files.isSymbolicLink(path)) {
      throw new IOException("it is a symbolic link, which sluice does not follow");
    }
    FileError.requireRegularFile(path);
    var file =
        FileChannel.open(path, Set.of(CREATE, WRITE, APPEND, NOFOLLOW_LINKS), mode("rw-r-----"));
    opened = true;
    unusable = false;
    return file;
  }

  private static FileAttribute<?> mode(String permissions) {
    return PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions));
  }

  /**
   * Appends a newline if the file does not end with one. A crash or a power failure may have left a
   * partial line, which must not corrupt the next line.
   */
  private void terminatePartialLine(FileChannel file) throws IOException {
    ByteBuffer last = ByteBuffer.allocate(1);
    try (FileChannel in = FileChannel.open(path, READ, NOFOLLOW_LINKS)) {
      if (in.read(last, Math.max(0, in.size() - 1)) == 1 && last.get(0) != '\n') {
        write(file, last.put(0, (byte) '\n').rewind());
      }
    }
  }

  /**
   * Writes all lines. If the disk fills up in the middle of a line, this method truncates the
   * partial line, so that it does not corrupt the next line.
   */
  private static void write(FileChannel file, ByteBuffer lines) throws IOException {
    try {
      while (lines.hasRemaining()) {
        int _ = file.write(lines);
      }
    } catch (IOException e) {
      int end = lines.position();
      while (end > 0 && lines.get(end - 1) != '\n') {
        end--;
      }
      FileChannel _ = file.truncate(Math.max(0, file.size() - (lines.position() - end)));
      throw e;
    }
  }

  /** Returns the file's problem, or null if the file is usable and has not lost lines recently. */
  @Nullable Problem problem(long nowNanos) {
    long lost = loss.lines(nowNanos);
    if (!unusable && lost == 0) {
      return null;
    }
    String fact = lost == 0 ? "cannot be opened" : "has lost " + Wording.count(lost, "line");
    return ProblemCode.CONNECTION_LOG_INCOMPLETE.of(
        Subject.of(Subject.Kind.FILE, path.toString()),
        "connection_log "
            + path
            + " "
            + fact
            + ": "
            + lastError
            + (lastWriteSucceeded ? "; it is being written again" : ""));
  }
}
