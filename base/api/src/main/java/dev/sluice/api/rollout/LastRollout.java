package dev.sluice.api.rollout;

import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The record that each director stores of the last {@code apply --all}, whether or not that rollout
 * finished. {@code rollback --all} restores the previous files from it.
 *
 * @param number the sequence number of the rollout
 * @param after the files that the rollout installs
 * @param before the previous files; null if the director already ran the new files, or if the old
 *     ones were overwritten
 * @param membersBefore the directors that {@code before} names; empty if this director had missed
 *     changes
 * @param copies the scripts, certificates and other referenced files that the rollout has written
 *     on this director
 */
@Json
public record LastRollout(
    long number,
    List<Member> members,
    FileSet after,
    @Nullable FileSet before,
    List<Member> membersBefore,
    List<Copy> copies) {
  public LastRollout {
    // Releases before 0.4.0 did not store this field.
    copies = copies == null ? List.of() : copies;
  }

  /** Returns whether the rollout has changed nothing but copied files, on whichever director. */
  public boolean keepsConfiguration() {
    return before != null && before.checksums().equals(after.checksums());
  }

  /** Returns whether the rollout installs all files of this revision. */
  public boolean installs(StoredRevision revision) {
    return after.checksums().entrySet().containsAll(revision.files().checksums().entrySet());
  }

  /**
   * The checksums of a copied file. Its previous contents stay beside it as {@code .NAME.previous},
   * so that no private key gets into this record.
   *
   * @param before null if the director had no such file
   */
  @Json
  public record Copy(String name, @Nullable String before, String after) {}
}
