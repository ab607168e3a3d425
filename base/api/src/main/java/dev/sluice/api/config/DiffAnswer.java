package dev.sluice.api.config;

import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The answer to {@code diff}: what would change if a file were applied.
 *
 * @param configFile the file; empty: the daemon was started without one
 * @param generation that runs
 * @param changes one phrase for each change; empty: the file equals the active configuration
 * @param overridden the lines of the file that a runtime override takes precedence over, one
 *     sentence each
 * @param refused why the daemon would refuse the file, with the remedy; null: it would
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record DiffAnswer(
    String configFile,
    long generation,
    List<String> changes,
    List<String> overridden,
    @Nullable String refused) {}
