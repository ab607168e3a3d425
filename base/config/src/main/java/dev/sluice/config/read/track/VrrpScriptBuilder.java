package dev.sluice.config.read.track;

import dev.sluice.config.model.script.Script;
import dev.sluice.config.model.script.ScriptUser;
import dev.sluice.config.model.track.VrrpScript;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.ScriptCommand;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.TextSpan;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Declares the keywords of a {@code vrrp_script} block, collects their values, and builds the
 * {@link VrrpScript} model. The script runs periodically, and its exit status changes the priority
 * or the state of the instances that track it.
 */
public final class VrrpScriptBuilder extends TrackerBuilder {
  static final KeywordTable<VrrpScriptBuilder> TABLE = KeywordTable.named("vrrp_script");

  static final Setting<ScriptCommand> SCRIPT =
      TABLE
          .value("script", ValueTypes.commandOnly())
          .absentIsError()
          .meaning(
              "The command; exit status 0 is success. </path only tests that a file can be opened.");

  private static final Setting<Duration> INTERVAL =
      TABLE
          .value("interval", ValueTypes.seconds())
          .byDefault(Duration.ofSeconds(1))
          .meaning("Seconds between two runs.");

  private static final Setting<Duration> TIMEOUT =
      TABLE
          .value("timeout", ValueTypes.seconds())
          .inherits(INTERVAL)
          .defaultText("the interval")
          .meaning("Seconds after which a run is killed and counts as failed.");

  private static final Setting<ValueTypes.Weight> WEIGHT =
      TABLE
          .value("weight", ValueTypes.clampedWeight(253))
          .byDefault(new ValueTypes.Weight(0, false))
          .meaning(
              "Added to the priority on success (positive) or on failure (negative); 0: failure is a"
                  + " FAULT.");

  private static final Setting<Integer> SUCCESSES =
      TABLE
          .value("rise", ValueTypes.integer(1, Integer.MAX_VALUE))
          .byDefault(1)
          .meaning("Consecutive successes after which a failed script counts as up.");

  private static final Setting<Integer> FAILURES =
      TABLE
          .value("fall", ValueTypes.integer(1, Integer.MAX_VALUE))
          .byDefault(1)
          .meaning("Consecutive failures after which the script counts as failed.");

  private static final Setting<ScriptUser> RUN_AS =
      TABLE
          .value("user", ValueTypes.user())
          .defaultText("script_user")
          .invalidConsequence("the vrrp_script is left out, and nothing tracks it")
          .meaning("The user that the command runs as.");

  private static final Setting<Boolean> INIT_FAIL =
      TABLE.flag("init_fail").meaning("The script counts as failed until its first success.");

  VrrpScriptBuilder(String name, TextSpan at) {
    super(null, name, at);
  }

  @Override
  ValueTypes.Weight weight() {
    return get(WEIGHT);
  }

  /** Returns the command. There always is one, because a block without a command is dropped. */
  public ScriptCommand command() {
    return get(SCRIPT);
  }

  /** Returns the user to run the script as, or null if {@code script_user} applies. */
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
