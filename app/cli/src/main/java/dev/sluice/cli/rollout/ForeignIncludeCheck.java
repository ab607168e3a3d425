package dev.sluice.cli.rollout;

import dev.sluice.api.rollout.LastRollout;
import dev.sluice.api.rollout.RunningFiles;
import dev.sluice.api.rollout.SideEffects;
import dev.sluice.linux.Wording;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * Finds the foreign files that block a rollout: files on a director that an include pattern
 * matches, but that sluice has not installed and must neither remove nor overwrite. If they stayed,
 * the daemon would load them although the trial run of the new files did not cover them. The change
 * is therefore refused, even with {@code --force}.
 */
final class ForeignIncludeCheck {
  private static final int MAX_FILES_SHOWN = 3;

  private ForeignIncludeCheck() {}

  /**
   * Returns a director's foreign files. An older agent does not report them and would remove any
   * file, so they are derived from its record of the last rollout.
   */
  static List<String> of(RolloutParticipant director) {
    SideEffects effects = director.offered().effects();
    LastRollout last = director.state().last();
    return effects != null
        ? effects.foreign()
        : Stream.concat(
                director.preview().strays().stream(),
                director.offered().edited().stream()
                    .filter(name -> !director.state().running().checksums().containsKey(name)))
            .distinct()
            .filter(name -> Path.of(name).isAbsolute())
            .filter(name -> last == null || !last.after().checksums().containsKey(name))
            .toList();
  }

  static String refusal(RunningFiles director, List<String> names) {
    return "an include also matches "
        + Wording.abbreviate(names, MAX_FILES_SHOWN, director::path)
        + " there, which sluice has not installed and will neither remove nor overwrite; narrow the pattern, or move"
        + " what is obsolete away yourself";
  }
}
