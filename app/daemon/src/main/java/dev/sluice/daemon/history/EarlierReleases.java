package dev.sluice.daemon.history;

import dev.sluice.api.rollout.FileSet;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.LastRollout;
import dev.sluice.api.rollout.StoredRevision;
import dev.sluice.linux.state.TwoVersionTextStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the configurations of the releases before 0.3.0, which stored no revisions. They left the
 * last two main files, and the files before and after the last rollout.
 */
final class EarlierReleases {
  private EarlierReleases() {}

  /**
   * Returns the configurations that the revisions lack, oldest first and without numbers.
   *
   * @param newest the newest revision, or null if there is none
   * @param writtenMillis when that revision was written
   * @param next the files that are about to become a revision
   */
  static List<StoredRevision> revisions(
      AcceptedConfigStore store, @Nullable StoredRevision newest, long writtenMillis, FileSet next)
      throws IOException {
    TwoVersionTextStore texts = store.mainFiles();
    if (newest != null && texts.current().toFile().lastModified() <= writtenMillis) {
      return List.of();
    }
    List<Path> damaged = texts.damaged();
    if (newest != null
        && (damaged.contains(texts.current())
            || main(plain(texts.current())).equals(main(newest.files())))) {
      return List.of();
    }
    List<StoredRevision> found = new ArrayList<>();
    Optional<LastRollout> last = store.lastRollout().filter(_ -> newest == null);
    if (last.isPresent()) {
      Stream.ofNullable(last.get().before()).forEach(files -> found.add(of(0, files, null)));
      found.add(of(store.rolloutFile().toFile().lastModified(), last.get().after(), null));
    }
    for (Path text : List.of(texts.previous(), texts.current())) {
      if (Files.isRegularFile(text) && !damaged.contains(text)) {
        FileSet files = plain(text);
        StoredRevision complete =
            found.stream()
                .filter(other -> main(other.files()).equals(main(files)))
                .findFirst()
                .orElse(null);
        found.remove(complete);
        var mainOnly =
            new StoredRevision.Details("", true, List.of(), List.of(), null, true, false);
        found.add(complete != null ? complete : of(text.toFile().lastModified(), files, mainOnly));
      }
    }
    if (!found.isEmpty()
        && found.getLast().lacksIncludes()
        && main(found.getLast().files()).equals(main(next))) {
      found.removeLast();
    }
    return found;
  }

  private static StoredRevision of(
      long millis, FileSet files, StoredRevision.@Nullable Details details) {
    return new StoredRevision(0, 0, millis, "", files, details);
  }

  /** The copy is always private, which says nothing about the original. */
  private static FileSet plain(Path text) throws IOException {
    return new FileSet(List.of(FileText.of(FileText.MAIN, Files.readAllBytes(text), false)));
  }

  private static Optional<String> main(FileSet files) {
    return files.find(FileText.MAIN).map(FileText::checksum);
  }
}
