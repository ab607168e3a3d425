package dev.sluice.lab;

import dev.sluice.cli.Main;
import dev.sluice.cli.command.Terminal;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Runs the verbs of {@link Director#verb} in the test's JVM, where that makes no difference. */
final class InProcessVerbs {
  /**
   * These know only their arguments and the daemon's runtime directory. Others look at their own
   * process, user or machine, start programs, or set static state. {@link VerbProcessesTest} runs
   * each of these as a process.
   */
  static final Set<String> VERBS =
      Set.of(
          "add",
          "diff",
          "drain",
          "events",
          "get",
          "ipvsadm",
          "metrics",
          "reload",
          "reset",
          "set",
          "status",
          "switchover",
          "token",
          "undrain",
          "which",
          "why");

  private InProcessVerbs() {}

  /** A {@link Lab.Verbs}. */
  static Command.Result run(Host host, List<String> command, Duration deadline) {
    // A test's own launcher changes the rights or the mounts of what it starts.
    boolean plain = command.getFirst().startsWith(Requirements.repository() + "/");
    if (!plain || !VERBS.contains(command.get(1))) {
      return host.run(command, deadline);
    }
    var verb = new FutureTask<>(() -> call(command));
    // In the host's namespace, as a verb may look up names.
    var thread = new LabThreads(host, "verb");
    long start = System.nanoTime();
    try {
      thread.start(verb::run);
      return verb.get(deadline.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw new LabException("%s gave no result: %s".formatted(String.join(" ", command), e));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new LabException("interrupted while running " + String.join(" ", command));
    } finally {
      thread.interrupt();
      Command.spend(System.nanoTime() - start);
    }
  }

  private static Command.Result call(List<String> command) {
    var out = new ByteArrayOutputStream();
    var err = new ByteArrayOutputStream();
    int status = Main.run(command.subList(1, command.size()), Terminal.of(out, err, Map.of()));
    return new Command.Result(
        command,
        status,
        out.toString(StandardCharsets.UTF_8),
        err.toString(StandardCharsets.UTF_8));
  }
}
