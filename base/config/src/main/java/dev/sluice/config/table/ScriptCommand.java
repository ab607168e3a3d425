package dev.sluice.config.table;

import dev.sluice.config.model.script.ScriptUser;
import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.text.Word;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A command and whom it runs as, as written. */
public record ScriptCommand(List<String> command, @Nullable ScriptUser user, Word word) {
  /** The program as messages show it; with misplaced quotes it contains the arguments. */
  public String shownProgram() {
    return Secrecy.ARGUMENTS.mask(command.getFirst());
  }
}
