package dev.sluice.daemon.reload;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.config.ConfigFile;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** Notices that the configuration file, or one that it includes, was edited and not reloaded. */
public final class EditedFiles {
  private static final int TICKS_BETWEEN_LOOKS = 2;

  private final @Nullable ConfigFile source;
  private final Executor disk;
  private final RolloutWarning rollout;
  private final AtomicBoolean looking = new AtomicBoolean();
  private int ticks;
  private volatile @Nullable Look last;

  /**
   * {@code lasting}: those that the look before has found, too; a reload usually follows at once.
   */
  private record Look(ConfigFile.Reading of, List<Path> edited, List<Path> lasting) {}

  /**
   * Watches the files of the last start or reload.
   *
   * @param source null: the daemon was started without a file
   * @param disk a thread that may wait for a disk
   */
  public EditedFiles(@Nullable ConfigFile source, RuntimeDir runtime, Executor disk) {
    this.rollout = new RolloutWarning(runtime.rolloutWarning());
    this.source = source;
    this.disk = disk;
  }

  /** Once a second. */
  public void tick() {
    if (source != null
        && ticks++ % TICKS_BETWEEN_LOOKS == 0
        && looking.compareAndSet(false, true)) {
      disk.execute(() -> {
        try {
          look();
        } finally {
          looking.set(false);
        }
      });
    }
  }

  private void look() {
    rollout.poll();
    ConfigFile.Reading files = Objects.requireNonNull(source).lastReading();
    Look before = last;
    List<Path> edited = files.edited();
    Set<Path> known =
        before != null && before.of.equals(files) ? Set.copyOf(before.edited) : Set.of();
    last = new Look(files, edited, edited.stream().filter(known::contains).toList());
  }

  /** A problem for each edited file; from any thread. */
  public List<Problem> problems() {
    return paths().stream()
        .map(path ->
            ProblemCode.CONFIG_EDITED.of(
                Subject.of(Subject.Kind.FILE, path),
                path + " was edited and not reloaded, so a restart would change what runs"))
        .toList();
  }

  /** The problem of files that {@code apply --all} has left different; from any thread. */
  public List<Problem> differing() {
    return rollout.problems();
  }

  /** The edited files; from any thread. */
  public List<String> paths() {
    Look now = last;
    return now == null || source == null || !now.of.equals(source.lastReading())
        ? List.of()
        : now.lasting.stream().map(Path::toString).toList();
  }
}
