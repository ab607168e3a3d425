package dev.sluice.config.model.script;

import org.jspecify.annotations.Nullable;

/**
 * Whom a script runs as.
 *
 * @param group null: the user's own group
 * @param supplementaryGroups whether it also gets the user's other groups
 */
public record ScriptUser(String user, @Nullable String group, boolean supplementaryGroups) {
  /** With the one group only, unless {@code set_supplementary_groups} is on. */
  public ScriptUser(String user, @Nullable String group) {
    this(user, group, false);
  }
}
