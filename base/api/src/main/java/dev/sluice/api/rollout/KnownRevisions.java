package dev.sluice.api.rollout;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The configuration revisions that a director knows of, which it stores and reports to {@code apply
 * --all}. A {@link Revision} records which cluster-wide rollouts a director's files include.
 *
 * @param own the revision of this director's files
 * @param missed the revisions of other directors that have a change which this director lacks
 * @param skipped the last revision that the others got while this director ran and was up to date,
 *     so that an operator has left it out on purpose; null if there is none
 */
@Json
public record KnownRevisions(Revision own, List<OfDirector> missed, @Nullable Revision skipped) {
  /** The value for a director that has not stored any revision. */
  public static final KnownRevisions NONE = new KnownRevisions(Revision.NONE, List.of(), null);

  public KnownRevisions {
    Objects.requireNonNull(own.text());
    missed = List.copyOf(missed);
  }

  /** Returns whether this director has missed nothing but what it was left out of on purpose. */
  public boolean lacksOnlySkipped() {
    return missed.stream().allMatch(entry -> skipped != null && skipped.includes(entry.revision));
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
