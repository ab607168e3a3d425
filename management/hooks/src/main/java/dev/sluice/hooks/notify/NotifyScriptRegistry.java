package dev.sluice.hooks.notify;

import dev.sluice.linux.FileError;
import dev.sluice.linux.process.ProcfsProcesses;
import dev.sluice.linux.process.Subprocess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Records the running notify scripts, so that they can be terminated when the daemon stops, even if
 * an earlier daemon started them. Each script is identified as {@code PID.START}, by its PID and
 * start time. The record is kept in memory, and as an empty file for later daemons.
 *
 * <p>A notify script may be a long-running service. Such a script should survive a killed daemon,
 * because the next daemon stays MASTER and does not start it again. It must not survive an orderly
 * stop of any later daemon, because another host then runs the service.
 *
 * <p>{@link NotifyScriptRunner} uses this class, from any thread.
 */
final class NotifyScriptRegistry {
  private static final System.Logger LOG = System.getLogger(NotifyScriptRegistry.class.getName());

  private final Path folder;

  /**
   * The scripts that this daemon started. They are also kept in memory because the disk may be
   * full.
   */
  private final Set<String> startedHere = ConcurrentHashMap.newKeySet();

  NotifyScriptRegistry(Path folder) {
    this.folder = folder;
  }

  /** Records a script, and removes the record when the script exits. */
  void add(Subprocess script) {
    var _ =
        script
            .begun()
            .thenAccept(pid -> {
              long start = ProcfsProcesses.startTimeTicks(pid);
              if (start >= 0) {
                String name = pid + "." + start;
                startedHere.add(name);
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
    startedHere.remove(name);
    try {
      boolean _ = Files.deleteIfExists(folder.resolve(name));
    } catch (IOException _) {
      // A leftover file is harmless: no later process has the same PID and start time.
    }
  }

  /**
   * Sends SIGTERM to every recorded script that is still running, including those of earlier
   * daemons.
   */
  void terminate() {
    Set<String> all = new HashSet<>(startedHere);
    String[] left = folder.toFile().list();
    if (left != null) {
      all.addAll(List.of(left));
    }
    all.forEach(this::terminate);
  }

  private void terminate(String name) {
    String[] numbers = name.split("\\.", 2);
    try {
      long pid = Long.parseLong(numbers[0]);
      if (numbers.length == 2
          && ProcfsProcesses.startTimeTicks(pid) == Long.parseLong(numbers[1])) {
        boolean _ = ProcessHandle.of(pid).map(ProcessHandle::destroy).orElse(false);
      }
      remove(name);
    } catch (NumberFormatException _) {
      // The file is not a record of a script, so leave it alone.
    }
  }
}
