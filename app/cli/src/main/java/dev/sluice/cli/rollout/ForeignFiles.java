package dev.sluice.cli.rollout;

import dev.sluice.api.rollout.LastRollout;
import dev.sluice.api.rollout.RunningFiles;
import dev.sluice.api.rollout.SideEffects;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Files on a director that an include matches, and that sluice must neither remove nor overwrite.
 * Left as they are, they would be loaded without a trial, so they refuse the change, even with
 * {@code --force}.
 */
final class ForeignFiles {
  private static final int SHOWN = 3;

  private ForeignFiles() {}

  /** An older agent would remove any file, so it is judged by what it remembers. */
  static List<String> of(Participant director) {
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
        + names.stream().limit(SHOWN).map(director::path).collect(Collectors.joining(", "))
        + (names.size() > SHOWN ? " and " + (names.size() - SHOWN) + " more" : "")
        + " there, which sluice has not installed and will neither remove nor overwrite; narrow the pattern, or move"
        + " what is obsolete away yourself";
  }
}
