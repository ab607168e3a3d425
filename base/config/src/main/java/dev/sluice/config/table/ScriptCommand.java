package dev.sluice.config.table;

import dev.sluice.config.model.script.ScriptUser;
import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.text.ConfigToken;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A script command as parsed from a line: the program with its arguments, the optional user, and
 * the token at which diagnostics point.
 */
public record ScriptCommand(List<String> command, @Nullable ScriptUser user, ConfigToken token) {
  /**
   * Returns the program for use in messages. It is masked, because misplaced quotes can make the
   * arguments a part of it.
   */
  public String shownProgram() {
    return Secrecy.ARGUMENTS.mask(command.getFirst());
  }
}
