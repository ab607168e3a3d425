package dev.sluice.linux.state;

import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.FileError;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Collectors;

/**
 * A process-wide registry of the state files that were found truncated or damaged. A damaged file
 * is renamed to {@code NAME.damaged} and logged, and the daemon lists it as a problem in its status
 * until the operator deletes it. Thread-safe.
 */
public final class DamagedStateFiles {
  private static final System.Logger LOG = System.getLogger(DamagedStateFiles.class.getName());

  /** The warning about each damaged file. */
  private static final Map<Path, Diagnosis> WARNINGS = new ConcurrentSkipListMap<>();

  /** The damaged files that could not be renamed, each with a task that retries the rename. */
  private static final Map<Path, Runnable> PENDING_RENAMES = new ConcurrentSkipListMap<>();

  private DamagedStateFiles() {}

  /**
   * Reports a file, and renames it to {@code NAME.damaged} so that the next write does not replace
   * it.
   *
   * @param loss what this means for the operator: "rules made by hand are lost"
   * @param cause what is wrong with the file: "it is cut off"
   */
  public static void setAside(Path file, String loss, String cause) {
    Path kept = file;
    if (Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
      try {
        Path aside = file.resolveSibling(file.getFileName() + ".damaged");
        AtomicFile.rename(file, aside);
        kept = aside;
        WARNINGS.remove(file);
      } catch (IOException e) {
        LOG.log(System.Logger.Level.DEBUG, "cannot rename {0}: {1}", file, FileError.reason(e));
        PENDING_RENAMES.put(file, () -> setAside(file, loss, cause));
      }
    }
    report(
        kept,
        new Diagnosis(
            "%s: %s is damaged: %s".formatted(loss, file, cause),
            "if drains or other runtime changes are lost, enter them again; to end this warning, delete "
                + kept));
  }

  /**
   * Retries a rename that failed earlier, for example on a read-only disk, before the file is
   * overwritten. Otherwise the warning would keep asking the operator to delete a file that by then
   * holds the new state.
   */
  static void beforeReplacing(Path file) {
    Runnable attempt = PENDING_RENAMES.remove(file);
    if (attempt != null && Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
      attempt.run();
    }
  }

  /** Drops the warning and any pending rename for a file that has been rewritten. */
  static void replaced(Path file) {
    PENDING_RENAMES.remove(file);
    WARNINGS.remove(file);
  }

  /** Reports a damaged file without renaming it. */
  public static void report(Path file, Diagnosis warning) {
    if (!warning.equals(WARNINGS.put(file, warning))) {
      LOG.log(System.Logger.Level.WARNING, "{0}", warning);
    }
  }

  /** Withdraws a {@link #report}, because the file is intact again. */
  public static void withdraw(Path file) {
    WARNINGS.remove(file);
  }

  /** Drops the warnings about files that have been deleted. This method waits for the disk. */
  public static void forgetDeleted() {
    WARNINGS.keySet().removeIf(file -> Files.notExists(file, LinkOption.NOFOLLOW_LINKS));
  }

  /** Returns the warnings for the damaged files in a directory and its subdirectories. */
  public static Map<Path, Diagnosis> warnings(Path directory) {
    return WARNINGS.entrySet().stream()
        .filter(entry -> entry.getKey().startsWith(directory))
        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
  }
}
