package dev.sluice.api.rollout;

import dev.sluice.api.status.TrafficReport;
import dev.sluice.linux.LegacySentences;
import io.avaje.jsonb.Json;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The protocol of {@code apply --all}, which rolls new configuration files out to all directors.
 * The command coordinates the rollout, and sends these steps to an agent on each director. The
 * agent talks to its local daemon and writes the files. The nested types that do not implement
 * {@code Step} are the agent's responses.
 *
 * <p>In outline, the command locks each director ({@link Plain#OPEN}) and has it check the new
 * files ({@link Offer}). It then activates the files on trial ({@link Try}), and polls the result
 * ({@link Plain#VERIFY}). Finally it installs the files ({@link Plain#CONFIRM}) or restores the
 * previous configuration ({@link Plain#ABORT}).
 */
public sealed interface Step {
  /** The steps without arguments. */
  enum Plain implements Step {
    /** Locks the director for this command. Answered by {@link State}. */
    OPEN,
    /**
     * Like {@link #OPEN}, but for a dry run: a trial that a killed command has left behind keeps
     * running.
     */
    LOOK,
    /** Reads the connection sync key. The response is a {@link FileText}. */
    READ_KEY,
    /** Reads the active configuration files. The response is a {@link FileSet}. */
    READ_FILES,
    /** Reads the accepted revisions. The response is a {@link StoredRevision.History}. */
    READ_HISTORY,
    /**
     * Adds the files that the last rollout has copied to a rollback. Answered by {@link Restored}.
     */
    RESTORE_COPIES,
    /** Waits for the {@link Verdict} on the trial, for a few seconds at most. */
    VERIFY,
    /** Installs the offered files, which ends the trial. */
    CONFIRM,
    /** Undoes {@link Begin}, {@link Try} and {@link Warn}. Answered by {@link Aborted}. */
    ABORT,
    /** Waits a moment for more of the output of a {@link Drain}. Answered by {@link Output}. */
    AWAIT_DRAIN,
  }

  /**
   * Starts {@code drain} or {@code undrain} for this director or machine, and needs no {@link
   * Plain#OPEN}. The response is {@link Output}.
   *
   * @param arguments the command line without {@code sluice}
   * @param user the operator, for the daemon's log
   */
  @Json
  record Drain(List<String> arguments, String user) implements Step {}

  /**
   * The lines that a {@link Drain} has printed since the last response.
   *
   * @param exitStatus null while the command runs
   */
  @Json
  record Output(List<String> out, List<String> err, @Nullable Integer exitStatus) {}

  /**
   * Sends the new files for checking. Messages refer to them as {@code name}. The response is
   * {@link Offered}.
   *
   * @param author the operator, for the history; null from 0.4.0
   */
  @Json
  record Offer(FileSet files, String name, boolean force, @Nullable String author)
      implements Step {}

  /** Reads a stored revision. The response is a {@link StoredRevision.Target}. */
  @Json
  record ReadRevision(long number) implements Step {}

  /** Adds the undoing of these copies to the {@link Offer}. Answered by {@link Restored}. */
  @Json
  record UndoCopies(List<StoredRevision.Copy> copies) implements Step {}

  /** Reads one of {@link Inspection#references}. The response is a {@link SuppliedFile}. */
  @Json
  record ReadReferenced(String name) implements Step {}

  /**
   * Adds referenced files to the {@link Offer}. They are installed for the trial, and removed or
   * restored unless it is confirmed. The response is a new {@link Offered}.
   */
  @Json
  record Supply(List<SuppliedFile> files) implements Step {}

  /** Writes the connection sync key on a director that has none. */
  @Json
  record WriteKey(FileText key) implements Step {}

  /** Replaces the sync key file with the next stage of a key rotation. */
  @Json
  record ReplaceKey(FileText key) implements Step {}

  /** Waits until the director is connected to these peers. Answered by a {@link Verdict}. */
  @Json
  record AwaitPeers(List<String> addresses) implements Step {}

  /**
   * Stores the {@link LastRollout}. During a trial, it is stored only when the first file is
   * installed.
   *
   * @param onlyCopies whether the rollout is a change of referenced files alone, as opposed to a
   *     repetition of the last rollout, which has the same configuration too
   */
  @Json
  record Begin(long number, List<Member> members, boolean onlyCopies) implements Step {}

  /** Collects what the directors compare before a change. The response is {@link Inspected}. */
  @Json
  record Inspect(String salt) implements Step {}

  /** Lists what is already broken on other directors, and therefore must not fail the trial. */
  @Json
  record Tolerate(List<String> broken) implements Step {}

  /**
   * Activates the offered files on trial: the daemon rolls them back after this many seconds unless
   * they are confirmed.
   *
   * @param sudo whether a refusal or a verdict puts sudo before the commands that it advises; 0.4.0
   *     ignores this
   */
  @Json
  record Try(int seconds, boolean sudo) implements Step {}

  /**
   * Reads the counts of connection attempts for this many past seconds. The response is {@link
   * Clients}.
   */
  @Json
  record CountClients(int seconds) implements Step {}

  /** Marks the installed files with the rollout's revision. */
  @Json
  record Revise(Revision rollout) implements Step {}

  /**
   * Sets the warning that {@code status} shows about differing files. An empty text removes the
   * warning.
   */
  @Json
  record Warn(String text) implements Step {}

  /** The response to a step that has nothing to report. */
  enum Done {
    DONE
  }

  /**
   * The state of a director before the change.
   *
   * @param serves whether the director is a VRRP master, or gets clients in another way
   * @param livePeers the addresses of the directors that it is connected to
   * @param revisions the revisions that it knows of
   * @param trust absent from the answers of agents before 0.4.0, which are refused for that
   */
  @Json
  record State(
      RunningFiles running,
      boolean serves,
      List<String> livePeers,
      @Nullable LastRollout last,
      KnownRevisions revisions,
      Trust trust) {}

  /**
   * What the user of the confined mode could have written on a director.
   *
   * @param confined whether the daemon runs as that user, who can then write its files
   * @param confinedRecord whether the record of the last rollout stems from such a time
   */
  @Json
  record Trust(boolean confined, boolean confinedRecord) {}

  /**
   * How the new files compare with the files of a director.
   *
   * @param replaced the names of the files that would be written, reloaded or removed
   * @param edited the names of the files that would lose edits which were never loaded
   * @param unrecorded the names of the active files that would be lost, and that no rollout has
   *     installed
   * @param key the checksum of the key file that the new files name; null if there is none
   */
  @Json
  record Offered(
      ChangePreview preview,
      List<String> replaced,
      List<String> edited,
      List<String> unrecorded,
      @Nullable String key,
      SideEffects effects) {}

  /**
   * The completed offer of a rollback, with a sentence for each copied file that stays or goes.
   *
   * @param copiesStay whether a copied file is not rolled back; null from 0.4.0
   */
  @Json
  record Restored(Offered offered, List<String> notes, @Nullable Boolean copiesStay) {
    /** Returns whether a copied file is not rolled back. */
    public boolean keepsCopies() {
      return copiesStay != null ? copiesStay : notes.stream().anyMatch(LegacySentences::isWarning);
    }
  }

  /**
   * The facts that are compared between the directors before a change.
   *
   * @param fingerprints salted digests of the files in {@link Inspection#compared}, by path
   * @param outages the servers and services that are already down, for {@link Tolerate}
   * @param symptoms the problems that clients already have, also for {@link Tolerate}
   * @param vrrpKeys salted digests of the keys in the files of {@link Inspection#vrrpKeys}, by path
   */
  @Json
  record Inspected(
      Map<String, String> fingerprints,
      List<String> outages,
      List<String> symptoms,
      Map<String, String> vrrpKeys) {}

  /** The connection attempts that one director has counted. */
  @Json
  record Clients(TrafficReport traffic) {}

  /**
   * The response to {@link Plain#ABORT}, with a sentence about what became of each file that was
   * edited in place.
   */
  @Json
  record Aborted(List<String> notes) {}

  /**
   * The result of a trial so far, with the reasons.
   *
   * @param warnings those of the reasons that the command reports at its end; null from 0.4.0
   */
  @Json
  record Verdict(Result result, List<String> reasons, @Nullable List<String> warnings) {
    /** Creates a verdict without warnings. */
    public static Verdict of(Result result, List<String> reasons) {
      return new Verdict(result, reasons, List.of());
    }

    /** Returns whether one of the reasons is a warning. */
    public boolean isWarning(String reason) {
      return warnings != null ? warnings.contains(reason) : LegacySentences.isWarning(reason);
    }

    /** The state of the trial. After {@code WAITING}, the command repeats the step. */
    public enum Result {
      WAITING,
      PASSED,
      FAILED
    }
  }
}
