package dev.sluice.config.model.script;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An external command to run, as a program and its arguments. It is never passed to a shell.
 *
 * @param user the user to run as, or null for {@link
 *     dev.sluice.config.model.global.GlobalDefs.ScriptSettings#user()}
 */
public record Script(List<String> command, @Nullable ScriptUser user) {
  public Script {
    command = List.copyOf(command);
    if (command.isEmpty()) {
      throw new IllegalArgumentException("a script needs a program");
    }
  }

  /**
   * Returns the program followed by a mask for each argument, because arguments may contain
   * secrets.
   */
  private List<String> maskedArguments() {
    var words = new ArrayList<>(Collections.nCopies(command.size(), Secrecy.MASK));
    words.set(0, Secrecy.ARGUMENTS.mask(command.getFirst()));
    return words;
  }

  /** Returns the masked command as one line, such as {@code /usr/bin/true *** ***}. */
  public String shown() {
    return String.join(" ", maskedArguments());
  }

  /**
   * Returns the masked command in keepalived's notation, such as {@code '/usr/bin/true' '***'
   * '***'}.
   */
  public String quoted() {
    return "'" + String.join("' '", maskedArguments()) + "'";
  }
}
