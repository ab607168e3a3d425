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
 * A daemon whose process does not run, as far as it would have to for an answer.
 *
 * @param fact of it, in a sentence part: "it is stopped"
 * @param remedy in another one
 */
public record StuckDaemon(long pid, String fact, String remedy) {
  private static final Path PROC = Path.of("/proc");

  /**
   * The beginning of the names of the threads that an answer needs: "core", and "control" with its
   * clients. Others may wait for a disk on their own.
   */
  private static final String ANSWERING = "sluice-co";

  /**
   * A thread as it is seen at a moment.
   *
   * @param state the kernel's letter: {@code S} sleeps, {@code D} waits for a device, …
   * @param times how long and how often it has run: another text when it has run again
   */
  private record Task(String name, char state, String times) {}

  /** The threads of a process at a moment, by their numbers. */
  record Look(long pid, Map<Long, Task> tasks) {

    /**
     * At the process that a pid file names; null: it cannot be seen, or is no daemon. In a
     * container the daemon has another number than here.
     */
    static @Nullable Look at(Path pidFile) {
      try {
        long pid = Long.parseLong(Files.readString(pidFile, StandardCharsets.US_ASCII).strip());
        var tasks = new TreeMap<Long, Task>();
        try (var folders = Files.newDirectoryStream(PROC.resolve(pid + "/task"))) {
          for (Path folder : folders) {
            // "NUMBER (NAME) STATE …"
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
            ? new Look(pid, tasks)
            : null;
      } catch (IOException | DirectoryIteratorException | NumberFormatException e) {
        return null; // it ends, or is not ours to see
      }
    }

    /** The reason why the process has not run since an earlier look; null: it has. */
    @Nullable StuckDaemon since(Look before) {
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
            && task.getValue().name().startsWith(ANSWERING)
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

  /** The complaint of a command that has waited for the daemon. */
  String sentence() {
    return "the daemon (process " + pid + ") does not answer: " + fact + "; " + remedy;
  }
}
