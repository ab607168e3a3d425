package dev.sluice.config.read.global;

import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.model.script.ScriptUser;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.ScriptCommand;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.Values;
import java.time.Duration;

/** {@code global_defs}: the daemon's own scripts, and how all scripts run. */
public final class GlobalScriptKeywords {
  static final Block<Values> ROWS = Block.part();

  private static final Setting<ScriptCommand> STARTUP_SCRIPT =
      ROWS.value("startup_script", Types.command())
          .absentIsError()
          .meaning("Script to run when the daemon starts, before anything else.");

  private static final Setting<ScriptCommand> SHUTDOWN_SCRIPT =
      ROWS.value("shutdown_script", Types.command())
          .absentIsError()
          .meaning("Script to run when the daemon stops, after everything else.");

  private static final Setting<Duration> STARTUP_SCRIPT_TIMEOUT =
      ROWS.value("startup_script_timeout", Types.seconds("1", "1000"))
          .byDefault(Duration.ofSeconds(10))
          .meaning("Timeout of the script, in seconds.");

  private static final Setting<Duration> SHUTDOWN_SCRIPT_TIMEOUT =
      ROWS.value("shutdown_script_timeout", Types.seconds("1", "1000"))
          .byDefault(Duration.ofSeconds(10))
          .meaning("Timeout of the script, in seconds.");

  public static final Setting<ScriptUser> SCRIPT_USER =
      ROWS.value("script_user", Types.user())
          .standard("keepalived_script")
          .faultMeans("every script without a user of its own is removed")
          .absentIsError()
          .meaning(
              "The user that scripts run as. With :GROUP, or : alone, they also get its supplementary groups."
                  + " If this is not set and the account keepalived_script does not exist, scripts run as the"
                  + " daemon's user (root); with enable_script_security, they do not run.");

  public static final Setting<Boolean> ENABLE_SCRIPT_SECURITY =
      ROWS.flag("enable_script_security")
          .meaning("Do not run scripts as root that other users can modify.");

  static {
    ROWS.value("use_symlink_paths", Types.optionalBool())
        .byDefault(false)
        .since("2.3")
        .noEffect()
        .meaning("Scripts always run under the given name; both paths are checked for safety.");
  }

  private static final Setting<Boolean> SET_SUPPLEMENTARY_GROUPS =
      ROWS.value("set_supplementary_groups", Types.optionalBool())
          .byDefault(false)
          .since("2.3")
          .meaning("Scripts get all the user's groups.");

  private static final Setting<Duration> NOTIFY_TIMEOUT =
      ROWS.value("notify_timeout", Types.seconds())
          .byDefault(Duration.ZERO)
          .since("sluice")
          .meaning("Seconds after which a notify script is killed; 0: never.");

  private GlobalScriptKeywords() {}

  static GlobalDefs.ScriptSettings build(Values global, ScriptResolver scripts, boolean counts) {
    ScriptUser user = global.find(SCRIPT_USER);
    return new GlobalDefs.ScriptSettings(
        scripts.resolve(global.find(STARTUP_SCRIPT), counts),
        scripts.resolve(global.find(SHUTDOWN_SCRIPT), counts),
        global.get(STARTUP_SCRIPT_TIMEOUT),
        global.get(SHUTDOWN_SCRIPT_TIMEOUT),
        global.get(ENABLE_SCRIPT_SECURITY),
        Types.NO_USER.equals(user) ? null : user,
        global.get(SET_SUPPLEMENTARY_GROUPS),
        global.get(NOTIFY_TIMEOUT));
  }
}
