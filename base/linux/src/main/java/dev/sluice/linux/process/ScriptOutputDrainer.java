package dev.sluice.linux.process;

import dev.sluice.linux.Fd;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.loop.EventLoop;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.IntUnaryOperator;

/**
 * Keeps a reader on a script's output pipe for as long as any process can write to it. A background
 * service that a script starts inherits the pipe, and would die of SIGPIPE once the daemon closed
 * the reading end. The reader is a cat(1) process that writes to /dev/null, so it outlives the
 * daemon, stores nothing, and exits with the last writer.
 *
 * <p>A script that runs for a while also gets a standby reader, which starts to read only if the
 * daemon exits. Only the {@link SubprocessSupervisor}'s thread uses this class.
 */
final class ScriptOutputDrainer {
  private static final System.Logger LOG = System.getLogger(ScriptOutputDrainer.class.getName());

  /**
   * Limits the standby readers, so that thousands of hanging check scripts do not double the number
   * of processes.
   */
  private static final int MAX_STANDBYS = 64;

  private final EventLoop loop;

  /**
   * Maps a child's PID to a descriptor, usually a pidfd, that becomes readable when the child
   * exits.
   */
  private final IntUnaryOperator exitFdFactory;

  private final Set<Integer> children = new HashSet<>();

  /** The PID of each standby reader, by the descriptor of its pipe. */
  private final Map<Integer, Integer> standbys = new HashMap<>();

  /**
   * A pipe that is never written to. Standby readers block on it, and see EOF when the daemon
   * exits.
   */
  private final Fd.Pipe lifeline = Fd.Open.pipe();

  ScriptOutputDrainer(EventLoop loop, IntUnaryOperator exitFdFactory) {
    this.loop = loop;
    this.exitFdFactory = exitFdFactory;
  }

  /** Closes the {@link #lifeline} of a drainer that will not be used. */
  void close() {
    Fd.close(lifeline.reading());
    Fd.close(lifeline.writing());
  }

  /**
   * Starts a standby reader, which takes over the pipe if the daemon exits before {@link #release}.
   * The reader's shell blocks on descriptor 3, which is the {@link #lifeline}, and then becomes
   * cat.
   */
  void standBy(int pipe) {
    if (standbys.size() < MAX_STANDBYS) {
      start("read -r _ <&3; exec cat", pipe).ifPresent(pid -> standbys.put(pipe, pid));
    }
  }

  /**
   * Must be called before the daemon closes its end of a pipe. Starts a reader if the pipe still
   * has writers, and kills the pipe's standby reader.
   */
  void release(int pipe, boolean hasWriters) {
    if (hasWriters && start("exec cat", pipe).isEmpty()) {
      LOG.log(
          System.Logger.Level.WARNING,
          "a script left a program running, and no reader for its output could be started:"
              + " redirect that output in the script");
    }
    Integer standby = standbys.remove(pipe);
    if (standby != null) {
      PosixSpawn.kill(standby, Subprocess.SIGKILL);
    }
  }

  /** Returns whether the PID is one of the readers, which this class reaps itself. */
  boolean owns(int pid) {
    return children.contains(pid);
  }

  /**
   * Starts a shell with the pipe as standard input, /dev/null as output and the {@link #lifeline}
   * as descriptor 3. Returns its PID, or empty if it cannot be started.
   */
  private OptionalInt start(String script, int pipe) {
    try {
      int pid =
          PosixSpawn.start(
              List.of("/bin/sh", "-c", script),
              List.of("PATH=" + SubprocessSupervisor.DEFAULT_PATH),
              "/proc/self/fd/" + pipe,
              "/dev/null",
              "/proc/self/fd/" + lifeline.reading());
      children.add(pid);
      try {
        reapWhenExited(pid);
      } catch (SyscallException _) {
        PosixSpawn.reapByPolling(loop, pid, () -> forget(pid));
      }
      return OptionalInt.of(pid);
    } catch (SyscallException e) {
      LOG.log(System.Logger.Level.DEBUG, "no reader for a script: {0}", e.getMessage());
      return OptionalInt.empty();
    }
  }

  private void forget(int pid) {
    children.remove(pid);
    standbys.values().remove(pid);
  }

  /** Watches a reader process, and reaps it when it exits. */
  private void reapWhenExited(int pid) {
    int exitFd = exitFdFactory.applyAsInt(pid);
    var watch = new EventLoop.Watch[1];
    try {
      watch[0] =
          loop.watch(
              exitFd,
              EventLoop.READ,
              _ -> {
                watch[0].close();
                Fd.close(exitFd);
                forget(pid);
                var _ = PosixSpawn.exitOf(pid, true);
              });
    } catch (SyscallException e) {
      Fd.close(exitFd);
      throw e;
    }
  }
}
