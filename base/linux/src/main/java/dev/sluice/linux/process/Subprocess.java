package dev.sluice.linux.process;

import dev.sluice.linux.SyscallException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A handle to a script that the daemon has started, such as a check, track or notify script. The
 * script runs in its own session and process group, optionally as another user, and its command is
 * never interpreted by a shell.
 *
 * <p>It is started through setpriv(1) of util-linux, with no signal blocked or ignored, none of the
 * daemon's descriptors, and /dev/null as standard input. Normally a script is killed when the
 * daemon dies, and the tail of its standard output and error is kept for messages. A script that is
 * {@link Spec#independent()} outlives the daemon instead.
 *
 * <p>Any thread may call any method, and none of them blocks. The work is done on the {@link
 * SubprocessSupervisor}'s thread.
 */
public final class Subprocess {
  /** The number of bytes at the end of the output that are kept. */
  public static final int MAX_OUTPUT_BYTES = 4096;

  static final int SIGKILL = 9;
  static final int SIGTERM = 15;

  private final Spec spec;

  /** Null if the supervisor could not be started, in which case {@link #exit} has failed. */
  private final @Nullable SubprocessSupervisor spawner;

  private final CompletableFuture<Exit> exit = new CompletableFuture<>();
  private final byte[] tail = new byte[MAX_OUTPUT_BYTES];
  private int tailLength;
  private boolean truncated;
  private volatile @Nullable ScriptDefect defect;
  private final CompletableFuture<Long> begun = new CompletableFuture<>();

  private Subprocess(Spec spec, @Nullable SubprocessSupervisor spawner) {
    this.spec = spec;
    this.spawner = spawner;
  }

  /**
   * Describes what to run, and as whom.
   *
   * @param command the program, as a path or a name to find in PATH, and its arguments
   * @param user the user to run as, or null for the daemon's user; another user requires CAP_SETUID
   *     and CAP_SETGID
   * @param group the group to run as, or null for the user's primary group
   * @param environment the complete environment; a default PATH is added if it has none
   * @param supplementaryGroups whether the process gets all of the user's groups, rather than only
   *     one
   * @param independent whether the process outlives the daemon. Its output then goes to /dev/null,
   *     because a pipe without a reader would kill the process or its background jobs.
   */
  public record Spec(
      List<String> command,
      @Nullable String user,
      @Nullable String group,
      Map<String, String> environment,
      boolean supplementaryGroups,
      boolean independent) {
    /** Describes a process that has no supplementary groups and is killed when the daemon exits. */
    public Spec(
        List<String> command,
        @Nullable String user,
        @Nullable String group,
        Map<String, String> environment) {
      this(
          command,
          user,
          group,
          environment,
          /* supplementaryGroups= */ false,
          /* independent= */ false);
    }

    public Spec {
      command = List.copyOf(command);
      environment = Map.copyOf(environment);
      if (command.isEmpty()) {
        throw new IllegalArgumentException("nothing to run");
      }
    }

    /** Describes a process that runs as the daemon's user, with only PATH in its environment. */
    public static Spec of(String... command) {
      return new Spec(List.of(command), null, null, Map.of());
    }
  }

  /** How a process ended. */
  public sealed interface Exit {

    /** Returns a text for the log, such as "exit status 3" or "killed by signal 9". */
    String description();

    /**
     * The process exited by itself.
     *
     * @param status from 0 to 255; 127 means that the program does not exist, and 126 that it
     *     cannot be executed
     */
    record Exited(int status) implements Exit {
      @Override
      public String description() {
        return "exit status " + status;
      }
    }

    /** A signal killed the process. */
    record Signalled(int signal) implements Exit {
      @Override
      public String description() {
        return "killed by signal " + signal;
      }
    }
  }

  /**
   * Starts a process asynchronously. If it cannot be started, it exits with 127 or 126, or the
   * future from {@link #exit} fails.
   */
  public static Subprocess start(Spec spec) {
    try {
      return start(spec, SubprocessSupervisor.shared());
    } catch (SyscallException e) {
      var failed = new Subprocess(spec, null);
      var reason = new IOException("cannot run " + spec.command().getFirst(), e);
      boolean _ = failed.exit.completeExceptionally(reason);
      return failed;
    }
  }

  static Subprocess start(Spec spec, SubprocessSupervisor spawner) {
    Subprocess process = new Subprocess(spec, spawner);
    spawner.start(process);
    return process;
  }

  /**
   * Returns a future for the way the process ends. Status 127 means that the program does not
   * exist, and 126 that it cannot be executed; {@link #output} then has the reason.
   *
   * <p>The future fails with an {@link IOException} if setpriv cannot be started, or if the user
   * does not exist or cannot be switched to. The cause is a {@link SyscallException} if the host
   * has run out of a resource. Dependent actions run on the {@link SubprocessSupervisor}'s thread,
   * so keep them short.
   */
  public CompletableFuture<Exit> exit() {
    return exit;
  }

  /**
   * Sends SIGTERM to the process group, unless the process has exited. For some seconds after the
   * process then exits, {@link #kill} can still reach the rest of its group.
   */
  public void terminate() {
    if (spawner != null) {
      spawner.signal(this, SIGTERM);
    }
  }

  /** Sends SIGKILL to the process group, unless the process has exited without being signaled. */
  public void kill() {
    if (spawner != null) {
      spawner.signal(this, SIGKILL);
    }
  }

  /**
   * Returns the PID, which is also the process group ID, or 0 if the process has not started yet.
   */
  public long pid() {
    return begun.getNow(0L);
  }

  /**
   * Returns a future that completes with the PID once the process has started. It never completes
   * if the start fails.
   */
  public CompletableFuture<Long> begun() {
    return begun;
  }

  /**
   * Returns the last {@link #MAX_OUTPUT_BYTES} bytes of the output so far. A leading "…" marks
   * truncated output.
   */
  public synchronized String output() {
    return (truncated ? "…" : "") + new String(tail, 0, tailLength, StandardCharsets.UTF_8);
  }

  /**
   * Returns the defect, such as a missing interpreter, that kept the program from running. It is
   * known once {@link #exit} has completed.
   */
  public Optional<ScriptDefect> defect() {
    return Optional.ofNullable(defect);
  }

  void ended(Exit how) {
    // A shell exits with 2 for a bad option or a syntax error, which a carriage return can cause.
    if (how instanceof Exit.Exited(int status) && (status == 2 || status == 126 || status == 127)) {
      defect =
          ScriptDefect.find(spec.command().getFirst(), spec.environment().get("PATH")).orElse(null);
    }
    boolean _ = exit.complete(how);
  }

  Spec spec() {
    return spec;
  }

  void started(long pid) {
    boolean _ = begun.complete(pid);
  }

  synchronized void appendOutput(byte[] bytes) {
    if (bytes.length >= MAX_OUTPUT_BYTES) {
      truncated |= tailLength > 0 || bytes.length > MAX_OUTPUT_BYTES;
      System.arraycopy(bytes, bytes.length - MAX_OUTPUT_BYTES, tail, 0, MAX_OUTPUT_BYTES);
      tailLength = MAX_OUTPUT_BYTES;
      return;
    }
    int overflow = tailLength + bytes.length - MAX_OUTPUT_BYTES;
    if (overflow > 0) {
      truncated = true;
      System.arraycopy(tail, overflow, tail, 0, tailLength - overflow);
      tailLength -= overflow;
    }
    System.arraycopy(bytes, 0, tail, tailLength, bytes.length);
    tailLength += bytes.length;
  }
}
