package dev.sluice.config.read.global;

import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.model.global.GlobalDefs.Fifo;
import dev.sluice.config.model.script.Script;
import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.ScriptCommand;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.Values;

/** {@code global_defs}: pipes that get a line for every change. */
final class FifoKeywords {
  static final Block<Values> ROWS = Block.part();

  private static final Pipe ALL = Pipe.declare("");
  private static final Pipe VRRP = Pipe.declare("vrrp_");
  private static final Pipe LVS = Pipe.declare("lvs_");

  private static final Setting<Boolean> FIFO_WRITE_VRRP_STATES_ON_RELOAD =
      ROWS.flag("fifo_write_vrrp_states_on_reload")
          .meaning("Write all states to the pipes after a reload.");

  private FifoKeywords() {}

  static GlobalDefs.Fifos build(
      Values global, ScriptResolver scripts, boolean vrrpRuns, boolean checkersRun) {
    return new GlobalDefs.Fifos(
        ALL.build(global, scripts, vrrpRuns || checkersRun),
        VRRP.build(global, scripts, vrrpRuns),
        LVS.build(global, scripts, checkersRun),
        global.get(FIFO_WRITE_VRRP_STATES_ON_RELOAD));
  }

  /** The rows of one pipe. */
  private record Pipe(Setting<ScriptCommand> path, Setting<ScriptCommand> script) {
    static Pipe declare(String prefix) {
      return new Pipe(
          ROWS.value(prefix + "notify_fifo", Types.command())
              .absentIsError()
              .secret(Secrecy.NONE)
              .meaning("PATH [USER [GROUP]] of a pipe that gets a line for every change."),
          ROWS.value(prefix + "notify_fifo_script", Types.command())
              .absentIsError()
              .meaning("A script that is started once, with the pipe's path as last argument."));
    }

    Fifo build(Values global, ScriptResolver scripts, boolean counts) {
      ScriptCommand pipe = global.find(path);
      Script reader = scripts.resolve(global.find(script), counts);
      return pipe == null
          ? new Fifo(null, null, reader)
          : new Fifo(pipe.command().getFirst(), pipe.user(), reader);
    }
  }
}
