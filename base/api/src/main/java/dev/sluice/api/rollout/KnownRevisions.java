package dev.sluice.api.rollout;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.Objects;

/**
 * The configuration revisions that a director knows of, which it stores and reports to {@code apply
 * --all}. A {@link Revision} records which cluster-wide rollouts a director's files include.
 *
 * @param own the revision of this director's files
 * @param missed the revisions of other directors that have a change which this director lacks
 */
@Json
public record KnownRevisions(Revision own, List<OfDirector> missed) {
  /** The value for a director that has not stored any revision. */
  public static final KnownRevisions NONE = new KnownRevisions(Revision.NONE, List.of());

  public KnownRevisions {
    Objects.requireNonNull(own.text());
    missed = List.copyOf(missed);
  }

  /** A director and its revision. */
  @Json
  public record OfDirector(Member director, Revision revision) {
    /** Returns the command that copies the configuration from that director. */
    public String command() {
      return "sluice apply --from " + director.name();
    }
  }
}
