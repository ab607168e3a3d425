package dev.sluice.cli.rollout;

import dev.sluice.api.rollout.ChangePreview;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.KnownRevisions;
import dev.sluice.api.rollout.LastRollout;
import dev.sluice.api.rollout.Revision;
import dev.sluice.api.rollout.RunningFiles;
import dev.sluice.api.rollout.Step;
import dev.sluice.api.rollout.StoredRevision;
import dev.sluice.api.rollout.SuppliedFile;
import dev.sluice.api.rollout.VipProbe;
import dev.sluice.api.status.TrafficReport;
import dev.sluice.cli.command.CommandWording;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The daemon, disk and clock of one director, as a rollout's {@link RolloutAgent} uses them. {@link
 * LocalRolloutAgentHost} is the real implementation; tests use a fake that can fail before any
 * write.
 *
 * <p>Each change is atomic. Files are identified by {@link FileText#name}, and failures are thrown
 * as {@code CommandException}. Files that are <em>on trial</em> serve clients, but are not
 * installed, and the daemon reverts them after a timeout.
 */
interface RolloutAgentHost {
  /** Takes the rollout lock until this process ends. Returns false if another process has it. */
  boolean lock();

  /** Returns which configuration files the daemon is running. */
  RunningFiles running();

  DirectorHealth health();

  /** Returns the client counts of the last {@code seconds} seconds. */
  TrafficReport traffic(int seconds);

  /**
   * Lets the daemon validate the files without activating them, and returns what they would change.
   *
   * @param replaced the names of the referenced files that get other contents
   */
  ChangePreview offer(Step.Offer offer, List<String> replaced);

  void beginTrial(Step.Offer offered, int seconds, CommandWording wording);

  /**
   * Lets the daemon test whether servers accept packets for a VIP. Returns the results in the order
   * of the probes.
   */
  List<VipProbe.Result> probe(List<VipProbe> probes);

  void endTrial();

  void reload();

  /** Starts the command of a drain or undrain. */
  AgentDrain startDrain(Step.Drain step);

  Optional<FileText> read(String name);

  /** Returns the daemon's copy of the main file that it loaded last. */
  Optional<FileText> loadedCopy();

  /** Returns the revisions that the daemon has accepted, newest first. */
  List<StoredRevision> history();

  /** Returns one version of a file, from the disk or else from an accepted revision. */
  default Optional<FileText> readVersion(String name, @Nullable String checksum) {
    Predicate<FileText> fits = file -> file.name().equals(name) && file.checksum().equals(checksum);
    return read(name)
        .filter(fits)
        .or(() -> loadedCopy().filter(fits))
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

  /**
   * Returns the record of the last rollout, which a rollback needs, or empty if there is no valid
   * record.
   */
  Optional<LastRollout> last();

  /** Stores the record of the last rollout, or deletes it if {@code last} is null. */
  void store(@Nullable LastRollout last);

  /** Returns the configuration revisions that the daemon knows. */
  KnownRevisions revisions();

  /** Sends the daemon the revision that identifies the configuration of this rollout. */
  void revise(Revision rollout);

  /**
   * Returns the stored warning about an unfinished rollout, or an empty string if there is none.
   */
  String warning();

  /** Stores the warning about an unfinished rollout. An empty text removes it. */
  void warn(String text);

  Instant now();

  /** Waits between two polls. */
  void sleep();

  /** Returns what the user of the confined mode could have written here. */
  Step.Trust trust();
}
