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
 * Finds the processes that read a named pipe, apart from us: inotify(7) reports that they come and
 * go, /proc says who they are. A reader is a process group (proc(5)), on a terminal a session: a
 * shell that opens the pipe for each line, or has it opened by a {@code cat} each time, is one
 * reader.
 *
 * <p>Non-blocking: watch {@link #fd} and ask {@link #changed}. One thread's at a time.
 */
public final class PipeReaders implements AutoCloseable {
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

  private PipeReaders(Path pipe, int fd) {
    this.pipe = pipe;
    this.fd = fd;
  }

  /**
   * Watches a pipe that exists.
   *
   * @throws SyscallException it cannot be watched
   */
  public static PipeReaders of(Path pipe) {
    int fd = FileWatch.init();
    int watch = FileWatch.watch(fd, pipe, IN_OPEN | IN_CLOSE);
    if (watch < 0) {
      Fd.close(fd);
      throw new SyscallException("inotify_add_watch", -watch, "watch for readers of " + pipe);
    }
    return new PipeReaders(pipe, fd);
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
   * The processes that /proc shows.
   *
   * @param reading groups that have the pipe open to read it
   * @param living all groups
   */
  public record Look(Set<Integer> reading, Set<Integer> living) {
    public Look {
      reading = Set.copyOf(reading);
      living = Set.copyOf(living);
    }
  }

  /**
   * Looks through all processes; without the right to see another user's descriptors (ptrace(2),
   * PTRACE_MODE_READ_FSCREDS) that one is not seen to read.
   */
  public Look look() {
    Set<Integer> reading = new HashSet<>();
    Set<Integer> living = new HashSet<>();
    String own = Long.toString(ProcessHandle.current().pid());
    try (DirectoryStream<Path> processes = Files.newDirectoryStream(Path.of("/proc"), "[0-9]*")) {
      for (Path process : processes) {
        int group = group(process);
        if (group > 0 && !process.endsWith(own)) {
          living.add(group);
          if (!reading.contains(group) && reads(process)) {
            reading.add(group);
          }
        }
      }
    } catch (IOException e) {
      // No /proc: nobody is seen.
    }
    return new Look(reading, living);
  }

  /** "PID (NAME) STATE PPID PGRP SESSION TTY …"; 0: it has ended. */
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
        // The path may be another one in its mount namespace; the name alone is no proof.
        if (Files.readSymbolicLink(descriptor).endsWith(name)
            && Files.isSameFile(descriptor, pipe)
            && forReading(process.resolve("fdinfo").resolve(descriptor.getFileName()))) {
          return true;
        }
      }
    } catch (IOException | RuntimeException e) {
      // It has ended, or is none of our business.
    }
    return false;
  }

  /** "flags: 0100002", octal. */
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
