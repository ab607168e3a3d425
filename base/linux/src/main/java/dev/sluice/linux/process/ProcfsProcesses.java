package dev.sluice.linux.process;

import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.UnixAccounts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Reads information about running processes from /proc: their names, command lines, start times and
 * executables. sluice uses it to find daemons and scripts, and for process tracking. The reads run
 * on the calling thread and may block, so they are not for a thread with deadlines.
 */
public final class ProcfsProcesses {
  private static final Path PROC = Path.of("/proc");
  private static final String DELETED_SUFFIX = " (deleted)";

  private ProcfsProcesses() {}

  /**
   * Sets the name of this process for ps, pgrep and killall. The kernel keeps the first 15
   * characters.
   */
  public static void rename(String name) {
    try {
      Files.writeString(Path.of("/proc/self/comm"), name);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot name the process '" + name + "'", e);
    }
  }

  /**
   * A process, as /proc describes it.
   *
   * @param name the process name ({@code comm}), which has at most 15 bytes
   * @param commandLine the program and its arguments, which is empty for kernel threads and zombies
   * @param zombie whether the process has exited but has not been reaped
   */
  public record Running(int pid, String name, List<String> commandLine, boolean zombie) {
    public Running {
      commandLine = List.copyOf(commandLine);
    }
  }

  /**
   * Returns all processes, sorted by PID.
   *
   * @throws SyscallException if the list would be incomplete, as for lack of descriptors
   */
  public static List<Running> all() {
    List<Running> all = new ArrayList<>();
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(PROC, "[0-9]*")) {
      for (Path entry : entries) {
        of(entry).ifPresent(all::add);
      }
    } catch (IOException e) {
      throw new SyscallException(
          "open", Errno.EACCES, "list the processes in " + PROC, String.valueOf(e.getMessage()));
    }
    all.sort((a, b) -> Integer.compare(a.pid, b.pid));
    return all;
  }

  /** Returns the process with this PID, or empty if it does not exist or cannot be read. */
  public static Optional<Running> of(int pid) {
    try {
      return of(PROC.resolve(Integer.toString(pid)));
    } catch (SyscallException _) {
      return Optional.empty();
    }
  }

  /**
   * Returns a process's start time in clock ticks since boot, or -1 if it has exited. The start
   * time and the PID together identify a process.
   */
  public static long startTimeTicks(long pid) {
    try {
      String stat = Files.readString(PROC.resolve(pid + "/stat"), StandardCharsets.ISO_8859_1);
      // The start time is field 22 (proc_pid_stat(5)), and the first field after the name is field
      // 3.
      return Long.parseLong(stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1)[19]);
    } catch (IOException e) {
      return -1;
    }
  }

  private static Optional<Running> of(Path folder) {
    try {
      // "PID (NAME) STATE …": the name may contain anything, parentheses too.
      String stat = Files.readString(folder.resolve("stat"), StandardCharsets.ISO_8859_1);
      int open = stat.indexOf('(');
      int close = stat.lastIndexOf(')');
      if (open < 0 || close + 2 >= stat.length()) {
        return Optional.empty();
      }
      String name =
          new String(
              stat.substring(open + 1, close).getBytes(StandardCharsets.ISO_8859_1),
              StandardCharsets.UTF_8);
      char state = stat.charAt(close + 2);
      return Optional.of(
          new Running(
              Integer.parseInt(stat.substring(0, open).strip()),
              name,
              splitArguments(Files.readAllBytes(folder.resolve("cmdline"))),
              state == 'Z' || state == 'X'));
    } catch (NoSuchFileException | AccessDeniedException _) {
      return Optional.empty(); // The process has exited, or is hidden.
    } catch (FileSystemException e) {
      // Java does not give the errno. access(2) needs no descriptor, so it shows whether the
      // process is still there and only a resource was lacking.
      if (Files.isReadable(folder.resolve("stat"))) {
        throw new SyscallException(
            "open", Errno.EAGAIN, "read " + folder, String.valueOf(e.getReason()));
      }
      return Optional.empty();
    } catch (IOException | NumberFormatException e) {
      return Optional.empty(); // The process exited during the read.
    }
  }

  /**
   * Returns the name of a process's executable file, if the process belongs to root or to this
   * process's user. Unlike the process name and the command line, which any user can fake, this
   * name can be trusted. Returns empty if the process has exited or belongs to another user, which
   * includes root of a user namespace.
   */
  public static Optional<String> trustedProgram(long pid) {
    Path folder = PROC.resolve(Long.toString(pid));
    try {
      String users =
          Files.readAllLines(folder.resolve("status"), StandardCharsets.ISO_8859_1).stream()
              .filter(line -> line.startsWith("Uid:"))
              .findFirst()
              .orElse("Uid: -1");
      String us = Integer.toUnsignedString(UnixAccounts.effectiveUid());
      // Check the real UID too, because anybody can start a set-user-ID program.
      for (String user : users.substring("Uid:".length()).strip().split("\\s+", -1)) {
        if (!user.equals("0") && !user.equals(us)) {
          return Optional.empty();
        }
      }
      String file = Files.readSymbolicLink(folder.resolve("exe")).toString();
      String name = file.substring(file.lastIndexOf('/') + 1);
      // The kernel appends " (deleted)" if an upgrade has replaced the file of a running program.
      return Optional.of(
          name.endsWith(DELETED_SUFFIX)
              ? name.substring(0, name.length() - DELETED_SUFFIX.length())
              : name);
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /** Splits the contents of /proc/PID/cmdline at its NUL bytes. */
  private static List<String> splitArguments(byte[] commandLine) {
    List<String> arguments = new ArrayList<>();
    int start = 0;
    for (int i = 0; i < commandLine.length; i++) {
      if (commandLine[i] == 0 || i == commandLine.length - 1) {
        int end = commandLine[i] == 0 ? i : i + 1;
        arguments.add(new String(commandLine, start, end - start, StandardCharsets.UTF_8));
        start = i + 1;
      }
    }
    return arguments;
  }
}
