package dev.sluice.config.read.check;

import dev.sluice.config.table.Block;
import dev.sluice.config.table.Types;

/** The keywords of checks that look at this machine: MISC_CHECK, FILE_CHECK and BFD_CHECK. */
final class LocalCheckTable {
  private LocalCheckTable() {}

  static void misc(Block<CheckerBuilder> table) {
    table
        .row("misc_path", Types.commandOnly(), (b, v) -> b.details().miscPath = v)
        .absentIsError()
        .meaning("The command. Required.");
    table
        .row(
            "misc_timeout",
            Types.seconds(),
            (b, v) -> b.details().miscTimeout = v.isZero() ? null : v)
        .standard("delay_loop")
        .meaning("Seconds after which the command is killed and counts as failed.");
    table
        .row("misc_dynamic", Types.optionalBool(), (b, v) -> b.details().miscDynamic = v)
        .standard("off")
        .meaning("Statuses 2 to 255 set the weight to the status minus 2.");
    table
        .row(
            "user",
            Types.user(),
            (b, v) -> {
              b.details().miscUser = v;
              b.details().userFaulty = v.equals(Types.NO_USER);
            })
        .faultMeans("the check is skipped, so the real server is assumed to be up")
        .standard("script_user")
        .meaning("The user that the command runs as.");
  }

  static void file(Block<CheckerBuilder> table) {
    table
        .rowAt(
            "track_file", Types.text("NAME"), (b, v, a) -> b.details().trackFile = a.words().get(1))
        .meaning("The track_file, defined above. Required.");
    table
        .row(
            "weight",
            Types.weight(2_147_483_647),
            (b, v) -> {
              b.details().weight = v.value();
              b.details().reverse = v.reverse();
            })
        .standard("the track_file's")
        .meaning(
            "Multiplier for the number; with 0, any number other than 0 takes the server"
                + " down.");
  }

  static void bfd(Block<CheckerBuilder> table) {
    table
        .rowAt("name", Types.text("BFD"), (b, v, a) -> b.details().bfd = a.words().get(1))
        .absentIsError()
        .meaning("The bfd_instance, defined above. Required.");
  }
}
