package dev.sluice.hooks.notify;

import dev.sluice.config.model.script.Script;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The lines, script calls and mail that an event causes.
 *
 * @param pipes the pipes that get the line
 * @param object the object that it is about; those of one object are kept in order
 * @param line keepalived's text, without the line end
 * @param calls scripts to run, in this order
 * @param alert null: no mail
 */
record Notification(
    Pipes pipes, String object, String line, List<Call> calls, @Nullable Alert alert) {
  Notification {
    calls = List.copyOf(calls);
  }

  /** The group of pipes; the common pipe gets both. */
  enum Pipes {
    VRRP,
    LVS
  }

  /** A script with the arguments that come after its own. */
  record Call(Script script, List<String> arguments) {
    Call {
      arguments = List.copyOf(arguments);
    }
  }
}
