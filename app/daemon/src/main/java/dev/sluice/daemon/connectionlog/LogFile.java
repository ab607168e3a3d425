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
 * One file of the log. It is opened for each write, so a rotation needs no signal. One thread
 * writes; any may ask for the problem.
 */
final class LogFile {
  /** logrotate renames the file and then creates the next, and complains if that is there. */
  private static final long ROTATION_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private final Path path;
  private final RecentLoss loss = new RecentLoss();
  private boolean opened;

  /** False at the start and after a failure: the file may end in the middle of a line. */
  private volatile boolean whole;

  private volatile boolean unusable;
  private volatile String reason = "";

  LogFile(Path path) {
    this.path = path;
  }

  /** Creates the file, or finds out why that is impossible, without waiting for a client. */
  void probe(long nowNanos) {
    if (!opened) {
      int _ = append(new byte[0], nowNanos);
    }
  }

  /** Appends whole lines, and returns how many of them were lost. */
  int append(byte[] lines, long nowNanos) {
    ByteBuffer rest = ByteBuffer.wrap(lines);
    try (FileChannel file = open()) {
      if (!whole) {
        endTornLine(file);
      }
      write(file, rest);
      whole = true;
      return 0;
    } catch (IOException e) {
      whole = false;
      reason = FileError.reason(e);
      unusable = !opened;
      int lost = 0;
      for (int i = rest.position(); i < lines.length; i++) {
        lost += lines[i] == '\n' ? 1 : 0;
      }
      loss.add(lost, nowNanos);
      return lost;
    }
  }

  private FileChannel open() throws IOException {
    if (opened && !Files.exists(path, NOFOLLOW_LINKS)) {
      LockSupport.parkNanos(ROTATION_NANOS);
    }
    opened = false;
    Path folder = path.getParent();
    if (folder != null && Files.notExists(folder, NOFOLLOW_LINKS)) {
      Path _ = Files.createDirectories(folder, mode("rwxr-x---"));
    }
    if (Files.isSymbolicLink(path)) {
      throw new IOException("it is a symbolic link, which sluice does not follow");
    }
    FileError.demandRegular(path);
    var file =
        FileChannel.open(path, Set.of(CREATE, WRITE, APPEND, NOFOLLOW_LINKS), mode("rw-r-----"));
    opened = true;
    unusable = false;
    return file;
  }

  private static FileAttribute<?> mode(String permissions) {
    return PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions));
  }

  /** A crash or a power cut may have left part of a line, which must not spoil the next one. */
  private void endTornLine(FileChannel file) throws IOException {
    ByteBuffer last = ByteBuffer.allocate(1);
    try (FileChannel in = FileChannel.open(path, READ, NOFOLLOW_LINKS)) {
      if (in.read(last, Math.max(0, in.size() - 1)) == 1 && last.get(0) != '\n') {
        write(file, last.put(0, (byte) '\n').rewind());
      }
    }
  }

  /** A disk that fills up takes part of a line, which would spoil the next one, too. */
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

  /** Null: the file is usable, and has lost nothing lately. */
  @Nullable Problem problem(long nowNanos) {
    long lost = loss.lines(nowNanos);
    if (!unusable && lost == 0) {
      return null;
    }
    String fact = lost == 0 ? "cannot be opened" : "has lost " + RecentLoss.text(lost);
    return ProblemCode.CONNECTION_LOG_INCOMPLETE.of(
        Subject.of(Subject.Kind.FILE, path.toString()),
        "connection_log "
            + path
            + " "
            + fact
            + ": "
            + reason
            + (whole ? "; it is being written again" : ""));
  }
}
