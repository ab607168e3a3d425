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
 * The stored state that this process found cut off or damaged, for the log and the status. A loss
 * is listed until the operator deletes the damaged file. Thread-safe.
 */
public final class LostState {
  private static final System.Logger LOG = System.getLogger(LostState.class.getName());

  /** The warning about each damaged file. */
  private static final Map<Path, Diagnosis> WARNINGS = new ConcurrentSkipListMap<>();

  /** Damaged files that could not be renamed, each with the next attempt. */
  private static final Map<Path, Runnable> IN_PLACE = new ConcurrentSkipListMap<>();

  private LostState() {}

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
        IN_PLACE.put(file, () -> setAside(file, loss, cause));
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
   * Before a file is replaced: sets it aside if that failed earlier, as on a read-only disk. Else
   * the warning would go on telling the operator to delete what is the new state by then.
   */
  static void beforeReplacing(Path file) {
    Runnable attempt = IN_PLACE.remove(file);
    if (attempt != null && Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
      attempt.run();
    }
  }

  /** After a file was replaced: no warning is about it any more. */
  static void replaced(Path file) {
    IN_PLACE.remove(file);
    WARNINGS.remove(file);
  }

  /** Reports a file that stays where it is. */
  public static void report(Path file, Diagnosis warning) {
    if (!warning.equals(WARNINGS.put(file, warning))) {
      LOG.log(System.Logger.Level.WARNING, "{0}", warning);
    }
  }

  /** Withdraws a {@link #report}: the file is whole again. */
  public static void withdraw(Path file) {
    WARNINGS.remove(file);
  }

  /** The losses in a directory and below it, by file. */
  public static Map<Path, Diagnosis> warnings(Path directory) {
    WARNINGS.keySet().removeIf(file -> Files.notExists(file, LinkOption.NOFOLLOW_LINKS));
    return WARNINGS.entrySet().stream()
        .filter(entry -> entry.getKey().startsWith(directory))
        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
  }
}
