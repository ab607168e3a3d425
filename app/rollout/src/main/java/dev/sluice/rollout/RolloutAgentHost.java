package dev.sluice.rollout;

import dev.sluice.api.command.CommandWording;
import dev.sluice.api.rollout.ChangePreview;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.KnownRevisions;
import dev.sluice.api.rollout.LastRollout;
import dev.sluice.api.rollout.Revision;
import dev.sluice.api.rollout.RunningFiles;
import dev.sluice.api.rollout.Step;
import dev.sluice.api.rollout.StoredRevision;
import dev.sluice.api.rollout.VipProbe;
import dev.sluice.api.status.TrafficReport;
import dev.sluice.daemon.history.DirectorFiles;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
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
interface RolloutAgentHost extends DirectorFiles {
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

  /** Reloads the installed files, which ends the trial. */
  void reload(StoredRevision.Note note);

  /** Returns a stored revision as the target of a rollback. */
  StoredRevision.Target target(long revision);

  /** Starts the command of a drain or undrain. */
  AgentDrain startDrain(Step.Drain step);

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
