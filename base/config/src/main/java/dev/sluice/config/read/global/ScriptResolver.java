package dev.sluice.config.read.global;

import dev.sluice.config.model.script.Script;
import dev.sluice.config.table.ScriptCommand;
import org.jspecify.annotations.Nullable;

/**
 * Validates a command from {@code global_defs} and turns it into a runnable {@link Script}. {@code
 * ConfigurationLoader} passes an implementation to {@link GlobalDefsKeywords#build}.
 */
@FunctionalInterface
public interface ScriptResolver {
  /**
   * Returns the script, or null if there is no command or it cannot run. A command that cannot run
   * is reported.
   *
   * @param countsForSecurity whether the script counts for the script security warning, because
   *     keepalived would run the process that it belongs to
   */
  @Nullable Script resolve(@Nullable ScriptCommand command, boolean countsForSecurity);
}
