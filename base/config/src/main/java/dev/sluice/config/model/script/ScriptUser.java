package dev.sluice.config.model.script;

import org.jspecify.annotations.Nullable;

/**
 * The user and group that a script runs as.
 *
 * @param group the group, or null for the user's primary group
 * @param supplementaryGroups whether the script also gets the user's supplementary groups
 */
public record ScriptUser(String user, @Nullable String group, boolean supplementaryGroups) {
  /**
   * Creates a user without supplementary groups, unless {@code set_supplementary_groups} enables
   * them globally.
   */
  public ScriptUser(String user, @Nullable String group) {
    this(user, group, false);
  }
}
