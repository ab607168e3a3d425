package dev.sluice.config.read.global;

import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.model.global.GlobalDefs.Fifo;
import dev.sluice.config.model.script.Script;
import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.table.ScriptCommand;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueTypes;

/**
 * Declares the keywords of {@code global_defs} for notify FIFOs, and builds their model. A notify
 * FIFO is a named pipe to which the daemon writes a line for every state change.
 */
final class NotifyFifoKeywords {
  static final KeywordTable<ParsedValues> KEYWORDS = KeywordTable.part();

  private static final Pipe ALL = Pipe.declare("", "instances, services and servers");
  private static final Pipe VRRP = Pipe.declare("vrrp_", "instances and sync groups");
  private static final Pipe LVS = Pipe.declare("lvs_", "services and servers");

  private static final Setting<Boolean> FIFO_WRITE_VRRP_STATES_ON_RELOAD =
      KEYWORDS
          .flag("fifo_write_vrrp_states_on_reload")
          .meaning("Write the state of each instance to the notify pipes after a reload.");

  private NotifyFifoKeywords() {}

  static GlobalDefs.Fifos build(
      ParsedValues global, ScriptResolver scripts, boolean vrrpRuns, boolean checkersRun) {
    return new GlobalDefs.Fifos(
        ALL.build(global, scripts, vrrpRuns || checkersRun),
        VRRP.build(global, scripts, vrrpRuns),
        LVS.build(global, scripts, checkersRun),
        global.get(FIFO_WRITE_VRRP_STATES_ON_RELOAD));
  }

  /** The two keywords of one FIFO: its path, and the script that reads from it. */
  private record Pipe(Setting<ScriptCommand> path, Setting<ScriptCommand> script) {
    static Pipe declare(String prefix, String subjects) {
      return new Pipe(
          KEYWORDS
              .value(prefix + "notify_fifo", ValueTypes.command())
              .absentIsError()
              .secret(Secrecy.NONE)
              .withSyntax("PATH [USER [GROUP]]")
              .meaning("A named pipe that gets a line for each state change of " + subjects + "."),
          KEYWORDS
              .value(prefix + "notify_fifo_script", ValueTypes.command())
              .absentIsError()
              .meaning("A script that is started once, with the pipe's path as last argument."));
    }

    Fifo build(ParsedValues global, ScriptResolver scripts, boolean countsForSecurity) {
      ScriptCommand pipe = global.find(path);
      Script reader = scripts.resolve(global.find(script), countsForSecurity);
      return pipe == null
          ? new Fifo(null, null, reader)
          : new Fifo(pipe.command().getFirst(), pipe.user(), reader);
    }
  }
}
