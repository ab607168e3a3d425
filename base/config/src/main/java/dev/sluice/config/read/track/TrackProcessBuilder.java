package dev.sluice.config.read.track;

import dev.sluice.config.model.track.TrackProcess;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.TextSpan;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * Declares the keywords of a {@code vrrp_track_process} block, collects their values, and builds
 * the {@link TrackProcess} model. The block describes processes whose presence changes the priority
 * or the state of the instances that track them.
 */
public final class TrackProcessBuilder extends TrackerBuilder {
  static final KeywordTable<TrackProcessBuilder> TABLE = KeywordTable.named("vrrp_track_process");

  static final Setting<List<String>> PROCESS =
      TABLE
          .value("process", ValueTypes.process())
          .meaning("Name, or path, and the parameters that the process must have. Required.");

  private static final Setting<TrackProcess.Match> PARAM_MATCH =
      TABLE
          .value(
              "param_match",
              ValueTypes.optional(
                  ValueTypes.oneOf(
                      Map.of(
                          "initial",
                          TrackProcess.Match.INITIAL,
                          "partial",
                          TrackProcess.Match.PARTIAL)),
                  TrackProcess.Match.EXACT))
          .defaultText("exact, if process has parameters")
          .meaning(
              "partial: the process may have further parameters; initial: the last one may"
                  + " also be longer. Without a value: exactly these parameters, or none.");

  private static final Setting<Boolean> FULL_COMMAND =
      TABLE
          .flag("full_command")
          .meaning("Compare the whole command, not the process's short name.");

  private static final Setting<ValueTypes.Weight> WEIGHT =
      TABLE
          .value("weight", ValueTypes.weight(254))
          .byDefault(new ValueTypes.Weight(0, false))
          .meaning("Added to the priority; with 0, a failure puts the instance into FAULT.");

  private static final Setting<Integer> QUORUM_MIN =
      TABLE
          .value("quorum", ValueTypes.integer(1, 65535))
          .byDefault(1)
          .meaning("The minimum number of processes.");

  private static final Setting<Integer> QUORUM_MAX =
      TABLE
          .value("quorum_max", ValueTypes.integer(0, 65535))
          .byDefault(Integer.MAX_VALUE)
          .defaultText("unlimited")
          .meaning("The maximum number of processes.");

  static {
    TABLE
        .value(
            "delay",
            ValueTypes.seconds("0.000001", "3600"),
            (b, delay, _) -> b.setBothDelays(delay))
        .byDefault(Duration.ZERO)
        .meaning("Seconds before a change takes effect.");
  }

  private static final Setting<Duration> TERMINATE_DELAY =
      TABLE
          .value("terminate_delay", ValueTypes.seconds("0.000001", "3600"))
          .byDefault(Duration.ZERO)
          .meaning("Seconds before a process exit takes effect.");

  private static final Setting<Duration> FORK_DELAY =
      TABLE
          .value("fork_delay", ValueTypes.seconds("0.000001", "3600"))
          .byDefault(Duration.ZERO)
          .meaning("Seconds before a process start takes effect.");

  TrackProcessBuilder(String name, TextSpan at) {
    super(null, name, at);
  }

  @Override
  ValueTypes.Weight weight() {
    return get(WEIGHT);
  }

  public TrackProcess build() {
    List<String> command = get(PROCESS);
    TrackProcess.Match defaultMatch =
        command.size() > 1 ? TrackProcess.Match.EXACT : TrackProcess.Match.NONE;
    return new TrackProcess(
        name,
        command,
        get(PARAM_MATCH, defaultMatch),
        get(FULL_COMMAND),
        weight().value(),
        weight().reverse(),
        get(QUORUM_MIN),
        get(QUORUM_MAX),
        get(TERMINATE_DELAY),
        get(FORK_DELAY));
  }

  private Duration setBothDelays(Duration delay) {
    set(TERMINATE_DELAY, delay);
    set(FORK_DELAY, delay);
    return delay;
  }
}
