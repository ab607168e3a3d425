package dev.sluice.config.read.global;

import dev.sluice.config.model.script.Script;
import dev.sluice.config.table.ScriptCommand;
import org.jspecify.annotations.Nullable;

/** Turns the commands of {@code global_defs} into scripts. */
@FunctionalInterface
public interface ScriptResolver {
  /**
   * Null: there is no command, or it cannot run, which is reported.
   *
   * @param counts for script security: keepalived runs the process that the script belongs to
   */
  @Nullable Script resolve(@Nullable ScriptCommand command, boolean counts);
}
