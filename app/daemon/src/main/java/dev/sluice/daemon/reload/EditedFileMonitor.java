package dev.sluice.daemon.reload;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.config.ConfigFile;
import dev.sluice.linux.thread.BackgroundPoll;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Detects that the configuration file, or a file that it includes, was edited but not reloaded.
 * This is reported as a problem, because a restart would then change the running configuration. The
 * same poll also updates the {@link RolloutWarningMonitor}.
 *
 * <p>{@link #tick} runs on the core thread, and starts a poll on a background executor every two
 * seconds. The results may be read on any thread.
 */
public final class EditedFileMonitor {
  private static final long POLL_INTERVAL_NANOS = 2_000_000_000L;

  private final @Nullable ConfigFile source;
  private final BackgroundPoll poll;
  private final RolloutWarningMonitor rolloutWarning;
  private volatile @Nullable Sample lastSample;

  /**
   * The result of one poll.
   *
   * @param reading the load of the configuration that the files were compared with
   * @param edited the files whose contents have changed since that load
   * @param confirmed the edited files that the previous poll also found; only these are reported,
   *     because an edit is usually followed by a reload at once
   */
  private record Sample(ConfigFile.Reading reading, List<Path> edited, List<Path> confirmed) {}

  /**
   * Creates a monitor for the files of the last start or reload.
   *
   * @param source the configuration file, or null if the daemon was started without one
   * @param disk an executor that may block on disk I/O
   */
  public EditedFileMonitor(@Nullable ConfigFile source, RuntimeDir runtime, Executor disk) {
    this.rolloutWarning =
        new RolloutWarningMonitor(runtime.rolloutWarning(), runtime.rolloutLock());
    this.source = source;
    this.poll = new BackgroundPoll("polling files", disk, POLL_INTERVAL_NANOS);
  }

  /** Starts a poll if the interval has elapsed and none is running. Called once a second. */
  public void tick() {
    if (source != null) {
      poll.startIfDue(System.nanoTime(), this::poll);
    }
  }

  private void poll() {
    rolloutWarning.poll();
    ConfigFile.Reading files = Objects.requireNonNull(source).lastReading();
    Sample previous = lastSample;
    List<Path> edited = files.editedFiles();
    Set<Path> previouslyEdited =
        previous != null && previous.reading.equals(files) ? Set.copyOf(previous.edited) : Set.of();
    lastSample =
        new Sample(files, edited, edited.stream().filter(previouslyEdited::contains).toList());
  }

  /** Returns a problem for each edited file. */
  public List<Problem> problems() {
    return paths().stream()
        .map(path ->
            ProblemCode.CONFIG_EDITED.of(
                Subject.of(Subject.Kind.FILE, path),
                path + " was edited and not reloaded, so a restart would change what runs"))
        .toList();
  }

  /**
   * Returns a problem if a rollout ({@code apply --all}, which installs a configuration on all
   * directors) is incomplete, and may have left the directors with different files.
   */
  public List<Problem> rolloutProblems() {
    return rolloutWarning.problems();
  }

  /** Returns the paths of the files that were edited and not reloaded. */
  public List<String> paths() {
    Sample sample = lastSample;
    return sample == null || source == null || !sample.reading.equals(source.lastReading())
        ? List.of()
        : sample.confirmed.stream().map(Path::toString).toList();
  }
}
