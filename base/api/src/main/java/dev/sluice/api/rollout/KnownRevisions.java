package dev.sluice.api.rollout;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.Objects;

/**
 * What a director knows of revisions, and stores.
 *
 * @param missed those of other directors that have a change which it lacks
 */
@Json
public record KnownRevisions(Revision own, List<OfDirector> missed) {
  /** Without a stored state. */
  public static final KnownRevisions NONE = new KnownRevisions(Revision.NONE, List.of());

  public KnownRevisions {
    Objects.requireNonNull(own.text());
    missed = List.copyOf(missed);
  }

  /** A director and its revision. */
  @Json
  public record OfDirector(Member director, Revision revision) {
    /** The command that fetches it. */
    public String command() {
      return "sluice apply --from " + director.name();
    }
  }
}
