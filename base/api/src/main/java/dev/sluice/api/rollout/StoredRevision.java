package dev.sluice.api.rollout;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.Map;

/**
 * A configuration that one daemon has accepted at a start or a reload.
 *
 * @param number counts the revisions of this director only, unlike {@link Revision#number}
 * @param parent the number of the revision that this one replaced, or 0 if there was none
 * @param millis when the daemon accepted the files, in milliseconds since the epoch
 * @param source the name under which the operator applied the main file
 */
@Json
public record StoredRevision(long number, long parent, long millis, String source, FileSet files) {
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
