package dev.sluice.api.rollout;

import dev.sluice.api.config.Candidate;
import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A configuration that one daemon has accepted at a start or a reload.
 *
 * @param number counts the revisions of this director only, unlike {@link Revision#number}
 * @param parent the number of the revision that this one replaced, or 0 if there was none
 * @param millis when the daemon accepted the files, in milliseconds since the epoch
 * @param source the name under which the operator applied the main file
 * @param details null in the revisions that 0.4.0 and earlier releases have stored
 */
@Json
public record StoredRevision(
    long number,
    long parent,
    long millis,
    String source,
    FileSet files,
    @Nullable Details details) {
  /**
   * What is known about a revision besides its files.
   *
   * @param author empty if it is unknown
   * @param local whether the change was made on this director alone
   * @param others the files of a rollout that only other directors include
   * @param copies what the change has done to scripts, certificates and other referenced files
   * @param errors the identities of the errors with which the files were accepted; null if unknown
   * @param mainOnly whether the included files are unknown
   * @param keepsLists whether access lists of an earlier revision stay active, because errors hide
   *     its own
   */
  @Json
  public record Details(
      String author,
      boolean local,
      List<FileText> others,
      List<Copy> copies,
      @Nullable List<String> errors,
      boolean mainOnly,
      boolean keepsLists) {}

  /**
   * A referenced file that sluice has written or removed, with its checksums.
   *
   * @param before null if the file was added
   * @param after null if the file was removed
   * @param replaced the version with the checksum {@code before}; null if that is a key or too
   *     large
   */
  @Json
  public record Copy(
      String name,
      @Nullable String before,
      @Nullable String after,
      @Nullable SuppliedFile replaced) {
    /** Returns the entry of the last rollout's record, which holds no contents. */
    public static Copy of(LastRollout.Copy copy) {
      return new Copy(copy.name(), copy.before(), copy.after(), null);
    }
  }

  /**
   * What a command says about the reload that it is about to request.
   *
   * @param rolledOut the names of the files that a rollout installs; null for a local change
   */
  @Json
  public record Note(String author, @Nullable List<String> rolledOut, List<Copy> copies) {}

  /**
   * A revision as the target of a rollback.
   *
   * @param copies the net effect of all later changes on referenced files
   * @param confined whether the user of the confined mode could have written what root would run
   */
  @Json
  public record Target(
      StoredRevision revision, List<FileText> others, List<Copy> copies, boolean confined) {}

  /** Returns the author, or an empty string if that is unknown. */
  public String author() {
    return details == null ? "" : details.author();
  }

  /** Returns what the change has done to referenced files. */
  public List<Copy> copies() {
    return details == null ? List.of() : details.copies();
  }

  /** Returns whether the included files are unknown. */
  public boolean lacksIncludes() {
    return details != null && details.mainOnly();
  }

  /**
   * Returns whether a rollback has made this revision. In 0.4.0, that names the file it has read.
   */
  public boolean isRollback() {
    return Candidate.isRollback(source) || source.endsWith("/previous.conf");
  }

  /** Returns whether access lists of an earlier revision stay active. */
  public boolean keepsLists() {
    return details != null && details.keepsLists();
  }

  /** Returns whether the change is known to have been made on this director alone. */
  public boolean isLocal() {
    return details != null ? details.local() : isRollback() && !source.equals(Candidate.PREVIOUS);
  }

  /** Returns whether this is the configuration whose files have these checksums. */
  public boolean matches(Map<String, String> checksums) {
    Map<String, String> own = files.checksums();
    return lacksIncludes()
        ? checksums.entrySet().containsAll(own.entrySet())
        : own.equals(checksums);
  }

  /** Returns when the daemon accepted the files, to the second. */
  public Instant time() {
    return Instant.ofEpochSecond(millis / 1000);
  }

  /** Returns the words by which a message names this revision. */
  public String describe() {
    return Candidate.nameOfRevision(number) + (millis == 0 ? "" : " of " + time());
  }

  /** A director's revisions, newest first. Each is followed by its parent. */
  @Json
  public record History(List<StoredRevision> revisions) {}

  /**
   * The installed files that the daemon has refused for their errors.
   *
   * @param refused the checksums of those files, by name
   * @param active the checksums of the files that stayed active
   */
  @Json
  public record Refusal(Map<String, String> refused, Map<String, String> active) {}
}
