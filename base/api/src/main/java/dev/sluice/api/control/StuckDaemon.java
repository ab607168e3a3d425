package dev.sluice.api.control;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The diagnosis for a daemon that cannot respond because its process is not being scheduled: it is
 * stopped by a signal, paused by a debugger, in a frozen cgroup, or blocked in the kernel on a
 * device. The watchdog of {@link DaemonSocket} derives it by comparing two samples of the process
 * in {@code /proc}.
 *
 * @param fact what is wrong, as a clause such as "it is stopped"
 * @param remedy a clause that says how to resume the process
 */
public record StuckDaemon(long pid, String fact, String remedy) {
  private static final Path PROC = Path.of("/proc");

  /**
   * The common prefix of the threads that a response depends on: {@code sluice-core}, and {@code
   * sluice-control} with its client threads. Other threads may block on a disk without delaying a
   * response.
   */
  private static final String REQUEST_THREAD_PREFIX = "sluice-co";

  /**
   * The state of one thread in a sample.
   *
   * @param state the kernel's state letter, such as {@code S} for sleeping or {@code D} for blocked
   *     on a device
   * @param times the contents of the thread's {@code schedstat} file, which change whenever the
   *     thread runs
   */
  private record Task(String name, char state, String times) {}

  /** A sample of all threads of a process, by thread ID. */
  record Sample(long pid, Map<Long, Task> tasks) {

    /**
     * Samples the process that a pid file names. Returns null if the process is not visible or is
     * not a sluice daemon, which happens when the daemon runs in another PID namespace.
     */
    static @Nullable Sample at(Path pidFile) {
      try {
        long pid = Long.parseLong(Files.readString(pidFile, StandardCharsets.US_ASCII).strip());
        var tasks = new TreeMap<Long, Task>();
        try (var folders = Files.newDirectoryStream(PROC.resolve(pid + "/task"))) {
          for (Path folder : folders) {
            // The line begins with "TID (NAME) STATE", and the name may contain parentheses.
            String stat = Files.readString(folder.resolve("stat"), StandardCharsets.ISO_8859_1);
            int end = stat.lastIndexOf(')');
            tasks.put(
                Long.valueOf(folder.getFileName().toString()),
                new Task(
                    stat.substring(stat.indexOf('(') + 1, end),
                    stat.charAt(end + 2),
                    Files.readString(folder.resolve("schedstat"))));
          }
        }
        return tasks.values().stream().anyMatch(task -> task.name().equals(ControlAcceptor.THREAD))
            ? new Sample(pid, tasks)
            : null;
      } catch (IOException | DirectoryIteratorException | NumberFormatException e) {
        return null; // The process is exiting, or is not visible to this user.
      }
    }

    /** Returns why the process has not run since an earlier sample, or null if it has run. */
    @Nullable StuckDaemon since(Sample before) {
      Task main = tasks.get(pid);
      if (main != null && main.state() == 'T') {
        return new StuckDaemon(pid, "it is stopped", "'kill -CONT " + pid + "' resumes it");
      }
      if (main != null && main.state() == 't') {
        return new StuckDaemon(
            pid,
            "a debugger has paused it",
            "'grep TracerPid /proc/" + pid + "/status' says which process that is");
      }
      if (equals(before) && tasks.values().stream().map(Task::state).distinct().count() == 1) {
        return new StuckDaemon(
            pid,
            "its control group is frozen",
            "'systemctl thaw sluice', or unpausing its container, resumes it");
      }
      for (var task : tasks.entrySet()) {
        if (task.getValue().state() == 'D'
            && task.getValue().name().startsWith(REQUEST_THREAD_PREFIX)
            && task.getValue().equals(before.tasks().get(task.getKey()))) {
          return new StuckDaemon(
              pid,
              "its thread "
                  + task.getValue().name()
                  + " waits in the kernel for a disk or another device",
              "'dmesg' may say for which; it resumes when that device responds");
        }
      }
      return null;
    }
  }

  /** Returns the error message that the CLI prints when it stops waiting for the daemon. */
  String sentence() {
    return "the daemon (process " + pid + ") does not answer: " + fact + "; " + remedy;
  }
}
