package dev.sluice.rollout;

import dev.sluice.api.rollout.CopyBase;
import dev.sluice.api.rollout.FileSet;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.StoredRevision;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Where the files of a rollout come from. Only a {@link WorkingCopy} records what it is based on,
 * so {@link RolloutRevisionRules} uses these facts to detect a stale copy.
 *
 * @param local the name of the director that runs the command, or null if another host runs it
 * @param peer the name of the director from which the files were fetched, or null if they are the
 *     operator's
 * @param writtenMillis the latest modification time of the files, or {@code Long.MAX_VALUE} if it
 *     is unknown
 * @param file the operator's main file, or null if the files were fetched
 * @param base the base of that file, or null if it is no working copy
 * @param stored the local director's revision that has the files, or null if this is no rollback
 */
public record RolloutFileOrigin(
    @Nullable String local,
    @Nullable String peer,
    long writtenMillis,
    @Nullable Path file,
    @Nullable CopyBase base,
    StoredRevision.@Nullable Target stored) {
  RolloutFileOrigin(@Nullable String local, @Nullable String peer, long writtenMillis) {
    this(local, peer, writtenMillis, null, null, null);
  }

  static final RolloutFileOrigin UNKNOWN = new RolloutFileOrigin(null, null, Long.MAX_VALUE);

  public static RolloutFileOrigin ofFiles(@Nullable String local, Path main, FileSet files) {
    long newest = 0;
    for (FileText text : files.files()) {
      Path file = text.name().equals(FileText.MAIN) ? main : main.resolveSibling(text.name());
      try {
        newest = Math.max(newest, Files.getLastModifiedTime(file).toMillis());
      } catch (IOException _) {
        newest = Long.MAX_VALUE;
      }
    }
    return new RolloutFileOrigin(
        local, null, newest, main, WorkingCopy.at(main).map(WorkingCopy::base).orElse(null), null);
  }

  /**
   * Returns whether the operator has asked, with {@code --from}, for this director's files to be
   * replaced by a peer's.
   */
  boolean replaces(RolloutParticipant director) {
    return peer != null && director.name().equals(local);
  }

  /** Returns whether the files were read on this director. */
  boolean comesFrom(String director) {
    return director.equals(peer == null ? local : peer);
  }
}
