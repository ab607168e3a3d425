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
 * A running script: in a session and process group of its own, optionally as another user, never
 * through a shell.
 *
 * <p>It starts by way of setpriv(1) of util-linux, with no signal blocked or ignored and no
 * descriptor of ours. Standard input is /dev/null. One that is asked something dies with this
 * process; its standard output and error are read, and their end is kept for messages. One that is
 * {@link Spec#independent()} lives on. Every method may be called from any thread and returns at
 * once.
 */
public final class Subprocess {
  /** Bytes of output that are kept. */
  public static final int OUTPUT_KEPT = 4096;

  static final int SIGKILL = 9;
  static final int SIGTERM = 15;

  private final Spec spec;
  private final Spawner spawner;
  private final CompletableFuture<Exit> exit = new CompletableFuture<>();
  private final byte[] tail = new byte[OUTPUT_KEPT];
  private int kept;
  private boolean cut;
  private volatile @Nullable ScriptDefect defect;
  private final CompletableFuture<Long> begun = new CompletableFuture<>();

  private Subprocess(Spec spec, Spawner spawner) {
    this.spec = spec;
    this.spawner = spawner;
  }

  /**
   * What to run.
   *
   * @param command program (a path, or a name to be found in PATH) and arguments
   * @param user who runs it, null for who we are; without CAP_SETUID and CAP_SETGID nothing is
   *     started for anybody else
   * @param group null for the user's own group
   * @param environment all of the environment; a PATH is added when it has none
   * @param supplementaryGroups whether it gets all of the user's groups, or the one group only
   * @param independent whether it goes on when this process ends. Then its output is /dev/null: a
   *     pipe that lost its reader would end it, or what it has left in the background
   */
  public record Spec(
      List<String> command,
      @Nullable String user,
      @Nullable String group,
      Map<String, String> environment,
      boolean supplementaryGroups,
      boolean independent) {
    /** A process with the one group only, which dies with us. */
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

    /** A process that runs as we do, with nothing but PATH in its environment. */
    public static Spec of(String... command) {
      return new Spec(List.of(command), null, null, Map.of());
    }
  }

  /** The end of a process. */
  public sealed interface Exit {

    /** The end in a log line: "exit status 3", "killed by signal 9". */
    String words();

    /**
     * The process ended by itself.
     *
     * @param status 0..255; 127: there is no such program, 126: it cannot be executed
     */
    record Exited(int status) implements Exit {
      @Override
      public String words() {
        return "exit status " + status;
      }
    }

    /** A signal ended it. */
    record Signalled(int signal) implements Exit {
      @Override
      public String words() {
        return "killed by signal " + signal;
      }
    }
  }

  /** Starts it. What cannot be started ends with 127 or 126, or {@link #exit} fails. */
  public static Subprocess start(Spec spec) {
    return start(spec, Spawner.shared());
  }

  static Subprocess start(Spec spec, Spawner spawner) {
    Subprocess process = new Subprocess(spec, spawner);
    spawner.start(process);
    return process;
  }

  /**
   * How it ended. Status 127: there is no such program, 126: it cannot be executed; {@link #output}
   * says why. Fails with an {@link IOException} when setpriv cannot be started, or the user does
   * not exist or is none that we may become; its cause is a {@link SyscallException} when this
   * machine has run out of something. Dependent actions run in the thread that starts processes:
   * keep them short.
   */
  public CompletableFuture<Exit> exit() {
    return exit;
  }

  /**
   * SIGTERM to its whole process group, unless it has ended. After this {@link #kill} still reaches
   * what is left of the group when the process itself has gone, for some seconds.
   */
  public void terminate() {
    spawner.signal(this, SIGTERM);
  }

  /** SIGKILL to its whole process group, unless it ended of its own accord. */
  public void kill() {
    spawner.signal(this, SIGKILL);
  }

  /** The process number, which is also that of its group; 0 until it has started. */
  public long pid() {
    return begun.getNow(0L);
  }

  /** The process number, as soon as it has started; never for one that cannot be started. */
  public CompletableFuture<Long> begun() {
    return begun;
  }

  /** The last {@link #OUTPUT_KEPT} bytes of what it has written so far; "…" stands for the rest. */
  public synchronized String output() {
    return (cut ? "…" : "") + new String(tail, 0, kept, StandardCharsets.UTF_8);
  }

  /** Why the program could not run as it is written; known when {@link #exit} has completed. */
  public Optional<ScriptDefect> defect() {
    return Optional.ofNullable(defect);
  }

  void ended(Exit how) {
    // 2 is a shell's status for a bad option or word, as a carriage return makes one.
    if (how instanceof Exit.Exited(int status) && (status == 2 || status == 126 || status == 127)) {
      defect =
          ScriptDefect.find(spec.command().getFirst(), spec.environment().get("PATH")).orElse(null);
    }
    boolean _ = exit.complete(how);
  }

  Spec spec() {
    return spec;
  }

  void started(long number) {
    boolean _ = begun.complete(number);
  }

  synchronized void wrote(byte[] bytes) {
    if (bytes.length >= OUTPUT_KEPT) {
      cut |= kept > 0 || bytes.length > OUTPUT_KEPT;
      System.arraycopy(bytes, bytes.length - OUTPUT_KEPT, tail, 0, OUTPUT_KEPT);
      kept = OUTPUT_KEPT;
      return;
    }
    int overflow = kept + bytes.length - OUTPUT_KEPT;
    if (overflow > 0) {
      cut = true;
      System.arraycopy(tail, overflow, tail, 0, kept - overflow);
      kept -= overflow;
    }
    System.arraycopy(bytes, 0, tail, kept, bytes.length);
    kept += bytes.length;
  }
}
