package dev.sluice.config.model.script;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A command: program and arguments, never a shell line.
 *
 * @param user null: {@link dev.sluice.config.model.global.GlobalDefs.ScriptSettings#user()}
 */
public record Script(List<String> command, @Nullable ScriptUser user) {
  public Script {
    command = List.copyOf(command);
    if (command.isEmpty()) {
      throw new IllegalArgumentException("a script needs a program");
    }
  }

  /** The command as outputs show it: the program, and a mask for each argument. */
  private List<String> shownWords() {
    var words = new ArrayList<>(Collections.nCopies(command.size(), Secrecy.MASK));
    words.set(0, Secrecy.ARGUMENTS.mask(command.getFirst()));
    return words;
  }

  /** The same in one line: {@code /usr/bin/true *** ***}. */
  public String shown() {
    return String.join(" ", shownWords());
  }

  /** The same in keepalived's notation: {@code '/usr/bin/true' '***' '***'}. */
  public String quoted() {
    return "'" + String.join("' '", shownWords()) + "'";
  }
}
