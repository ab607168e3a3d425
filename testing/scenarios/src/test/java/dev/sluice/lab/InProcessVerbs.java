package dev.sluice.lab;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Runs the verbs of {@link LabDirector#runCommand} in the test's JVM, where that makes no
 * difference.
 */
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

  private static @Nullable ClassLoader build;

  private InProcessVerbs() {}

  /** A {@link Lab.CommandRunner}. */
  static ExternalCommand.Result run(LabHost host, List<String> command, Duration deadline) {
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
      ExternalCommand.addSpentNanos(System.nanoTime() - start);
    }
  }

  /**
   * The jars that the launcher runs. Maven cannot supply them: the planes' tests need this module.
   */
  private static synchronized ClassLoader build() throws IOException {
    if (build == null) {
      String app = Files.readAllLines(Requirements.repository().resolve(".build/app")).getFirst();
      List<URL> jars = new ArrayList<>();
      try (var modules = Files.newDirectoryStream(Path.of(app, "modules"))) {
        for (Path jar : modules) {
          jars.add(jar.toUri().toURL());
        }
      }
      build = new URLClassLoader(jars.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
    }
    return build;
  }

  private static ExternalCommand.Result call(List<String> command)
      throws IOException, ReflectiveOperationException {
    ClassLoader loader = build();
    Thread.currentThread().setContextClassLoader(loader);
    var out = new ByteArrayOutputStream();
    var err = new ByteArrayOutputStream();
    Class<?> type = loader.loadClass("dev.sluice.cli.command.Terminal");
    Object terminal =
        type.getMethod("of", OutputStream.class, OutputStream.class, Map.class)
            .invoke(null, out, err, Map.of());
    int status =
        (int)
            loader
                .loadClass("dev.sluice.cli.Main")
                .getMethod("run", List.class, type)
                .invoke(null, command.subList(1, command.size()), terminal);
    return new ExternalCommand.Result(
        command,
        status,
        out.toString(StandardCharsets.UTF_8),
        err.toString(StandardCharsets.UTF_8));
  }
}
