package dev.sluice.hooks.notify;

import dev.sluice.linux.FileError;
import dev.sluice.linux.process.Processes;
import dev.sluice.linux.process.Subprocess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The notify scripts that run, each as {@code PID.START}: in memory, and as empty files in a folder
 * for a successor. A script that is a service outlives a killed daemon, because the next daemon
 * stays MASTER and starts no other. It must not outlive the stop of any later daemon: then another
 * machine runs the service.
 */
final class RunningScripts {
  private static final System.Logger LOG = System.getLogger(RunningScripts.class.getName());

  private final Path folder;

  /** Scripts of this process: the disk may have no room for a file. */
  private final Set<String> ours = ConcurrentHashMap.newKeySet();

  RunningScripts(Path folder) {
    this.folder = folder;
  }

  /** Records a script until it ends. */
  void add(Subprocess script) {
    var _ =
        script
            .begun()
            .thenAccept(pid -> {
              long start = Processes.startOf(pid);
              if (start >= 0) {
                String name = pid + "." + start;
                ours.add(name);
                write(folder.resolve(name));
                var _ = script.exit().whenComplete((_, _) -> remove(name));
              }
            });
  }

  private void write(Path file) {
    try {
      Files.createDirectories(folder);
      Path _ = Files.createFile(file);
    } catch (IOException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "if this daemon is killed, no later stop ends the notify script {0}: cannot write {1}:"
              + " {2}",
          file.getFileName(),
          file,
          FileError.reason(e));
    }
  }

  private void remove(String name) {
    ours.remove(name);
    try {
      boolean _ = Files.deleteIfExists(folder.resolve(name));
    } catch (IOException _) {
      // No later process has the same number and start.
    }
  }

  /** Sends SIGTERM to all that still run. */
  void end() {
    Set<String> all = new HashSet<>(ours);
    String[] left = folder.toFile().list();
    if (left != null) {
      all.addAll(List.of(left));
    }
    all.forEach(this::end);
  }

  private void end(String name) {
    String[] numbers = name.split("\\.", 2);
    try {
      long pid = Long.parseLong(numbers[0]);
      if (numbers.length == 2 && Processes.startOf(pid) == Long.parseLong(numbers[1])) {
        boolean _ = ProcessHandle.of(pid).map(ProcessHandle::destroy).orElse(false);
      }
      remove(name);
    } catch (NumberFormatException _) {
      // Not one of our files.
    }
  }
}
