package dev.sluice.config.read.global;

import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ValueType;
import dev.sluice.config.table.ValueTypes;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Parses the value of {@code garp_extra_if} and {@code vrrp_garp_extra_if}: an interval in seconds,
 * with the optional word {@code all} before or after it.
 *
 * @param minSeconds the smallest valid interval
 */
public record GarpExtraIntervalType(int minSeconds)
    implements ValueType<GarpExtraIntervalType.Value> {
  public record Value(boolean all, int seconds) {
    @Override
    public String toString() {
      return (all ? "all " : "") + seconds;
    }
  }

  @Override
  public String syntax() {
    return "[all] " + minSeconds + "..86400";
  }

  @Override
  public @Nullable Value read(LineArguments args) {
    boolean all = args.take("all");
    var word = args.require("seconds " + minSeconds + "..86400");
    Long seconds = word == null ? null : ValueTypes.integer(args, word, minSeconds, 86400);
    all |= args.take("all");
    return seconds == null ? null : new Value(all, seconds.intValue());
  }

  @Override
  public List<String> validExamples() {
    return List.of(Integer.toString(minSeconds), "86400", "all 60", "60 all");
  }

  @Override
  public List<String> invalidExamples() {
    return List.of(Integer.toString(minSeconds - 1), "86401", "all x");
  }
}
