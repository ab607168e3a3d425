package dev.sluice.config.read.global;

import dev.sluice.config.table.Args;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.ValueType;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** {@code [all] SECONDS}, in either order: {@code garp_extra_if}. */
public record AllAndSeconds(int least) implements ValueType<AllAndSeconds.Value> {
  public record Value(boolean all, int seconds) {
    @Override
    public String toString() {
      return (all ? "all " : "") + seconds;
    }
  }

  @Override
  public String syntax() {
    return "[all] " + least + "..86400";
  }

  @Override
  public @Nullable Value read(Args args) {
    boolean all = args.take("all");
    var word = args.require("seconds " + least + "..86400");
    Long seconds = word == null ? null : Types.integer(args, word, least, 86400);
    all |= args.take("all");
    return seconds == null ? null : new Value(all, seconds.intValue());
  }

  @Override
  public List<String> accepted() {
    return List.of(Integer.toString(least), "86400", "all 60", "60 all");
  }

  @Override
  public List<String> refused() {
    return List.of(Integer.toString(least - 1), "86401", "all x");
  }
}
