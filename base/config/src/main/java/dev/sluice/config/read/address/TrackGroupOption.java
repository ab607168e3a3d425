package dev.sluice.config.read.address;

import dev.sluice.config.table.LineArguments;
import dev.sluice.config.text.ConfigToken;
import dev.sluice.linux.SpellingSuggestions;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Validates the option {@code track_group NAME}, which only static addresses, routes and rules may
 * have.
 */
final class TrackGroupOption {
  private TrackGroupOption() {}

  /**
   * Returns the group's name, or reports an error and returns null if the group does not exist or
   * the line is not static.
   *
   * @param groups the track groups that are defined above the line, or null if the line is not
   *     static
   */
  static @Nullable String resolve(
      LineArguments args, ConfigToken word, @Nullable Set<String> groups) {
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
              args.context().describeMissingBlock("track_group", word.text(), " above this line"),
              "it is ignored",
              SpellingSuggestions.forConfigKeyword(word.text(), groups)
                  .map(near -> "did you mean '" + near + "'?")
                  .orElse("define it before the line that names it"));
      return null;
    }
    return word.text();
  }
}
