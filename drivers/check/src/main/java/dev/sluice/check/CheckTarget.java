package dev.sluice.check;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.script.ScriptUser;
import org.jspecify.annotations.Nullable;

/**
 * A check to run.
 *
 * @param scriptUser the user of a script that names none; null: the user we run as
 * @param supplementaryGroups whether scripts get all groups of their user
 */
public record CheckTarget(
    CheckId id, Checker checker, @Nullable ScriptUser scriptUser, boolean supplementaryGroups) {

  /** A check without a default user for scripts. */
  public CheckTarget(CheckId id, Checker checker) {
    this(id, checker, null, false);
  }
}
