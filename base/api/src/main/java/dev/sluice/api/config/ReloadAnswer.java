package dev.sluice.api.config;

import dev.sluice.api.ChangeAnswer;
import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The answer to {@code reload}, {@code apply} and {@code rollback}.
 *
 * @param result {@code in_force}; {@code refused}: the previous configuration stays active; {@code
 *     halfway}: the system would not do all that the file asks for; {@code no_trial}: there was
 *     nothing to roll back; {@code possible}: a dry run, which would have succeeded
 * @param configFile empty: the daemon was started without one
 * @param generation that runs now
 * @param complaints warnings and errors about the file
 * @param errors those of them that are errors: lines that have no effect, or another one
 * @param changes what has changed, one phrase for each change
 * @param reason why the file was refused, with the remedy; null: it was accepted
 * @param fileFaults what the file has and the daemon does not run, in sentences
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
    List<String> fileFaults)
    implements ChangeAnswer {
  public ReloadAnswer {
    // A daemon may be older than the command.
    fileFaults = fileFaults == null ? List.of() : fileFaults;
  }

  private static final int CHANGES_SHOWN = 5;

  /** Changes in a few words, however many they are. */
  public static String words(List<String> changes) {
    if (changes.isEmpty()) {
      return "nothing changed";
    }
    int more = changes.size() - CHANGES_SHOWN;
    return String.join(", ", changes.subList(0, Math.min(CHANGES_SHOWN, changes.size())))
        + (more > 0 ? " and " + more + " more" : "");
  }

  @Override
  public @Nullable String refusal() {
    return inForce() || result == ReloadOutcome.POSSIBLE ? null : String.valueOf(reason);
  }

  /** The same with other changes. */
  public ReloadAnswer with(List<String> other) {
    return new ReloadAnswer(
        result, configFile, generation, complaints, errors, other, reason, fileFaults);
  }

  /** Whether the file is in force. */
  public boolean inForce() {
    return result == ReloadOutcome.IN_FORCE;
  }

  /** The quoted command in a refusal that can be overridden; {@code apply --all} looks for it. */
  public static String forceCommand(String verb) {
    return "'sluice " + verb + " --force'";
  }
}
