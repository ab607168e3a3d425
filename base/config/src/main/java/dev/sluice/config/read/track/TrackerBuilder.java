package dev.sluice.config.read.track;

import dev.sluice.config.table.BlockValues;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.TextSpan;
import org.jspecify.annotations.Nullable;

/**
 * The base class of the builders for named tracker blocks: scripts, files, processes, programs and
 * BFD sessions. VRRP instances, sync groups and health checks refer to a tracker by its name.
 */
public abstract class TrackerBuilder extends BlockValues {
  /** Whether another block refers to this tracker. */
  public boolean used;

  TrackerBuilder(@Nullable ParsedValues outer, String name, TextSpan at) {
    super(outer, name, at);
  }

  /** Returns the default weight, for lines that refer to this tracker without a weight. */
  abstract ValueTypes.Weight weight();
}
