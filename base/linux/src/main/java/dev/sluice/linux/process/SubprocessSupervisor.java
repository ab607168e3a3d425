package dev.sluice.linux.process;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.linux.Capabilities;
import dev.sluice.linux.Capability;
import dev.sluice.linux.Errno;
import dev.sluice.linux.Fd;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.UnixAccounts;
import dev.sluice.linux.loop.EventLoop;
import java.io.File;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.IntUnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Starts and supervises every {@link Subprocess}, on the single thread {@code sluice-spawner}. That
 * thread lives as long as the JVM, because the kernel's parent-death signal kills a child when its
 * parent <em>thread</em> ends. The thread's event loop also reads the children's output and detects
 * their exit, so a child needs no thread of its own.
 *
 * <p>A signal never reaches a reused PID. The kernel reserves a PID until the child is reaped, and
 * both signaling and reaping happen on this thread. A child that was sent SIGTERM is reaped only
 * {@link #REAP_DELAY_NANOS} after its exit, or after SIGKILL. Until then, its PID still addresses
 * the remaining members of its process group.
 */
final class SubprocessSupervisor {
  static final String DEFAULT_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

  /** The paths of setpriv(1) in distributions. */
  private static final List<String> LAUNCHERS = List.of("/usr/bin/setpriv", "/bin/setpriv");

  private static final Set<Capability> SWITCH_USER_CAPABILITIES =
      Set.of(Capability.SETUID, Capability.SETGID);

  /** How long a terminated child is left unreaped, so that its PID stays reserved. */
  private static final long REAP_DELAY_NANOS = 10_000_000_000L;

  /**
   * How long a script runs before its pipe gets a standby reader ({@link
   * ScriptOutputDrainer#standBy}). Most scripts end sooner, and so cost no second process.
   */
  private static final long STANDBY_NANOS = 250_000_000L;

  /**
   * Enough reads to empty a full pipe, but few enough that an endless writer does not delay other
   * scripts.
   */
  private static final int MAX_READS_PER_ITERATION = 16;

  /** The shell's command that ends the daemon's protection from the OOM killer, if it has one. */
  private static final Optional<String> OOM_RESET = oomReset();

  private static @Nullable SubprocessSupervisor sharedInstance;

  private final EventLoop loop = EventLoop.open("spawner").accessingFiles();
  private final MemorySegment buffer = Arena.ofAuto().allocate(8192);
  private final Map<Subprocess, Running> running = new HashMap<>();

  private final IntUnaryOperator endOf;
  private final ScriptOutputDrainer drains;

  private SubprocessSupervisor(IntUnaryOperator endOf) {
    this.endOf = endOf;
    try {
      this.drains = new ScriptOutputDrainer(loop, endOf);
    } catch (SyscallException e) {
      loop.close();
      throw e;
    }
  }

  /**
   * Creates an instance and starts its thread. Tests use this to get an instance of their own.
   *
   * @param endOf maps a child's PID to a descriptor that becomes readable when the child exits
   */
  static SubprocessSupervisor create(IntUnaryOperator endOf) {
    SubprocessSupervisor spawner = new SubprocessSupervisor(endOf);
    Runnable life =
        () -> {
          RootPrivileges.restore();
          spawner.loop.runSupervised();
        };
    try {
      Thread _ = Thread.ofPlatform().name("sluice-spawner").daemon().start(life);
    } catch (OutOfMemoryError _) {
      spawner.drains.close();
      spawner.loop.close();
      throw new SyscallException("clone", Errno.EAGAIN, "start the thread for scripts");
    }
    return spawner;
  }

  /**
   * Returns the shared instance. Its thread starts on first use, in the network namespace of the
   * thread that uses it first. A holder class would not do, because the JVM never repeats a failed
   * initialization of a class.
   *
   * @throws SyscallException if descriptors or threads are lacking; the next call tries again
   */
  static synchronized SubprocessSupervisor shared() {
    if (sharedInstance == null) {
      sharedInstance = create(PosixSpawn::exitFd);
    }
    return sharedInstance;
  }

  void start(Subprocess process) {
    loop.execute(() -> startNow(process));
  }

  /** Starts to reap the children that no other code in this process waits for. */
  void reapOrphans() {
    loop.execute(() -> new OrphanReaper(loop, this::isRunning).reap());
  }

  private boolean isRunning(int pid) {
    return drains.owns(pid) || running.values().stream().anyMatch(known -> known.pid == pid);
  }

  void signal(Subprocess process, int signal) {
    loop.execute(() -> {
      Running known = running.get(process);
      if (known == null) {
        return;
      }
      known.signaled = true;
      PosixSpawn.kill(-known.pid, signal);
      if (signal == Subprocess.SIGKILL) {
        known.killed = true;
        if (known.exited) {
          reap(process, known);
        }
      }
    });
  }

  private void startNow(Subprocess process) {
    Fd.Pipe pipe;
    try {
      pipe = Fd.Open.pipe();
    } catch (SyscallException e) {
      boolean _ =
          process
              .exit()
              .completeExceptionally(new IOException(cannotRunMessage(process.spec()), e));
      return;
    }
    boolean begun = false;
    try {
      Subprocess.Spec spec = process.spec();
      String outputPath = spec.independent() ? "/dev/null" : "/proc/self/fd/" + pipe.writing();
      if (!spec.independent() && spec.user() != null) {
        // Make the pipe writable for all, so that another user's program can reopen it as
        // /dev/stdout.
        boolean _ = new File(outputPath).setWritable(/* writable= */ true, /* ownerOnly= */ false);
      }
      int pid = PosixSpawn.start(command(spec), environment(spec), outputPath);
      int exitFd = -1;
      EventLoop.Watch output = null;
      EventLoop.Watch end;
      try {
        exitFd = endOf.applyAsInt(pid);
        output = loop.watch(pipe.reading(), EventLoop.READ, _ -> read(process, pipe.reading()));
        end = loop.watch(exitFd, EventLoop.READ, _ -> onChildExit(process));
      } catch (RuntimeException e) {
        // The caller learns that the script did not start, so it must not run on.
        PosixSpawn.kill(-pid, Subprocess.SIGKILL);
        PosixSpawn.reapByPolling(loop, pid, () -> {});
        if (output != null) {
          output.close();
        }
        if (exitFd >= 0) {
          Fd.close(exitFd);
        }
        throw e;
      }
      EventLoop.Timer standby = loop.timer(() -> drains.standBy(pipe.reading()));
      if (!spec.independent()) {
        standby.after(STANDBY_NANOS);
      }
      running.put(process, new Running(pid, exitFd, end, pipe.reading(), output, standby));
      process.started(pid);
      begun = true;
    } catch (IOException e) {
      boolean _ = process.exit().completeExceptionally(e);
    } catch (RuntimeException e) {
      boolean _ =
          process
              .exit()
              .completeExceptionally(new IOException(cannotRunMessage(process.spec()), e));
    } finally {
      // The child has opened its own writing end, if it needs one. While this one is open, the pipe
      // would never reach EOF.
      Fd.close(pipe.writing());
      if (!begun) {
        Fd.close(pipe.reading());
      }
    }
  }

  private static String cannotRunMessage(Subprocess.Spec spec) {
    return "cannot run " + spec.command().getFirst();
  }

  private static List<String> command(Subprocess.Spec spec) throws IOException {
    List<String> command = new ArrayList<>(preparation());
    command.addAll(List.of(launcher(spec), "--pdeathsig", spec.independent() ? "clear" : "KILL"));
    command.addAll(userSwitchOptions(spec));
    command.add("--");
    command.addAll(spec.command());
    return command;
  }

  /** Returns a command prefix for what posix_spawn(3) cannot set, which takes a shell. */
  private static List<String> preparation() {
    String steps =
        Stream.concat(Umask.shellCommand().stream(), OOM_RESET.stream())
            .collect(Collectors.joining("; "));
    return steps.isEmpty() ? List.of() : List.of("/bin/sh", "-c", steps + "; exec \"$@\"", "sh");
  }

  private static Optional<String> oomReset() {
    String file = "/proc/self/oom_score_adj";
    try {
      return Files.readString(Path.of(file)).startsWith("-")
          ? Optional.of("echo 0 2>/dev/null >" + file)
          : Optional.empty();
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  private static List<String> environment(Subprocess.Spec spec) {
    Map<String, String> all = new HashMap<>();
    all.put("PATH", DEFAULT_PATH);
    all.putAll(spec.environment());
    return all.entrySet().stream().map(e -> e.getKey() + "=" + e.getValue()).toList();
  }

  /**
   * Returns the path of setpriv(1). It runs with the daemon's privileges, so it is not searched for
   * in a PATH that others may have set.
   */
  private static String launcher(Subprocess.Spec spec) throws IOException {
    for (String path : LAUNCHERS) {
      if (Files.isExecutable(Path.of(path))) {
        return path;
      }
    }
    throw new IOException(
        cannotRunMessage(spec)
            + ": there is no "
            + String.join(" or ", LAUNCHERS)
            + "; install the package util-linux");
  }

  /**
   * Returns the options of setpriv(1) that switch the user and group, or an empty list if no switch
   * is needed.
   */
  private static List<String> userSwitchOptions(Subprocess.Spec spec) throws IOException {
    if (spec.user() == null && spec.group() == null) {
      return List.of();
    }
    OptionalInt group =
        spec.group() == null ? OptionalInt.empty() : UnixAccounts.group(spec.group());
    if (spec.group() != null && group.isEmpty()) {
      throw new IOException(cannotRunMessage(spec) + ": there is no group " + spec.group());
    }
    UnixAccounts.@Nullable User user = null;
    if (spec.user() != null) {
      user = UnixAccounts.user(spec.user()).orElse(null);
      if (user == null) {
        throw new IOException(cannotRunMessage(spec) + ": there is no user " + spec.user());
      }
    }
    if (!Capabilities.all().containsAll(SWITCH_USER_CAPABILITIES)) {
      if ((user == null || user.uid() == UnixAccounts.effectiveUid())
          && (group.isEmpty() || group.getAsInt() == UnixAccounts.effectiveGid())) {
        return List.of();
      }
      throw new IOException(
          cannotRunMessage(spec)
              + " as "
              + (user == null ? "" : "user " + spec.user())
              + (user == null || group.isEmpty() ? "" : ", ")
              + (group.isEmpty() ? "" : "group " + spec.group())
              + ": that requires CAP_SETUID and CAP_SETGID, and sluice does not fall back to its own user");
    }
    if (user == null) {
      return List.of("--regid", Integer.toString(group.orElseThrow()), "--clear-groups");
    }
    return List.of(
        "--reuid",
        Integer.toString(user.uid()),
        "--regid",
        Integer.toString(group.orElse(user.gid())),
        spec.supplementaryGroups() ? "--init-groups" : "--clear-groups");
  }

  /**
   * Reads the available output of a child. At EOF it stops watching the pipe, although the child
   * may still be running.
   */
  private void read(Subprocess process, int fd) {
    for (int i = 0; i < MAX_READS_PER_ITERATION; i++) {
      int n = Fd.read(fd, buffer, buffer.byteSize());
      if (n > 0) {
        process.appendOutput(buffer.asSlice(0, n).toArray(JAVA_BYTE));
      } else {
        if (n == 0) {
          Running alive = running.get(process);
          if (alive != null) {
            alive.output.close();
            alive.standby.cancel();
            alive.hasWriters = false;
          }
        }
        return;
      }
    }
  }

  private void onChildExit(Subprocess process) {
    Running child = running.get(process);
    if (child == null || child.exited) {
      return;
    }
    boolean keep = child.signaled && !child.killed;
    Subprocess.Exit exit;
    try {
      exit = PosixSpawn.exitOf(child.pid, !keep);
      if (exit == null) {
        return; // The child is still running.
      }
    } catch (SyscallException e) {
      forget(process, child);
      boolean _ = process.exit().completeExceptionally(new IOException(e.getMessage(), e));
      return;
    }
    read(process, child.outputFd);
    child.exited = true;
    child.exitWatch.close();
    if (keep) {
      if (child.standby.armed()) {
        child.standby.cancel();
        // The daemon may be about to exit, because it terminates scripts when it stops.
        drains.standBy(child.outputFd);
      }
      loop.timer(() -> reap(process, child)).at(loop.nowNanos() + REAP_DELAY_NANOS);
    } else {
      forget(process, child);
    }
    process.ended(exit);
  }

  private void reap(Subprocess process, Running child) {
    if (running.get(process) == child) {
      try {
        var _ = PosixSpawn.exitOf(child.pid, true);
      } finally {
        forget(process, child); // After a failure, the process ID may belong to another child.
      }
    }
  }

  private void forget(Subprocess process, Running child) {
    running.remove(process);
    child.output.close();
    child.exitWatch.close();
    child.standby.cancel();
    Fd.close(child.exitFd);
    drains.release(child.outputFd, child.hasWriters && !process.spec().independent());
    Fd.close(child.outputFd);
  }

  /** The state of a child that has not been reaped yet. */
  private static final class Running {
    final int pid;
    final int exitFd;
    final EventLoop.Watch exitWatch;
    final int outputFd;
    final EventLoop.Watch output;
    final EventLoop.Timer standby;
    boolean hasWriters = true;
    boolean signaled;
    boolean killed;
    boolean exited;

    Running(
        int pid,
        int exitFd,
        EventLoop.Watch end,
        int fd,
        EventLoop.Watch output,
        EventLoop.Timer standby) {
      this.standby = standby;
      this.pid = pid;
      this.exitFd = exitFd;
      this.exitWatch = end;
      this.outputFd = fd;
      this.output = output;
    }
  }
}
