package dev.sluice.linux.process;

import static dev.sluice.linux.Sys.address;
import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.sluice.linux.CFunction;
import dev.sluice.linux.Errno;
import dev.sluice.linux.Fd;
import dev.sluice.linux.LosslessUtf8;
import dev.sluice.linux.Sys;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.ThreadBuffers;
import dev.sluice.linux.UnsupportedKernelException;
import dev.sluice.linux.loop.EventLoop;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Low-level wrappers to start, watch and reap child processes: posix_spawn(3), pidfd_open(2) and
 * waitid(2). {@link SubprocessSupervisor} runs scripts with them, on its own thread. The JDK's
 * process API is unsuitable, because its children inherit the signals that the daemon blocks, each
 * child costs a thread, and death by a signal is reported as an exit status.
 */
final class PosixSpawn {
  private static final long REAP_POLL_NANOS = 100_000_000;

  private static final int O_WRONLY = 1;
  private static final short SETSIGDEF = 0x04;
  private static final short SETSIGMASK = 0x08;
  private static final short SETSCHEDULER = 0x20;
  private static final short SETSID = 0x80;

  /**
   * A size that exceeds posix_spawnattr_t, posix_spawn_file_actions_t and sigset_t in every C
   * library.
   */
  private static final long OPAQUE_STRUCT_BYTES = 512;

  private static final long SYS_PIDFD_OPEN = 434;
  private static final int P_PID = 1;
  private static final int WNOHANG = 1;
  private static final int WEXITED = 4;
  private static final int WNOWAIT = 0x01000000;

  /** The size of {@code siginfo_t}. The offsets of si_code, si_pid and si_status follow. */
  private static final long SIGINFO_SIZE = 128;

  private static final long SI_CODE = 8;
  private static final long SI_PID = 16;
  private static final long SI_STATUS = 24;
  private static final int CLD_EXITED = 1;

  private static final CFunction SPAWN = Sys.bind("posix_spawnp");
  private static final CFunction ACTIONS_INIT = Sys.bind("posix_spawn_file_actions_init");
  private static final CFunction ACTIONS_DESTROY = Sys.bind("posix_spawn_file_actions_destroy");
  private static final CFunction ADD_OPEN = Sys.bind("posix_spawn_file_actions_addopen");
  private static final CFunction ADD_DUP2 = Sys.bind("posix_spawn_file_actions_adddup2");

  /**
   * Available since glibc 2.34. Without it, a child inherits the descriptors that the JDK opened
   * without close-on-exec.
   */
  private static final @Nullable CFunction ADD_CLOSEFROM =
      Sys.bindIfPresent("posix_spawn_file_actions_addclosefrom_np");

  private static final CFunction ATTR_INIT = Sys.bind("posix_spawnattr_init");
  private static final CFunction ATTR_DESTROY = Sys.bind("posix_spawnattr_destroy");
  private static final CFunction ATTR_FLAGS = Sys.bind("posix_spawnattr_setflags");
  private static final CFunction ATTR_MASK = Sys.bind("posix_spawnattr_setsigmask");
  private static final CFunction ATTR_DEFAULT = Sys.bind("posix_spawnattr_setsigdefault");
  private static final CFunction SIGEMPTYSET = Sys.bind("sigemptyset");
  private static final CFunction SIGFILLSET = Sys.bind("sigfillset");
  private static final CFunction WAITID = Sys.bind("waitid");
  private static final CFunction SYSCALL = Sys.bind("syscall");
  private static final CFunction KILL = Sys.bind("kill");

  private PosixSpawn() {}

  /**
   * Starts a program in a new session, with no signal blocked or ignored, and with /dev/null as
   * standard input.
   *
   * @param command the program and its arguments; a bare name is searched in the daemon's PATH
   * @param environment entries of the form {@code NAME=value}
   * @param output the file that the child opens as its standard output and error
   * @return the child's PID
   */
  static int start(List<String> command, List<String> environment, String output) {
    return start(command, environment, "/dev/null", output, null);
  }

  /**
   * Starts a program in a new session, with the given files as its standard input and output.
   *
   * @param fd3Path a file that the child opens for reading as descriptor 3, or null for none
   */
  static int start(
      List<String> command,
      List<String> environment,
      String input,
      String output,
      @Nullable String fd3Path) {
    Sys.CallState errno = ThreadBuffers.current().errno;
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment actions = arena.allocate(OPAQUE_STRUCT_BYTES, 16);
      MemorySegment attributes = arena.allocate(OPAQUE_STRUCT_BYTES, 16);
      MemorySegment none = arena.allocate(OPAQUE_STRUCT_BYTES, 16);
      MemorySegment all = arena.allocate(OPAQUE_STRUCT_BYTES, 16);
      MemorySegment pid = arena.allocate(JAVA_INT);
      MemorySegment in = arena.allocateFrom(input);
      MemorySegment out = arena.allocateFrom(output);
      try {
        int failed = ACTIONS_INIT.call(errno, address(actions));
        failed |= ATTR_INIT.call(errno, address(attributes));
        failed |= ADD_OPEN.call(errno, address(actions), 0, address(in), Fd.O_RDONLY, 0);
        failed |= ADD_OPEN.call(errno, address(actions), 1, address(out), O_WRONLY, 0);
        failed |= ADD_DUP2.call(errno, address(actions), 1, 2);
        if (fd3Path != null) {
          failed |=
              ADD_OPEN.call(
                  errno, address(actions), 3, address(arena.allocateFrom(fd3Path)), Fd.O_RDONLY, 0);
        }
        if (ADD_CLOSEFROM != null) {
          failed |= ADD_CLOSEFROM.call(errno, address(actions), fd3Path == null ? 3 : 4);
        }
        failed |= SIGEMPTYSET.call(errno, address(none));
        failed |= SIGFILLSET.call(errno, address(all));
        failed |= ATTR_MASK.call(errno, address(attributes), address(none));
        failed |= ATTR_DEFAULT.call(errno, address(attributes), address(all));
        // The attributes' default policy is the ordinary one.
        int flags = SETSID | SETSIGMASK | SETSIGDEF | (resetsPriority() ? SETSCHEDULER : 0);
        failed |= ATTR_FLAGS.call(errno, address(attributes), flags);
        if (failed == 0) {
          // A child inherits the nice value of the thread that starts it, and scripts must not get
          // the daemon's. Reset it during the spawn.
          boolean niceWasReset = resetsPriority() && ThreadScheduling.nice(0, 0);
          failed =
              SPAWN.call(
                  errno,
                  address(pid),
                  address(text(command.getFirst(), arena)),
                  address(actions),
                  address(attributes),
                  address(strings(command, arena)),
                  address(strings(environment, arena)));
          if (niceWasReset) {
            boolean _ = ThreadScheduling.nice(0, daemonNice);
          }
        }
        if (failed != 0) {
          throw new SyscallException("posix_spawn", failed, "start " + command.getFirst());
        }
        return pid.get(JAVA_INT, 0);
      } finally {
        int _ = ATTR_DESTROY.call(errno, address(attributes));
        int _ = ACTIONS_DESTROY.call(errno, address(actions));
      }
    }
  }

  private static MemorySegment text(String value, Arena arena) {
    byte[] bytes = LosslessUtf8.bytes(value);
    return arena.allocateFrom(JAVA_BYTE, Arrays.copyOf(bytes, bytes.length + 1));
  }

  private static MemorySegment strings(List<String> values, Arena arena) {
    MemorySegment array = arena.allocate(ADDRESS, values.size() + 1L);
    for (int i = 0; i < values.size(); i++) {
      array.setAtIndex(ADDRESS, i, text(values.get(i), arena));
    }
    return array;
  }

  /**
   * The nice value of the daemon's threads, which the spawning thread restores after it has started
   * a child.
   */
  private static volatile int daemonNice;

  /** Returns whether the daemon has raised its priority, which its children then do not get. */
  static boolean resetsPriority() {
    return daemonNice != 0;
  }

  static void daemonNice(int value) {
    daemonNice = value;
  }

  /**
   * Returns a descriptor that becomes readable when the process exits.
   *
   * @throws UnsupportedKernelException before Linux 5.3; for a child process, {@link #exitFd} works
   *     there too
   */
  static int pidfd(int pid) {
    Sys.CallState errno = ThreadBuffers.current().errno;
    long fd = SYSCALL.call(errno, SYS_PIDFD_OPEN, pid, 0);
    if (fd < 0 && Errno.isUnsupportedSyscall(errno.errno())) {
      throw new UnsupportedKernelException(
          "pidfd_open", "5.3", "the exit of a tracked process is noticed late");
    }
    return (int) errno.orThrow(fd, "pidfd_open", "watch process " + pid);
  }

  /** Returns a descriptor that becomes readable when a child of this process exits. */
  static int exitFd(int child) {
    try {
      return pidfd(child);
    } catch (UnsupportedKernelException _) {
      return exitFdByThread(child);
    }
  }

  /**
   * Emulates a pidfd on kernels without pidfd_open. A thread waits for the child, and then closes
   * the writing end of the returned pipe.
   */
  static int exitFdByThread(int child) {
    Fd.Pipe pipe = Fd.Open.pipe();
    Runnable waiting =
        () -> {
          try (Arena arena = Arena.ofConfined()) {
            MemorySegment info = arena.allocate(SIGINFO_SIZE, 8);
            Sys.CallState errno = Sys.CallState.in(arena);
            int result;
            do {
              result = WAITID.call(errno, P_PID, child, address(info), WEXITED | WNOWAIT);
            } while (result < 0 && errno.errno() == Errno.EINTR);
          } finally {
            Fd.close(pipe.writing());
          }
        };
    try {
      Thread _ = Thread.ofPlatform().name("sluice-child").daemon().start(waiting);
    } catch (OutOfMemoryError e) {
      Fd.close(pipe.writing());
      Fd.close(pipe.reading());
      throw new SyscallException("clone", Errno.EAGAIN, "watch process " + child);
    }
    return pipe.reading();
  }

  /**
   * Returns how a child process exited, without blocking.
   *
   * @param reap whether to reap the child, after which the kernel may reuse its PID
   * @return the exit status, or null if the child is still running
   */
  static Subprocess.@Nullable Exit exitOf(int pid, boolean reap) {
    Sys.CallState errno = ThreadBuffers.current().errno;
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment info = arena.allocate(SIGINFO_SIZE, 8);
      int options = WEXITED | WNOHANG | (reap ? 0 : WNOWAIT);
      int result = WAITID.call(errno, P_PID, pid, address(info), options);
      long _ = errno.orThrow(result, "waitid", "watch process " + pid);
      if (info.get(JAVA_INT, SI_PID) == 0) {
        return null;
      }
      int status = info.get(JAVA_INT, SI_STATUS);
      return info.get(JAVA_INT, SI_CODE) == CLD_EXITED
          ? new Subprocess.Exit.Exited(status)
          : new Subprocess.Exit.Signalled(status);
    }
  }

  /** Reaps a child whose exit cannot be watched, for lack of a descriptor or of memory. */
  static void reapByPolling(EventLoop loop, int pid, Runnable onReaped) {
    Runnable poll =
        () -> {
          try {
            if (exitOf(pid, true) == null) {
              reapByPolling(loop, pid, onReaped);
              return;
            }
          } catch (SyscallException _) {
            // The OrphanReaper was faster.
          }
          onReaped.run();
        };
    loop.timer(poll).after(REAP_POLL_NANOS);
  }

  /**
   * Sends a signal to a process, or to a process group if {@code pid} is negative. Errors are
   * ignored, because the target may be gone.
   */
  static void kill(int pid, int signal) {
    int _ = KILL.call(ThreadBuffers.current().errno, pid, signal);
  }
}
