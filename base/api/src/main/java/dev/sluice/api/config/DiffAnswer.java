package dev.sluice.api.config;

import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The response to {@code diff}: what would change if a configuration file were applied.
 *
 * @param configFile the path of the file; empty if the daemon was started without one
 * @param generation the generation that is active
 * @param changes one phrase for each change; empty if the file equals the active configuration
 * @param overridden the lines of the file that a runtime override takes precedence over, one
 *     sentence each
 * @param refused why the daemon would refuse the file, and how to fix that; null if it would accept
 *     the file
 * @param refusedParts the refusal split into words and commands in turn, if it advises commands
 *     that change the configuration; otherwise empty. Null from 0.4.0
 * @param newErrors the errors that the active configuration does not have, one sentence each
 * @param basis identifies what was compared; a reload that repeats it is carried out only if
 *     nothing has changed since. Null if there is no file
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record DiffAnswer(
    String configFile,
    long generation,
    List<String> changes,
    List<String> overridden,
    @Nullable String refused,
    @Nullable List<String> refusedParts,
    List<String> newErrors,
    @Nullable String basis) {
  public DiffAnswer {
    // 0.4.0 does not send this field.
    newErrors = newErrors == null ? List.of() : newErrors;
  }
}
