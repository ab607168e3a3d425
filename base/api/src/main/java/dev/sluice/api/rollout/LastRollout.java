package dev.sluice.api.rollout;

import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a director remembers of the last {@code apply --all}, whether that finished or not.
 *
 * @param number counts them
 * @param before null: the director ran the new files already, or the old ones were overwritten
 * @param membersBefore the directors that {@code before} names; none if this one had missed changes
 */
@Json
public record LastRollout(
    long number,
    List<Member> members,
    FileSet after,
    @Nullable FileSet before,
    List<Member> membersBefore) {}
