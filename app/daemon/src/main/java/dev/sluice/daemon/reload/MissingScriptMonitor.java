package dev.sluice.daemon.reload;

import dev.sluice.config.ConfigFile;
import dev.sluice.config.LoadResult;
import dev.sluice.linux.thread.BackgroundPoll;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Notices that a script appears which was missing or not executable when a cluster's configuration
 * was read, and then has the unchanged configuration read again. The script so passes the same
 * security checks as any other.
 *
 * <p>{@link #tick} runs on the core thread, and starts a poll on the disk executor.
 */
public final class MissingScriptMonitor {
  /** The number of polls between two requests for the same scripts, as during a trial. */
  private static final int REPEAT_POLLS = 10;

  private final Supplier<@Nullable LoadResult> running;
  private final @Nullable ConfigFile source;
  private final Runnable readAgain;
  private final BackgroundPoll poll;

  /** The executable scripts at the last poll. Confined to the disk executor. */
  private Map<Path, Object> previous = Map.of();

  private int unchangedPolls;

  /**
   * Creates the monitor.
   *
   * @param readAgain requests {@link Reloader#enableAppearedScripts}
   * @param disk a single-threaded executor that may block on disk I/O
   */
  public MissingScriptMonitor(
      Supplier<@Nullable LoadResult> running,
      @Nullable ConfigFile source,
      Runnable readAgain,
      Executor disk) {
    this.source = source;
    this.running = running;
    this.readAgain = readAgain;
    this.poll = new BackgroundPoll(disk, 0);
  }

  /** Starts a poll if a script is missing and no poll is running. Called once a second. */
  public void tick() {
    LoadResult loaded = running.get();
    if (loaded == null || loaded.configuration().cluster() == null) {
      return;
    }
    List<String> missing =
        loaded.scriptsNotRun().stream()
            .flatMap(d -> LoadResult.missingProgram(d).stream())
            .distinct()
            .toList();
    if (!missing.isEmpty()) {
      poll.startIfDue(System.nanoTime(), () -> poll(missing));
    }
  }

  private void poll(List<String> missing) {
    Map<Path, Object> found = new HashMap<>();
    for (String name : missing) {
      new ReferencedFile(ReferencedFile.Kind.SCRIPT, name)
          .locate()
          .filter(Files::isExecutable)
          .ifPresent(path -> found.put(path, ReferencedFileMonitor.fileVersion(path)));
    }
    // A script that is still being written would fail, and take its servers out.
    unchangedPolls = !found.isEmpty() && found.equals(previous) ? unchangedPolls + 1 : 0;
    if (unchangedPolls % REPEAT_POLLS == 1
        && source != null
        && source.lastReading().editedFiles().isEmpty()) {
      readAgain.run();
    }
    previous = found;
  }
}
