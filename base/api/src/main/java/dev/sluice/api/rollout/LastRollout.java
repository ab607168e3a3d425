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
 */
@Json
public record LastRollout(
    long number,
    List<Member> members,
    FileSet after,
    @Nullable FileSet before,
    List<Member> membersBefore) {}
