package dev.sluice.config.read.track;

import dev.sluice.config.table.Block;
import dev.sluice.config.table.Types;
import java.time.Duration;

/** {@code vrrp_script}. */
final class ScriptTable {
  static final Block<ScriptBuilder> TABLE = Block.named("vrrp_script");

  static {
    TABLE
        .row("script", Types.commandOnly(), (b, v) -> b.command = v)
        .absentIsError()
        .meaning(
            "The command; exit status 0 is success. </path only tests that a file can be opened.");
    TABLE
        .row(
            "interval",
            Types.seconds(),
            (b, v) -> b.interval = v.isZero() ? Duration.ofSeconds(1) : v)
        .standard("1")
        .meaning("Seconds between two runs.");
    TABLE
        .row("timeout", Types.seconds(), (b, v) -> b.timeout = v)
        .standard("the interval")
        .meaning("Seconds after which a run is killed and counts as failed.");
    TABLE
        .row(
            "weight",
            Types.clampedWeight(253),
            (b, v) -> {
              b.weight = v.value();
              b.reverse = v.reverse();
            })
        .standard("0")
        .meaning(
            "Added to the priority on success (positive) or on failure (negative); 0: failure is a"
                + " FAULT.");
    TABLE
        .row("rise", Types.longInteger(1, Integer.MAX_VALUE), (b, v) -> b.rise = v.intValue())
        .standard("1")
        .meaning("Consecutive successes until it is up.");
    TABLE
        .row("fall", Types.longInteger(1, Integer.MAX_VALUE), (b, v) -> b.fall = v.intValue())
        .standard("1")
        .meaning("Consecutive failures until it is down.");
    TABLE
        .row(
            "user",
            Types.user(),
            (b, v) -> {
              b.user = v;
              b.userFaulty = v.equals(Types.NO_USER);
            })
        .faultMeans("the vrrp_script is left out, and nothing tracks it")
        .standard("script_user")
        .meaning("The user that the command runs as.");
    TABLE
        .flag("init_fail", b -> b.initFail = true)
        .meaning("Counts as failed until its first success.");
  }

  private ScriptTable() {}
}
