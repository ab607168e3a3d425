package dev.sluice.config.read.track;

import dev.sluice.config.table.BlockValues;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.Values;
import dev.sluice.config.text.TextSpan;
import org.jspecify.annotations.Nullable;

/** A block that instances and checks follow by its name, while it is read. */
public abstract class TrackerBuilder extends BlockValues {
  /** Whether a line of another block names it. */
  public boolean used;

  TrackerBuilder(@Nullable Values outer, String name, TextSpan at) {
    super(outer, name, at);
  }

  /** For the lines that name it without a weight of their own. */
  abstract Types.Weight weight();
}
