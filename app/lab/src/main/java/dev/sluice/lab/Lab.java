package dev.sluice.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * A disposable test network on the local computer. It consists of hosts (network namespaces),
 * segments (bridges), and the processes and threads that run in them. {@code sluice demo}, the
 * scenario tests and the benchmarks build their networks with it. It needs root.
 *
 * <p>Everything that the lab creates carries the prefix {@code slc<pid>} and is registered here,
 * under the lab's lock. {@link #close} ends the processes by the pid with which they were started,
 * and removes the rest in reverse order. A shutdown hook does the same when the JVM is interrupted,
 * so that SIGINT and SIGTERM leave nothing behind.
 */
public final class Lab implements AutoCloseable {
  /** The timeout for waiting on any condition. If it expires, something is broken. */
  public static final Duration AWAIT_TIMEOUT = Duration.ofMinutes(3);

  private static final AtomicInteger OPENED = new AtomicInteger();
  private static final Duration TERM_DEADLINE = Duration.ofSeconds(5);
  private static final Duration KILL_DEADLINE = Duration.ofSeconds(10);

  private final String prefix;
  private final Path directory;
  private final Thread hook;
  private final Deque<Cleanup> cleanups = new ArrayDeque<>();
  private final List<LabProcess> processes = new ArrayList<>();
  private final List<LabDirector> directors = new ArrayList<>();
  private final List<LabThreads> threads = new ArrayList<>();
  private final Map<String, String> variables = new HashMap<>();
  private final List<String> leftBehind = new ArrayList<>();
  private volatile CommandRunner commandRunner = LabHost::run;
  private volatile boolean interrupted;
  private volatile boolean fairShare;
  private boolean closed;

  /** A resource that must be removed when the lab is closed, and the action that removes it. */
  private record Cleanup(String what, Runnable remove) {}

  /** Runs a sluice command on a host. The command's first element is the launcher. */
  interface CommandRunner {
    ExternalCommand.Result run(LabHost host, List<String> command, Duration deadline);
  }

  private Lab(String prefix, Path directory) {
    this.prefix = prefix;
    this.directory = directory;
    this.hook =
        Thread.ofPlatform()
            .name("lab-" + prefix)
            .unstarted(() -> {
              interrupted = true;
              takeDown();
            });
  }

  /** Creates an empty lab, with its temporary directory and its shutdown hook. */
  public static Lab open() {
    String prefix = "slc%d-%d".formatted(ProcessHandle.current().pid(), OPENED.incrementAndGet());
    Path directory;
    try {
      directory = Files.createTempDirectory(prefix + "-");
    } catch (IOException e) {
      throw new LabException("cannot make a temporary directory for the lab: " + e.getMessage());
    }
    Lab lab = new Lab(prefix, directory);
    lab.cleanups.push(new Cleanup("directory " + directory, () -> deleteTree(directory)));
    try {
      Runtime.getRuntime().addShutdownHook(lab.hook);
    } catch (IllegalStateException exiting) {
      lab.takeDown();
      throw exiting;
    }
    return lab;
  }

  /** Creates a host. Its name must be unique in this lab. */
  public LabHost host(String name) {
    return new LabHost(this, name, namespace(name));
  }

  /** Creates a layer-2 network to which hosts can be joined. */
  public VirtualSwitch segment(String name) {
    return new VirtualSwitch(name, namespace(name));
  }

  /** Returns a folder in the lab's temporary directory, and creates it if necessary. */
  public Path folder(String name) {
    Path folder = directory.resolve(name);
    try {
      Files.createDirectories(folder);
    } catch (IOException e) {
      throw new LabException("cannot make %s: %s".formatted(folder, e.getMessage()));
    }
    return folder;
  }

  /** Returns whether the JVM is exiting, so that the shutdown hook is removing this lab. */
  public boolean interrupted() {
    return interrupted;
  }

  /**
   * Returns the resources that {@link #close} could not remove, each with the reason. The list is
   * empty before the lab is closed.
   */
  public synchronized List<String> leftBehind() {
    return List.copyOf(leftBehind);
  }

  /**
   * Returns the prefix of the names of everything that this lab creates, such as {@code slc1234-1}.
   */
  public String prefix() {
    return prefix;
  }

  /** Registers a cleanup action. The actions run in reverse order when the lab is closed. */
  public synchronized void onClose(String what, Runnable remove) {
    requireOpen();
    cleanups.push(new Cleanup(what, remove));
  }

  /**
   * Returns the last lines of the log of every process and thread pool started so far, for the
   * message of a failed test.
   */
  public String logs(int lines) {
    Map<Object, Supplier<String>> all = new LinkedHashMap<>();
    synchronized (this) {
      processes.forEach(process -> all.put(process, process::log));
      threads.forEach(some -> all.put(some, some::log));
    }
    return tails(all, lines);
  }

  /**
   * Returns the last lines of each process's log. Unlike {@link #logs}, it omits the test clients
   * and servers, which log every request.
   */
  String processLogs(int lines) {
    Map<Object, Supplier<String>> all = new LinkedHashMap<>();
    synchronized (this) {
      processes.forEach(process -> all.put(process, process::log));
    }
    return tails(all, lines);
  }

  private static String tails(Map<Object, Supplier<String>> all, int lines) {
    var text = new StringBuilder();
    all.forEach((writer, written) -> {
      List<String> log = written.get().lines().toList();
      text.append("---- ").append(writer).append('\n');
      log.stream()
          .skip(Math.max(0, log.size() - lines))
          .forEach(line -> text.append(line).append('\n'));
    });
    return text.toString();
  }

  /** Waits for a condition. On a timeout, the exception's message includes the ends of the logs. */
  public void await(String what, BooleanSupplier condition) {
    Await.until(what, AWAIT_TIMEOUT, condition, () -> logs(40));
  }

  @Override
  public void close() {
    takeDown();
    if (!interrupted) {
      try {
        Runtime.getRuntime().removeShutdownHook(hook);
      } catch (IllegalStateException _) {
        // The JVM is already exiting. The hook will find nothing left to do.
      }
    }
  }

  /**
   * Starts a process. It holds the lab's lock, so that no process can start unnoticed while {@link
   * #close} runs.
   */
  synchronized LabProcess start(
      String name, List<String> command, Map<String, String> environment) {
    requireOpen();
    int number = processes.size() + 1;
    Path log = folder("logs").resolve("%02d-%s.log".formatted(number, name));
    ProcessBuilder builder =
        ExternalCommand.processBuilder(withFairShare(SignalResetWrapper.wrap(command)))
            .redirectErrorStream(true)
            .redirectInput(ProcessBuilder.Redirect.from(new java.io.File("/dev/null")))
            .redirectOutput(log.toFile());
    builder.environment().remove("SLUICE_RUNTIME_DIR");
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    builder.environment().put("TMPDIR", folder("tmp").toString());
    builder.environment().putAll(variables);
    builder.environment().putAll(environment);
    try {
      var process = new LabProcess(name, command, builder.start(), log);
      processes.add(process);
      return process;
    } catch (IOException e) {
      throw new LabException(
          "cannot start %s: %s".formatted(String.join(" ", command), e.getMessage()));
    }
  }

  /** Registers threads, so that they end when the lab is closed. */
  synchronized LabThreads register(LabThreads more) {
    requireOpen();
    threads.add(more);
    return more;
  }

  /** Registers a director, so that a demo can watch its daemon. */
  synchronized void register(LabDirector director) {
    directors.add(director);
  }

  /** Returns the directors whose daemons were started, and were not stopped or killed since. */
  synchronized List<LabDirector> directorsExpectedToRun() {
    return directors.stream().filter(LabDirector::isExpectedToRun).toList();
  }

  /**
   * Sets an environment variable for all processes started from now on, unless they set it
   * themselves.
   */
  synchronized void environment(String name, String value) {
    variables.put(name, value);
  }

  /**
   * Replaces how {@link LabDirector#runCommand} runs a command. By default, each command is a new
   * process.
   */
  void commandRunner(CommandRunner runner) {
    commandRunner = runner;
  }

  CommandRunner commandRunner() {
    return commandRunner;
  }

  /**
   * Gives each program that is started from now on an equal share of the processors. Otherwise the
   * starting daemons of other labs, which run at nice -10, starve this lab's clients and servers.
   */
  public void enableFairShare() {
    fairShare = true;
  }

  /**
   * Prefixes the command with setsid if fair sharing is enabled. A new session has its own
   * autogroup, and nice values count only within an autogroup; see sched(7).
   */
  List<String> withFairShare(List<String> command) {
    return fairShare ? Stream.concat(Stream.of("setsid"), command.stream()).toList() : command;
  }

  private synchronized String namespace(String name) {
    requireOpen();
    String namespace = prefix + "-" + name;
    ExternalCommand.run(List.of("ip", "netns", "add", namespace)).orThrow();
    cleanups.push(new Cleanup("namespace " + namespace, () -> removeNamespace(namespace)));
    cleanups.push(
        new Cleanup(
            "pinned planes of " + namespace,
            () -> PinnedPlaneDirectories.remove(Path.of("/run/netns", namespace))));
    return namespace;
  }

  private synchronized void takeDown() {
    if (closed) {
      return;
    }
    closed = true;
    threads.forEach(LabThreads::interrupt);
    for (LabProcess process : processes) {
      process.signalIfAlive("TERM");
    }
    long end = System.nanoTime() + TERM_DEADLINE.toNanos();
    for (LabProcess process : processes) {
      process.awaitEnd(Duration.ofNanos(Math.max(0, end - System.nanoTime())));
    }
    for (LabProcess process : processes) {
      process.killIfAlive();
      process.awaitEnd(KILL_DEADLINE);
    }
    threads.forEach(LabThreads::awaitEnd);
    while (!cleanups.isEmpty()) {
      Cleanup last = cleanups.pop();
      try {
        last.remove().run();
      } catch (RuntimeException e) {
        // Continue, so that one failure does not leave the other resources behind.
        leftBehind.add(last.what() + ": " + e.getMessage());
      }
    }
  }

  private void requireOpen() {
    if (closed) {
      throw new LabException("the lab is being taken down");
    }
  }

  /**
   * Kills the processes that still run in one of the lab's namespaces, and deletes it. An orphaned
   * worker would otherwise keep the namespace alive.
   */
  private static void removeNamespace(String namespace) {
    ExternalCommand.run(List.of("ip", "netns", "pids", namespace))
        .out()
        .lines()
        .map(String::strip)
        .filter(line -> !line.isEmpty())
        .forEach(line ->
            ProcessHandle.of(Long.parseLong(line)).ifPresent(ProcessHandle::destroyForcibly));

    ExternalCommand.run(List.of("ip", "netns", "del", namespace)).orThrow();
  }

  private static void deleteTree(Path root) {
    try (Stream<Path> all = Files.walk(root)) {
      for (Path path : all.sorted(java.util.Comparator.reverseOrder()).toList()) {
        Files.deleteIfExists(path);
      }
    } catch (IOException e) {
      throw new LabException("cannot delete %s: %s".formatted(root, e.getMessage()));
    }
  }
}
