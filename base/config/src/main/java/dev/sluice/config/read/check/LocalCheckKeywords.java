package dev.sluice.config.read.check;

import static dev.sluice.config.read.check.PaceKeywords.DELAY_LOOP;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.script.Script;
import dev.sluice.config.model.script.ScriptUser;
import dev.sluice.config.model.track.TrackFile;
import dev.sluice.config.read.script.Scripts;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Context;
import dev.sluice.config.table.ScriptCommand;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.Values;
import dev.sluice.config.text.Word;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The keywords of checks that look at this machine: MISC_CHECK, FILE_CHECK and BFD_CHECK. */
final class LocalCheckKeywords {
  static final Block<Values> MISC = Block.part();
  static final Block<Values> FILE = Block.part();
  static final Block<Values> BFD = Block.part();

  private static final Setting<ScriptCommand> MISC_PATH =
      MISC.value("misc_path", Types.commandOnly())
          .absentIsError()
          .meaning("The command. Required.");

  private static final Setting<Duration> MISC_TIMEOUT =
      MISC.value("misc_timeout", Types.seconds())
          .inherits(DELAY_LOOP)
          .meaning("Seconds after which the command is killed and counts as failed.");

  private static final Setting<Boolean> MISC_DYNAMIC =
      MISC.value("misc_dynamic", Types.optionalBool())
          .byDefault(false)
          .meaning("Statuses 2 to 255 set the weight to the status minus 2.");

  private static final Setting<ScriptUser> MISC_USER =
      MISC.value("user", Types.user())
          .standard("script_user")
          .faultMeans("the check is skipped, so the real server is assumed to be up")
          .meaning("The user that the command runs as.");

  static final Setting<Word> CHECKED_FILE =
      FILE.value("track_file", Types.word("NAME"))
          .meaning("The track_file, defined above. Required.");

  private static final Setting<Types.Weight> CHECKED_FILE_WEIGHT =
      FILE.value("weight", Types.weight(2_147_483_647))
          .standard("the track_file's")
          .meaning(
              "Multiplier for the number; with 0, any number other than 0 takes the server"
                  + " down.");

  static final Setting<Word> CHECKED_SESSION =
      BFD.value("name", Types.word("BFD"))
          .absentIsError()
          .meaning("The bfd_instance, defined above. Required.");

  private LocalCheckKeywords() {}

  /** Null: it is left out, which is reported. */
  static @Nullable Checker misc(
      CheckerBuilder c, Checker.Pace pace, Scripts scripts, Context context) {
    ScriptCommand path = c.find(MISC_PATH);
    if (path == null) {
      context
          .diagnostics()
          .error(
              c.at,
              "no-script",
              "MISC_CHECK" + context.hasNo(c, "misc_path"),
              "the check is left out",
              "misc_path \"COMMAND\"");
      return null;
    }
    ScriptUser user = c.find(MISC_USER);
    if (Types.NO_USER.equals(user)) {
      return null;
    }
    Script script = scripts.check(new ScriptCommand(path.command(), user, path.word()));
    Duration timeout = c.get(MISC_TIMEOUT);
    return script == null
        ? null
        : new Checker.Misc(
            script, timeout.isZero() ? pace.delayLoop() : timeout, c.get(MISC_DYNAMIC), pace);
  }

  static Checker file(Values c, TrackFile file, Checker.Pace pace) {
    Types.Weight weight =
        c.get(CHECKED_FILE_WEIGHT, new Types.Weight(file.weight(), file.reverse()));
    return new Checker.FileValue(file.name(), file.file(), weight.value(), weight.reverse(), pace);
  }
}
