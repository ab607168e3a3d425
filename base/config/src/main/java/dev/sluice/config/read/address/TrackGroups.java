package dev.sluice.config.read.address;

import dev.sluice.config.table.Args;
import dev.sluice.config.text.Word;
import dev.sluice.linux.Suggestion;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** {@code track_group NAME} on a static line. */
final class TrackGroups {
  private TrackGroups() {}

  /**
   * The group's name; null where it does not exist or may not stand here, which is reported.
   *
   * @param groups those above a static line; null: the line is not static
   */
  static @Nullable String named(Args args, Word word, @Nullable Set<String> groups) {
    if (groups == null) {
      args.diagnostics()
          .error(
              word.at(),
              "misplaced",
              "track_group is for static objects only",
              "it is ignored",
              "");
      return null;
    }
    if (!groups.contains(word.text())) {
      args.diagnostics()
          .error(
              word.at(),
              "unknown-tracker",
              args.context().thereIsNo("track_group", word.text(), " above this line"),
              "it is ignored",
              Suggestion.inFile(word.text(), groups)
                  .map(near -> "did you mean '" + near + "'?")
                  .orElse("define it before the line that names it"));
      return null;
    }
    return word.text();
  }
}
