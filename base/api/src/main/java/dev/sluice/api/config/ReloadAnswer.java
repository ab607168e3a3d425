package dev.sluice.api.config;

import dev.sluice.api.ChangeAnswer;
import dev.sluice.linux.Advice;
import dev.sluice.linux.Wording;
import io.avaje.jsonb.Json;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The response to {@code reload}, {@code apply} and {@code rollback}.
 *
 * @param result {@code in_force} if the file was applied; {@code refused} if the previous
 *     configuration stays active; {@code halfway} if the system did not accept everything that the
 *     file asks for; {@code no_trial} if there was nothing to roll back; {@code possible} if a dry
 *     run would have succeeded
 * @param configFile the path of the file; empty if the daemon was started without one
 * @param generation the generation that is active after the command
 * @param complaints the number of warnings and errors about the file
 * @param errors the number of errors: lines that have no effect, or not the intended one
 * @param changes one phrase for each change
 * @param reason why the file was refused, and how to fix that; null if it was accepted
 * @param fileFaults the parts of the file that the daemon does not run, one sentence each
 * @param reasonParts the reason split into words and commands in turn, if it advises commands that
 *     change the configuration; otherwise empty. Null from 0.4.0
 * @param newErrors the errors that the previous configuration does not have, one sentence each
 * @param basis identifies what a successful dry run has previewed; a request that repeats it is
 *     carried out only if nothing has changed since. Otherwise null
 * @param active which configuration is active after a rollback, and what is kept; otherwise null
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record ReloadAnswer(
    ReloadOutcome result,
    String configFile,
    long generation,
    int complaints,
    int errors,
    List<String> changes,
    @Nullable String reason,
    List<String> fileFaults,
    @Nullable List<String> reasonParts,
    List<String> newErrors,
    @Nullable String basis,
    @Nullable String active)
    implements ChangeAnswer {
  public ReloadAnswer {
    // 0.4.0 does not send this field.
    newErrors = newErrors == null ? List.of() : newErrors;
  }

  private static final int CHANGES_SHOWN = 5;

  /** Summarizes any number of changes in one short phrase. */
  public static String summarize(List<String> changes) {
    if (changes.isEmpty()) {
      return "nothing changed";
    }
    return Wording.abbreviate(changes, CHANGES_SHOWN);
  }

  @Override
  public @Nullable String refusal() {
    return isApplied() || result == ReloadOutcome.POSSIBLE ? null : String.valueOf(reason);
  }

  /** Returns a copy that describes the whole of a change which has taken several requests. */
  public ReloadAnswer describing(
      List<String> changes, List<String> newErrors, @Nullable String active) {
    return new ReloadAnswer(
        result,
        configFile,
        generation,
        complaints,
        errors,
        changes,
        reason,
        fileFaults,
        reasonParts,
        newErrors,
        basis == null ? null : basisOf(basis, changes, String.valueOf(active)),
        active);
  }

  /** Returns the {@link #basis} of a preview that depends on these facts. */
  public static String basisOf(Object... facts) {
    return UUID.nameUUIDFromBytes(List.of(facts).toString().getBytes(StandardCharsets.UTF_8))
        .toString();
  }

  /** Returns whether the file was applied and is the active configuration. */
  public boolean isApplied() {
    return result == ReloadOutcome.IN_FORCE;
  }

  /** Returns the quoted command that a refusal suggests if {@code --force} can override it. */
  public static Advice forceCommand(String subcommand) {
    return Advice.of("'{sluice %s --force}'", subcommand);
  }
}
