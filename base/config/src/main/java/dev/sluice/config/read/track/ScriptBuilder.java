package dev.sluice.config.read.track;

import dev.sluice.config.model.script.Script;
import dev.sluice.config.model.script.ScriptUser;
import dev.sluice.config.model.track.VrrpScript;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.ScriptCommand;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.text.TextSpan;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** {@code vrrp_script} while it is read, and its table. */
public final class ScriptBuilder extends TrackerBuilder {
  static final Block<ScriptBuilder> TABLE = Block.named("vrrp_script");

  static final Setting<ScriptCommand> SCRIPT =
      TABLE
          .value("script", Types.commandOnly())
          .absentIsError()
          .meaning(
              "The command; exit status 0 is success. </path only tests that a file can be opened.");

  private static final Setting<Duration> INTERVAL =
      TABLE
          .value("interval", Types.seconds())
          .byDefault(Duration.ofSeconds(1))
          .meaning("Seconds between two runs.");

  private static final Setting<Duration> TIMEOUT =
      TABLE
          .value("timeout", Types.seconds())
          .inherits(INTERVAL)
          .standard("the interval")
          .meaning("Seconds after which a run is killed and counts as failed.");

  private static final Setting<Types.Weight> WEIGHT =
      TABLE
          .value("weight", Types.clampedWeight(253))
          .byDefault(new Types.Weight(0, false))
          .meaning(
              "Added to the priority on success (positive) or on failure (negative); 0: failure is a"
                  + " FAULT.");

  private static final Setting<Integer> SUCCESSES =
      TABLE
          .value("rise", Types.integer(1, Integer.MAX_VALUE))
          .byDefault(1)
          .meaning("Consecutive successes until it is up.");

  private static final Setting<Integer> FAILURES =
      TABLE
          .value("fall", Types.integer(1, Integer.MAX_VALUE))
          .byDefault(1)
          .meaning("Consecutive failures until it is down.");

  private static final Setting<ScriptUser> RUN_AS =
      TABLE
          .value("user", Types.user())
          .standard("script_user")
          .faultMeans("the vrrp_script is left out, and nothing tracks it")
          .meaning("The user that the command runs as.");

  private static final Setting<Boolean> INIT_FAIL =
      TABLE.flag("init_fail").meaning("Counts as failed until its first success.");

  ScriptBuilder(String name, TextSpan at) {
    super(null, name, at);
  }

  @Override
  Types.Weight weight() {
    return get(WEIGHT);
  }

  /** Blocks without one are left out. */
  public ScriptCommand command() {
    return get(SCRIPT);
  }

  /** Null: {@code script_user}. */
  public @Nullable ScriptUser user() {
    return find(RUN_AS);
  }

  public VrrpScript build(Script script) {
    Duration interval = get(INTERVAL).isZero() ? INTERVAL.requireDefault() : get(INTERVAL);
    Duration timeout = get(TIMEOUT).isZero() ? interval : get(TIMEOUT);
    return new VrrpScript(
        name,
        script,
        interval,
        timeout,
        weight().value(),
        weight().reverse(),
        get(SUCCESSES),
        get(FAILURES),
        get(INIT_FAIL));
  }
}
