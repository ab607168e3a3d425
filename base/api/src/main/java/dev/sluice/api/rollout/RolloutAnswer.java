package dev.sluice.api.rollout;

import io.avaje.jsonb.Json;
import java.util.List;

/**
 * The result of {@code apply --all} and {@code rollback --all}.
 *
 * @param result {@code done}, {@code refused}, {@code rolled_back}, {@code incomplete} or {@code
 *     nothing_to_roll_back}
 * @param active the directors on which the file is installed and active
 * @param left those that were left out
 */
@Json
public record RolloutAnswer(
    String result, List<String> active, List<String> left, List<String> reasons) {}
