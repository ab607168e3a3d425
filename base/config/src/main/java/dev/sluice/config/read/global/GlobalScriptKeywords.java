package dev.sluice.config.read.global;

import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.model.script.ScriptUser;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.table.ScriptCommand;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueTypes;
import java.time.Duration;

/**
 * Declares the keywords of {@code global_defs} for the startup and shutdown scripts and for how all
 * scripts run (user, script security and timeout), and builds their model.
 */
public final class GlobalScriptKeywords {
  static final KeywordTable<ParsedValues> KEYWORDS = KeywordTable.part();

  private static final Setting<ScriptCommand> STARTUP_SCRIPT =
      KEYWORDS
          .value("startup_script", ValueTypes.command())
          .absentIsError()
          .meaning("Script to run when the daemon starts, before anything else.");

  private static final Setting<ScriptCommand> SHUTDOWN_SCRIPT =
      KEYWORDS
          .value("shutdown_script", ValueTypes.command())
          .absentIsError()
          .meaning("Script to run when the daemon stops, after everything else.");

  private static final Setting<Duration> STARTUP_SCRIPT_TIMEOUT =
      KEYWORDS
          .value("startup_script_timeout", ValueTypes.seconds("1", "1000"))
          .byDefault(Duration.ofSeconds(10))
          .meaning("Timeout of the script, in seconds.");

  private static final Setting<Duration> SHUTDOWN_SCRIPT_TIMEOUT =
      KEYWORDS
          .value("shutdown_script_timeout", ValueTypes.seconds("1", "1000"))
          .byDefault(Duration.ofSeconds(10))
          .meaning("Timeout of the script, in seconds.");

  public static final Setting<ScriptUser> SCRIPT_USER =
      KEYWORDS
          .value("script_user", ValueTypes.user())
          .defaultText("keepalived_script")
          .invalidConsequence("every script without a user of its own is removed")
          .absentIsError()
          .meaning("The user that scripts run as, unless their own line or block names a user.");

  public static final Setting<Boolean> ENABLE_SCRIPT_SECURITY =
      KEYWORDS
          .flag("enable_script_security")
          .meaning("Do not run scripts as root that other users can modify.");

  static {
    KEYWORDS
        .value("use_symlink_paths", ValueTypes.optionalBool())
        .byDefault(false)
        .since("2.3")
        .noEffect()
        .meaning("Scripts always run under the given name; both paths are checked for safety.");
  }

  private static final Setting<Boolean> SET_SUPPLEMENTARY_GROUPS =
      KEYWORDS
          .value("set_supplementary_groups", ValueTypes.optionalBool())
          .byDefault(false)
          .since("2.3")
          .meaning("Scripts get all the user's groups.");

  private static final Setting<Duration> NOTIFY_TIMEOUT =
      KEYWORDS
          .value("notify_timeout", ValueTypes.seconds())
          .byDefault(Duration.ZERO)
          .since("sluice")
          .meaning("Seconds after which a notify script is killed; 0: never.");

  private GlobalScriptKeywords() {}

  static GlobalDefs.ScriptSettings build(
      ParsedValues global, ScriptResolver scripts, boolean countsForSecurity) {
    ScriptUser user = global.find(SCRIPT_USER);
    return new GlobalDefs.ScriptSettings(
        scripts.resolve(global.find(STARTUP_SCRIPT), countsForSecurity),
        scripts.resolve(global.find(SHUTDOWN_SCRIPT), countsForSecurity),
        global.get(STARTUP_SCRIPT_TIMEOUT),
        global.get(SHUTDOWN_SCRIPT_TIMEOUT),
        global.get(ENABLE_SCRIPT_SECURITY),
        ValueTypes.NO_USER.equals(user) ? null : user,
        global.get(SET_SUPPLEMENTARY_GROUPS),
        global.get(NOTIFY_TIMEOUT));
  }
}
