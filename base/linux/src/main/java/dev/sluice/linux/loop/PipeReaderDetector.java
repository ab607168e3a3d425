package dev.sluice.linux.loop;

import dev.sluice.linux.Errno;
import dev.sluice.linux.Fd;
import dev.sluice.linux.SyscallException;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;

/**
 * Finds the other processes that read a named pipe, so that the writer of notifications can detect
 * a new reader. inotify(7) reports that the pipe was opened or closed, and a scan of /proc then
 * shows who has it open.
 *
 * <p>A reader is identified by its process group (proc(5)), or by its session if it has a terminal.
 * A shell that reopens the pipe for each line, or runs a new {@code cat} each time, thus counts as
 * one reader.
 *
 * <p>Register the non-blocking {@link #fd} with an event loop, and call {@link #changed} when it is
 * readable. One thread at a time may use it.
 */
public final class PipeReaderDetector implements AutoCloseable {
  private static final int IN_CLOSE = 0x8 | 0x10;
  private static final int IN_OPEN = 0x20;
  private static final int BUFFER = 4096;
  private static final int ACCESS_MODE = 3;
  private static final int WRITE_ONLY = 1;

  private final Arena arena = Arena.ofShared();
  private final MemorySegment in = arena.allocate(BUFFER, 8);
  private final Path pipe;
  private final int fd;
  private boolean closed;

  private PipeReaderDetector(Path pipe, int fd) {
    this.pipe = pipe;
    this.fd = fd;
  }

  /**
   * Starts to watch an existing pipe.
   *
   * @throws SyscallException if the pipe cannot be watched
   */
  public static PipeReaderDetector of(Path pipe) {
    int fd = FileWatch.init();
    int watch = FileWatch.watch(fd, pipe, IN_OPEN | IN_CLOSE);
    if (watch < 0) {
      Fd.close(fd);
      throw new SyscallException("inotify_add_watch", -watch, "watch for readers of " + pipe);
    }
    return new PipeReaderDetector(pipe, fd);
  }

  /** The descriptor, for {@link EventLoop#watch}. */
  public int fd() {
    return fd;
  }

  /** Whether anybody has opened or closed the pipe since this was last asked. */
  public boolean changed() {
    boolean any = false;
    while (true) {
      int n = Fd.read(fd, in, BUFFER);
      if (n > 0) {
        any = true;
      } else if (n != -Errno.EINTR) {
        return any;
      }
    }
  }

  /**
   * The result of a scan of /proc. Each ID is a process group or a session.
   *
   * @param reading the groups that have the pipe open for reading
   * @param living all groups that exist
   */
  public record ScanResult(Set<Integer> reading, Set<Integer> living) {
    public ScanResult {
      reading = Set.copyOf(reading);
      living = Set.copyOf(living);
    }
  }

  /**
   * Scans all processes for readers. A reader of another user is missed if this process may not
   * read its descriptors (ptrace(2), PTRACE_MODE_READ_FSCREDS).
   */
  public ScanResult scan() {
    Set<Integer> reading = new HashSet<>();
    Set<Integer> living = new HashSet<>();
    String selfPid = Long.toString(ProcessHandle.current().pid());
    try (DirectoryStream<Path> processes = Files.newDirectoryStream(Path.of("/proc"), "[0-9]*")) {
      for (Path process : processes) {
        int group = group(process);
        if (group > 0 && !process.endsWith(selfPid)) {
          living.add(group);
          if (!reading.contains(group) && reads(process)) {
            reading.add(group);
          }
        }
      }
    } catch (IOException e) {
      // Without /proc, no readers can be found.
    }
    return new ScanResult(reading, living);
  }

  /**
   * Returns a process's group, or its session if it has a terminal, or 0 if it has exited. The stat
   * file begins with "PID (NAME) STATE PPID PGRP SESSION TTY".
   */
  private static int group(Path process) {
    try {
      String stat = Files.readString(process.resolve("stat"), StandardCharsets.ISO_8859_1);
      String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", 6);
      boolean terminal = !fields[4].equals("0");
      return Integer.parseInt(fields[terminal ? 3 : 2]);
    } catch (IOException | RuntimeException e) {
      return 0;
    }
  }

  private boolean reads(Path process) {
    Path name = pipe.getFileName();
    try (DirectoryStream<Path> descriptors = Files.newDirectoryStream(process.resolve("fd"))) {
      for (Path descriptor : descriptors) {
        // The pipe may have another path in the process's mount namespace, so compare the file name
        // and then the file's identity.
        if (Files.readSymbolicLink(descriptor).endsWith(name)
            && Files.isSameFile(descriptor, pipe)
            && forReading(process.resolve("fdinfo").resolve(descriptor.getFileName()))) {
          return true;
        }
      }
    } catch (IOException | RuntimeException e) {
      // The process has exited, or its descriptors may not be read.
    }
    return false;
  }

  /**
   * Returns whether an fdinfo file shows read access. The relevant line is octal, as in "flags:
   * 0100002".
   */
  private static boolean forReading(Path info) throws IOException {
    for (String line : Files.readAllLines(info)) {
      if (line.startsWith("flags:")) {
        int flags = Integer.parseInt(line.substring(6).strip(), 8);
        return (flags & ACCESS_MODE) != WRITE_ONLY;
      }
    }
    return false;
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
