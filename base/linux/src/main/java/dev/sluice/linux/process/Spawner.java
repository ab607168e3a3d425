package dev.sluice.linux.process;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.linux.Accounts;
import dev.sluice.linux.Capabilities;
import dev.sluice.linux.Capability;
import dev.sluice.linux.Fd;
import dev.sluice.linux.SyscallException;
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
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The one thread that starts processes. It lives as long as the JVM, because the kernel's "kill the
 * child when the parent dies" means the parent <em>thread</em>. It also reads what they write and
 * hears of their end, by an event loop, so that a process needs no thread of ours.
 *
 * <p>A signal never meets a process number that was given to somebody else: the kernel keeps the
 * number until the process is waited for, and that happens in this thread. A process that was asked
 * to end is waited for only after {@link #KEPT_NANOS}, or after SIGKILL: until then the rest of its
 * group can be reached by its number.
 */
final class Spawner {
  static final String DEFAULT_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

  /** The paths of setpriv(1) in distributions. */
  private static final List<String> LAUNCHERS = List.of("/usr/bin/setpriv", "/bin/setpriv");

  private static final Set<Capability> BECOMING_ANOTHER =
      Set.of(Capability.SETUID, Capability.SETGID);

  /** How long the number of a process that was asked to end is kept. */
  private static final long KEPT_NANOS = 10_000_000_000L;

  /** Most scripts end sooner, and cost no second process ({@link OutputDrains#standBy}). */
  private static final long STANDBY_NANOS = 250_000_000L;

  /** More than a pipe holds, and few enough that an endless writer holds up no other script. */
  private static final int READS_PER_TURN = 16;

  private final EventLoop loop = EventLoop.open("spawner");
  private final MemorySegment buffer = Arena.ofAuto().allocate(8192);
  private final Map<Subprocess, Running> running = new HashMap<>();

  private final IntUnaryOperator endOf;
  private final OutputDrains drains;

  private Spawner(IntUnaryOperator endOf) {
    this.endOf = endOf;
    this.drains = new OutputDrains(loop, endOf);
  }

  /** Begun by the first process, in the namespace of the thread that wants it. */
  private static final class Holder {
    static final Spawner SHARED = begin(PosixSpawn::endOf);
  }

  /**
   * Another one, for tests.
   *
   * @param endOf makes the descriptor that is ready when a child has ended
   */
  static Spawner begin(IntUnaryOperator endOf) {
    Spawner spawner = new Spawner(endOf);
    Runnable life =
        () -> {
          RootPrivileges.restore();
          spawner.loop.runSupervised();
        };
    Thread _ = Thread.ofPlatform().name("sluice-spawner").daemon().start(life);
    return spawner;
  }

  static Spawner shared() {
    return Holder.SHARED;
  }

  void start(Subprocess process) {
    loop.execute(() -> startNow(process));
  }

  /** From now on waits for the children that nobody else in this process waits for. */
  void reapOrphans() {
    loop.execute(() -> new Orphans(loop, this::isRunning).reap());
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
      known.condemned = true;
      PosixSpawn.kill(-known.pid, signal);
      if (signal == Subprocess.SIGKILL) {
        known.killed = true;
        if (known.gone) {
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
      boolean _ = process.exit().completeExceptionally(new IOException(cannot(process.spec()), e));
      return;
    }
    boolean begun = false;
    try {
      Subprocess.Spec spec = process.spec();
      String said = spec.independent() ? "/dev/null" : "/proc/self/fd/" + pipe.writing();
      if (!spec.independent() && spec.user() != null) {
        // Another user's program may open it again, as /dev/stdout.
        boolean _ = new File(said).setWritable(/* writable= */ true, /* ownerOnly= */ false);
      }
      int pid = PosixSpawn.start(command(spec), environment(spec), said);
      int ending = endOf(pid);
      EventLoop.Watch output =
          loop.watch(pipe.reading(), EventLoop.READ, _ -> read(process, pipe.reading()));
      EventLoop.Watch end = loop.watch(ending, EventLoop.READ, _ -> ended(process));
      EventLoop.Timer standby = loop.timer(() -> drains.standBy(pipe.reading()));
      if (!spec.independent()) {
        standby.after(STANDBY_NANOS);
      }
      running.put(process, new Running(pid, ending, end, pipe.reading(), output, standby));
      process.started(pid);
      begun = true;
    } catch (IOException e) {
      boolean _ = process.exit().completeExceptionally(e);
    } catch (RuntimeException e) {
      boolean _ = process.exit().completeExceptionally(new IOException(cannot(process.spec()), e));
    } finally {
      // The child's end is open in the child, if it writes at all; while ours is, the pipe would
      // never end.
      Fd.close(pipe.writing());
      if (!begun) {
        Fd.close(pipe.reading());
      }
    }
  }

  /** A descriptor for a process's end; a process that cannot be watched is killed. */
  private int endOf(int pid) {
    try {
      return endOf.applyAsInt(pid);
    } catch (RuntimeException e) {
      PosixSpawn.kill(-pid, Subprocess.SIGKILL);
      throw e;
    }
  }

  private static String cannot(Subprocess.Spec spec) {
    return "cannot run " + spec.command().getFirst();
  }

  private static List<String> command(Subprocess.Spec spec) throws IOException {
    List<String> command = new ArrayList<>(Umask.launcher());
    command.addAll(List.of(launcher(spec), "--pdeathsig", spec.independent() ? "clear" : "KILL"));
    command.addAll(identity(spec));
    command.add("--");
    command.addAll(spec.command());
    return command;
  }

  private static List<String> environment(Subprocess.Spec spec) {
    Map<String, String> all = new HashMap<>();
    all.put("PATH", DEFAULT_PATH);
    all.putAll(spec.environment());
    return all.entrySet().stream().map(e -> e.getKey() + "=" + e.getValue()).toList();
  }

  /** A program that gets our privileges is not looked for in a PATH that others may have set. */
  private static String launcher(Subprocess.Spec spec) throws IOException {
    for (String place : LAUNCHERS) {
      if (Files.isExecutable(Path.of(place))) {
        return place;
      }
    }
    throw new IOException(
        cannot(spec)
            + ": there is no "
            + String.join(" or ", LAUNCHERS)
            + "; install the package util-linux");
  }

  /** The options of setpriv(1) that make it another user; none when it is to be who we are. */
  private static List<String> identity(Subprocess.Spec spec) throws IOException {
    if (spec.user() == null && spec.group() == null) {
      return List.of();
    }
    OptionalInt group = spec.group() == null ? OptionalInt.empty() : Accounts.group(spec.group());
    if (spec.group() != null && group.isEmpty()) {
      throw new IOException(cannot(spec) + ": there is no group " + spec.group());
    }
    Accounts.@Nullable User user = null;
    if (spec.user() != null) {
      user = Accounts.user(spec.user()).orElse(null);
      if (user == null) {
        throw new IOException(cannot(spec) + ": there is no user " + spec.user());
      }
    }
    if (!Capabilities.all().containsAll(BECOMING_ANOTHER)) {
      if ((user == null || user.uid() == Accounts.effectiveUid())
          && (group.isEmpty() || group.getAsInt() == Accounts.effectiveGid())) {
        return List.of();
      }
      throw new IOException(
          cannot(spec)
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

  /** Reads what is there; the end of the pipe ends the watch, not the process. */
  private void read(Subprocess process, int fd) {
    for (int i = 0; i < READS_PER_TURN; i++) {
      int n = Fd.read(fd, buffer, buffer.byteSize());
      if (n > 0) {
        process.wrote(buffer.asSlice(0, n).toArray(JAVA_BYTE));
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

  private void ended(Subprocess process) {
    Running was = running.get(process);
    if (was == null || was.gone) {
      return;
    }
    boolean keep = was.condemned && !was.killed;
    Subprocess.Exit exit;
    try {
      exit = PosixSpawn.exitOf(was.pid, !keep);
      if (exit == null) {
        return; // not yet
      }
    } catch (SyscallException e) {
      forget(process, was);
      boolean _ = process.exit().completeExceptionally(new IOException(e.getMessage(), e));
      return;
    }
    read(process, was.fd);
    was.gone = true;
    was.end.close();
    if (keep) {
      if (was.standby.armed()) {
        was.standby.cancel();
        drains.standBy(was.fd); // scripts are asked to end when the daemon stops
      }
      loop.timer(() -> reap(process, was)).at(loop.nowNanos() + KEPT_NANOS);
    } else {
      forget(process, was);
    }
    process.ended(exit);
  }

  private void reap(Subprocess process, Running was) {
    if (running.get(process) == was) {
      var _ = PosixSpawn.exitOf(was.pid, true);
      forget(process, was);
    }
  }

  private void forget(Subprocess process, Running was) {
    running.remove(process);
    was.output.close();
    was.end.close();
    was.standby.cancel();
    Fd.close(was.ending);
    drains.release(was.fd, was.hasWriters && !process.spec().independent());
    Fd.close(was.fd);
  }

  /** A process that was not waited for yet. */
  private static final class Running {
    final int pid;
    final int ending;
    final EventLoop.Watch end;
    final int fd;
    final EventLoop.Watch output;
    final EventLoop.Timer standby;
    boolean hasWriters = true;
    boolean condemned;
    boolean killed;
    boolean gone;

    Running(
        int pid,
        int ending,
        EventLoop.Watch end,
        int fd,
        EventLoop.Watch output,
        EventLoop.Timer standby) {
      this.standby = standby;
      this.pid = pid;
      this.ending = ending;
      this.end = end;
      this.fd = fd;
      this.output = output;
    }
  }
}
