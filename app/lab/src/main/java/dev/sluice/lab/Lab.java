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
 * A network on this machine: hosts (network namespaces) on segments (bridges), and the processes
 * and threads that run in them.
 *
 * <p>Everything it makes carries the prefix {@code slc<pid>} and is registered here; {@link #close}
 * ends the processes by the pid they were started with and removes the rest in reverse order. A
 * shutdown hook does the same when the JVM is interrupted, so that SIGINT and SIGTERM leave nothing
 * behind. Needs root.
 */
public final class Lab implements AutoCloseable {
  /** The longest time to wait for anything: when it is over, something is broken. */
  public static final Duration PATIENCE = Duration.ofMinutes(3);

  private static final AtomicInteger OPENED = new AtomicInteger();
  private static final Duration TERM_DEADLINE = Duration.ofSeconds(5);
  private static final Duration KILL_DEADLINE = Duration.ofSeconds(10);

  private final String prefix;
  private final Path directory;
  private final Thread hook;
  private final Deque<Made> made = new ArrayDeque<>();
  private final List<LabProcess> processes = new ArrayList<>();
  private final List<LabThreads> threads = new ArrayList<>();
  private final Map<String, String> variables = new HashMap<>();
  private final List<String> leftBehind = new ArrayList<>();
  private volatile Verbs verbs = Host::run;
  private volatile boolean interrupted;
  private volatile boolean sharesMachine;
  private boolean closed;

  /** A thing that must be removed, and how. */
  private record Made(String what, Runnable remove) {}

  /** Runs a command line of sluice, which begins with the launcher, on a host. */
  interface Verbs {
    Command.Result run(Host host, List<String> command, Duration deadline);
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

  /** An empty lab. */
  public static Lab open() {
    String prefix = "slc%d-%d".formatted(ProcessHandle.current().pid(), OPENED.incrementAndGet());
    Path directory;
    try {
      directory = Files.createTempDirectory(prefix + "-");
    } catch (IOException e) {
      throw new LabException("cannot make a temporary directory for the lab: " + e.getMessage());
    }
    Lab lab = new Lab(prefix, directory);
    lab.made.push(new Made("directory " + directory, () -> deleteTree(directory)));
    Runtime.getRuntime().addShutdownHook(lab.hook);
    return lab;
  }

  /** A new host; {@code name} must be unique in this lab. */
  public Host host(String name) {
    return new Host(this, name, namespace(name));
  }

  /** A new segment: what is joined to it shares one layer-2 network. */
  public Segment segment(String name) {
    return new Segment(name, namespace(name));
  }

  /** A folder of this lab, made when absent, removed with the lab. */
  public Path folder(String name) {
    Path folder = directory.resolve(name);
    try {
      Files.createDirectories(folder);
    } catch (IOException e) {
      throw new LabException("cannot make %s: %s".formatted(folder, e.getMessage()));
    }
    return folder;
  }

  /** Whether the JVM is ending and this lab is being taken down by its hook. */
  public boolean interrupted() {
    return interrupted;
  }

  /**
   * The things that {@link #close} could not remove, and why; empty before, and hopefully after.
   */
  public synchronized List<String> leftBehind() {
    return List.copyOf(leftBehind);
  }

  /** The prefix of everything this lab makes, as {@code slc1234-1}. */
  public String prefix() {
    return prefix;
  }

  /** Also runs {@code remove} when the lab is closed, before what was made earlier is removed. */
  public synchronized void onClose(String what, Runnable remove) {
    demandOpen();
    made.push(new Made(what, remove));
  }

  /**
   * The logs of all processes and threads started so far, each cut to its last {@code lines} lines:
   * what a failed test shows.
   */
  public String logs(int lines) {
    Map<Object, Supplier<String>> all = new LinkedHashMap<>();
    synchronized (this) {
      processes.forEach(process -> all.put(process, process::log));
      threads.forEach(some -> all.put(some, some::log));
    }
    return tails(all, lines);
  }

  /** The same as {@link #logs} without the clients and servers, which log every request. */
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

  /**
   * Waits for a condition; at the end of its patience the processes' logs say what came instead.
   */
  public void await(String what, BooleanSupplier condition) {
    Await.until(what, PATIENCE, condition, () -> logs(40));
  }

  @Override
  public void close() {
    takeDown();
    if (!interrupted) {
      try {
        Runtime.getRuntime().removeShutdownHook(hook);
      } catch (IllegalStateException _) {
        // The JVM is ending: the hook finds nothing left to do.
      }
    }
  }

  /**
   * Starts a process under the lab's lock, so that none is started behind the back of {@link
   * #close}.
   */
  synchronized LabProcess start(
      String name, List<String> command, Map<String, String> environment) {
    demandOpen();
    int number = processes.size() + 1;
    Path log = folder("logs").resolve("%02d-%s.log".formatted(number, name));
    ProcessBuilder builder =
        Command.resolved(withFairShare(DefaultSignals.with(command)))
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

  /** Has threads end with the lab. */
  synchronized LabThreads own(LabThreads more) {
    demandOpen();
    threads.add(more);
    return more;
  }

  /** Sets a variable for the processes that start from now on, unless they have their own value. */
  synchronized void environment(String name, String value) {
    variables.put(name, value);
  }

  /** Replaces the process that each {@link Director#verb} starts. */
  void verbs(Verbs runner) {
    verbs = runner;
  }

  Verbs verbs() {
    return verbs;
  }

  /**
   * From now on each program gets an equal share of the processors. Otherwise the starting daemons
   * of other labs, which run at nice -10, starve this lab's clients and servers.
   */
  public void shareMachine() {
    sharesMachine = true;
  }

  /** A nice value counts only within an autogroup, and setsid makes a new one: sched(7). */
  List<String> withFairShare(List<String> command) {
    return sharesMachine ? Stream.concat(Stream.of("setsid"), command.stream()).toList() : command;
  }

  private synchronized String namespace(String name) {
    demandOpen();
    String namespace = prefix + "-" + name;
    Command.run(List.of("ip", "netns", "add", namespace)).orThrow();
    made.push(new Made("namespace " + namespace, () -> removeNamespace(namespace)));
    made.push(
        new Made(
            "pinned planes of " + namespace,
            () -> PinnedPlanes.remove(Path.of("/run/netns", namespace))));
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
    while (!made.isEmpty()) {
      Made last = made.pop();
      try {
        last.remove().run();
      } catch (RuntimeException e) {
        // Go on: one thing that cannot be removed must not keep the others.
        leftBehind.add(last.what() + ": " + e.getMessage());
      }
    }
  }

  private void demandOpen() {
    if (closed) {
      throw new LabException("the lab is being taken down");
    }
  }

  /**
   * Removes a namespace of ours, after ending what still runs in it: a worker whose parent was
   * killed would keep it alive.
   */
  private static void removeNamespace(String namespace) {
    Command.run(List.of("ip", "netns", "pids", namespace))
        .out()
        .lines()
        .map(String::strip)
        .filter(line -> !line.isEmpty())
        .forEach(line ->
            ProcessHandle.of(Long.parseLong(line)).ifPresent(ProcessHandle::destroyForcibly));

    Command.run(List.of("ip", "netns", "del", namespace)).orThrow();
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
