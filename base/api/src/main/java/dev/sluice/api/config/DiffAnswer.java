package dev.sluice.api.config;

import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The answer to {@code diff}: what would be another way if a file came into force.
 *
 * @param configFile the file; empty: the daemon was started without one
 * @param generation that runs
 * @param changes a sentence part each; empty: the file says what runs
 * @param overridden the lines of the file that would not count, because the operator has changed
 *     their objects, a sentence each
 * @param refused why the daemon would not take the file, with the remedy; null: it would
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record DiffAnswer(
    String configFile,
    long generation,
    List<String> changes,
    List<String> overridden,
    @Nullable String refused) {}
