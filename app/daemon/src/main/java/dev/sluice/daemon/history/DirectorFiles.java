package dev.sluice.daemon.history;

import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.StoredRevision;
import dev.sluice.api.rollout.SuppliedFile;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The configuration files of one director, and the files that they name. Each change is atomic.
 * Files are identified by {@link FileText#name}, and failures are thrown as {@code
 * CommandException}.
 */
public interface DirectorFiles {
  /** Returns a configuration file, or empty if it does not exist. */
  Optional<FileText> read(String name);

  /** Returns the recent revisions that the daemon has accepted, newest first. */
  List<StoredRevision> history();

  /** Returns one version of a file, from the disk or else from an accepted revision. */
  default Optional<FileText> readVersion(String name, @Nullable String checksum) {
    Predicate<FileText> fits = file -> file.name().equals(name) && file.checksum().equals(checksum);
    return read(name)
        .filter(fits)
        .or(() ->
            history().stream()
                .flatMap(revision -> revision.files().files().stream())
                .filter(fits)
                .findFirst());
  }

  /** Reads a script, certificate or other file below the configuration's folder. */
  SuppliedFile readReferenced(String name);

  /** Writes such a file, and returns an action that restores what was there before. */
  Runnable writeReferenced(SuppliedFile file);

  /**
   * Makes the version that {@link #writeReferenced} has replaced the previous one, or else deletes
   * all earlier versions of the file.
   */
  void settleReferenced(String name, boolean keepPrevious);

  /** Undoes a {@link #writeReferenced} whose agent has died before the end of its trial. */
  void recoverReferenced(String name);

  /** Returns the version that {@link #settleReferenced} has kept. */
  Optional<SuppliedFile> readPrevious(String name);

  /** Throws if the file cannot be replaced. */
  void requireWritable(String name);

  /** Throws if the disk lacks space for this many bytes. */
  void requireFreeSpace(long bytes);

  /** Installs a file, and keeps a copy of the one that it replaces. */
  void write(FileText file);

  /**
   * Writes a file's previous content back after a failed trial. Unlike {@link #write}, this does
   * not replace the backup copy from an earlier change.
   */
  void restore(FileText file);

  /**
   * Restricts the permissions of the installed file with the same name, so that no more users can
   * read it than can read the given source file.
   */
  void restrict(FileText like);

  /**
   * Returns whether sluice may remove a file: it is in the daemon's configuration folder, or {@link
   * #write} has installed it.
   */
  boolean mayRemove(String name);

  /** Renames an included file to a hidden name, so that no include pattern matches it. */
  void setAside(String name);

  /** Deletes a file. */
  void discard(String name);

  /**
   * Saves a copy of a file that failed its trial, under a name that no include pattern matches.
   * Returns the path of the copy.
   */
  String keepRejected(String name);

  /** Saves a copy of a file whose text the daemon has never accepted, under a name of its own. */
  void keepEdit(String name);
}
