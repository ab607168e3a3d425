package dev.sluice.config.read.vrrp;

import dev.sluice.config.model.script.Script;
import dev.sluice.config.model.vrrp.NotifyScripts;
import dev.sluice.config.read.script.Scripts;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.ScriptCommand;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The {@code notify*} commands of an instance or a group; the first of each kind counts. */
final class NotifyBuilder {
  enum Kind {
    MASTER,
    BACKUP,
    FAULT,
    STOP,
    DELETED,
    MASTER_RX_LOWER_PRI,
    ANY
  }

  private final Map<Kind, ScriptCommand> commands = new EnumMap<>(Kind.class);

  private boolean deleted;

  void set(Kind kind, ScriptCommand command, Args args) {
    if (commands.putIfAbsent(kind, command) != null) {
      second(args);
    }
  }

  /** {@code notify_deleted}; empty: without a command. */
  void deleted(Optional<ScriptCommand> command, Args args) {
    if (deleted) {
      second(args);
      return;
    }
    deleted = true;
    command.ifPresent(c -> commands.put(Kind.DELETED, c));
  }

  private static void second(Args args) {
    args.diagnostics()
        .error(
            args.at(),
            "duplicate",
            "'" + args.subject() + "' is given twice",
            "the first one applies",
            "call both from one script");
  }

  NotifyScripts build(Scripts scripts) {
    if (commands.isEmpty() && !deleted) {
      return NotifyScripts.none();
    }
    return new NotifyScripts(
        script(Kind.MASTER, scripts),
        script(Kind.BACKUP, scripts),
        script(Kind.FAULT, scripts),
        script(Kind.STOP, scripts),
        script(Kind.DELETED, scripts),
        script(Kind.MASTER_RX_LOWER_PRI, scripts),
        script(Kind.ANY, scripts),
        deleted);
  }

  private @Nullable Script script(Kind kind, Scripts scripts) {
    ScriptCommand command = commands.get(kind);
    return command == null ? null : scripts.notify(command);
  }
}
