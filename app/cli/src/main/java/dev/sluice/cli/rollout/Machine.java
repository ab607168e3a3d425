package dev.sluice.cli.rollout;

import dev.sluice.api.rollout.ChangePreview;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.KnownRevisions;
import dev.sluice.api.rollout.LastRollout;
import dev.sluice.api.rollout.Revision;
import dev.sluice.api.rollout.RunningFiles;
import dev.sluice.api.rollout.Step;
import dev.sluice.api.rollout.VipProbe;
import dev.sluice.api.status.TrafficReport;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The daemon, disk and clock of one director, as its {@link Agent} uses them. Each change is
 * atomic. Files go by {@link FileText#name}, and failures are {@code CommandException}s.
 */
interface Machine {
  /** Takes the lock until this process ends; false: another one has it. */
  boolean lock();

  RunningFiles running();

  Health health();

  /**
   * The counts of clients with this much history; null: the daemon is of a version without them.
   */
  @Nullable TrafficReport traffic(int seconds);

  /** Shows files to the daemon, which keeps running its own. */
  ChangePreview offer(Step.Offer offer);

  void beginTrial(Step.Offer offered, int seconds);

  /** Has the daemon send the probes; the results are in their order. */
  List<VipProbe.Result> probe(List<VipProbe> probes);

  void endTrial();

  void reload();

  Optional<FileText> read(String name);

  /** The daemon's copy of the main file that it has loaded last. */
  Optional<FileText> loadedCopy();

  void demandWritable(String name);

  /** Fails if the disk cannot take this much. */
  void demandRoom(long bytes);

  /** Installs a file, and keeps a copy of the one that it replaces. */
  void write(FileText file);

  /** Puts a text back after a failed attempt; the copy of an earlier change stays. */
  void restore(FileText file);

  /** Lets no more users read the file of this name than may read its source. */
  void restrict(FileText like);

  /** Whether a file is in the daemon's own folder, or was installed by {@link #write}. */
  boolean mayRemove(String name);

  /** Renames an included file, so that no pattern matches it. */
  void setAside(String name);

  /** Deletes a file of which {@link #keepRejected} has made a copy. */
  void discard(String name);

  /** Copies a file to a name that no pattern matches, and returns its path. */
  String keepRejected(String name);

  Optional<LastRollout> last();

  void store(@Nullable LastRollout last);

  /** Null: the daemon is of a version without them. */
  @Nullable KnownRevisions revisions();

  void revise(Revision rollout);

  String warning();

  void warn(String text);

  Instant now();

  /** Waits between two polls. */
  void pause();
}
