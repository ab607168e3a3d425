package dev.sluice.cli.rollout;

import dev.sluice.api.rollout.FileSet;
import dev.sluice.api.rollout.FileText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Where the files of a change come from. A file does not say which revision it began from, so this
 * stands in for that.
 *
 * @param local the name of the director that runs the command; null: another machine does
 * @param peer the name of the director that they were fetched from; null: they are the operator's
 * @param writtenMillis when the operator last wrote one of them
 */
record Origin(@Nullable String local, @Nullable String peer, long writtenMillis) {
  static final Origin UNKNOWN = new Origin(null, null, Long.MAX_VALUE);

  static Origin ofFiles(@Nullable String local, Path main, FileSet files) {
    long newest = 0;
    for (FileText text : files.files()) {
      Path file = text.name().equals(FileText.MAIN) ? main : main.resolveSibling(text.name());
      try {
        newest = Math.max(newest, Files.getLastModifiedTime(file).toMillis());
      } catch (IOException _) {
        newest = Long.MAX_VALUE;
      }
    }
    return new Origin(local, null, newest);
  }

  /** Whether the operator has asked for this director's files to be replaced by a peer's. */
  boolean replaces(Participant director) {
    return peer != null && director.name().equals(local);
  }
}
