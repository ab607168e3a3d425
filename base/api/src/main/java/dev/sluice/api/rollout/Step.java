package dev.sluice.api.rollout;

import dev.sluice.api.status.TrafficReport;
import io.avaje.jsonb.Json;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A step that {@code apply --all} asks of one director. */
public sealed interface Step {
  /** The steps without arguments. */
  enum Plain implements Step {
    /** Locks the director for this command. Answered by {@link State}. */
    OPEN,
    /** The same for a dry run: the trial of a killed command is left to run. */
    LOOK,
    /** Answered by the {@link FileText} of the sync key. */
    READ_KEY,
    /** Answered by the {@link FileSet} that is active. */
    READ_FILES,
    /** Waits for the {@link Verdict} on the trial, for a few seconds at most. */
    VERIFY,
    /** Installs the offered files, which ends the trial. */
    CONFIRM,
    /** Undoes {@link Begin}, {@link Try} and {@link Warn}. Answered by {@link Aborted}. */
    ABORT,
  }

  /** Checks files that messages call {@code name}. Answered by {@link Offered}. */
  @Json
  record Offer(FileSet files, String name, boolean force) implements Step {}

  /** Gives the key to a director that has none. */
  @Json
  record WriteKey(FileText key) implements Step {}

  /** Replaces the key file by another step of its rotation. */
  @Json
  record ReplaceKey(FileText key) implements Step {}

  /** Waits until the director is connected to these peers. Answered by a {@link Verdict}. */
  @Json
  record AwaitPeers(List<String> addresses) implements Step {}

  /** Stores the {@link LastRollout}; during a trial, only with the first installed file. */
  @Json
  record Begin(long number, List<Member> members) implements Step {}

  /** For a director whose preview has an {@link Inspection}. Answered by {@link Inspected}. */
  @Json
  record Inspect(String salt) implements Step {}

  /** Names what is broken on other directors already, and so does not fail the trial. */
  @Json
  record Tolerate(List<String> broken) implements Step {}

  /** Activates the offered files on trial. */
  @Json
  record Try(int seconds) implements Step {}

  /** Reads the counts of clients, with this much history. Answered by {@link Clients}. */
  @Json
  record CountClients(int seconds) implements Step {}

  /** Gives the installed files their revision; only for a {@link State} that has one. */
  @Json
  record Revise(Revision rollout) implements Step {}

  /** Sets what {@code status} says about differing files; empty: nothing. */
  @Json
  record Warn(String text) implements Step {}

  /** The answer to a step that has nothing to report. */
  enum Done {
    DONE
  }

  /**
   * A director before the change.
   *
   * @param serves whether it is a master, or gets clients otherwise
   * @param livePeers the addresses of the directors that it is connected to
   * @param revisions null: its agent or daemon is of a version without them
   */
  @Json
  record State(
      RunningFiles running,
      boolean serves,
      List<String> livePeers,
      @Nullable LastRollout last,
      @Nullable KnownRevisions revisions) {}

  /**
   * How offered files relate to those of a director.
   *
   * @param replaced the names of the files that would be written, reloaded or removed
   * @param edited of those that would lose edits which were never loaded
   * @param unrecorded of those that are active, would be lost, and came by another way
   * @param key the checksum of the key file that they name; null: there is none
   * @param effects null: the agent is older
   */
  @Json
  record Offered(
      ChangePreview preview,
      List<String> replaced,
      List<String> edited,
      List<String> unrecorded,
      @Nullable String key,
      @Nullable SideEffects effects) {}

  /**
   * What the directors compare before a change.
   *
   * @param fingerprints salted digests of {@link Inspection#compared}, by path
   * @param outages servers and services that are down, for {@link Tolerate}
   * @param symptoms likewise, the problems of clients
   */
  @Json
  record Inspected(Map<String, String> fingerprints, List<String> outages, List<String> symptoms) {}

  /**
   * The clients of one director.
   *
   * @param traffic null: its daemon is older than its agent, and does not count them
   */
  @Json
  record Clients(@Nullable TrafficReport traffic) {}

  /** What became of files that were edited in place, a sentence each. */
  @Json
  record Aborted(List<String> notes) {}

  /** How a trial goes, and why. */
  @Json
  record Verdict(Result result, List<String> reasons) {
    /** {@code WAITING}: ask again. */
    public enum Result {
      WAITING,
      PASSED,
      FAILED
    }
  }
}
