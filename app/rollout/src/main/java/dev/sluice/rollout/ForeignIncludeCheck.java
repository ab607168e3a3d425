package dev.sluice.rollout;

import dev.sluice.api.rollout.RunningFiles;
import dev.sluice.linux.Wording;
import java.util.List;

/**
 * Words the refusal for the foreign files that block a rollout: files on a director that an include
 * pattern matches, but that sluice has not installed and must neither remove nor overwrite. If they
 * stayed, the daemon would load them although the trial run of the new files did not cover them.
 * The change is therefore refused, even with {@code --force}.
 */
final class ForeignIncludeCheck {
  private static final int MAX_FILES_SHOWN = 3;

  private ForeignIncludeCheck() {}

  static String refusal(RunningFiles director, List<String> names) {
    return "an include also matches "
        + Wording.abbreviate(names, MAX_FILES_SHOWN, director::path)
        + " there, which sluice has not installed and will neither remove nor overwrite; narrow the pattern, or move"
        + " what is obsolete away yourself";
  }
}
