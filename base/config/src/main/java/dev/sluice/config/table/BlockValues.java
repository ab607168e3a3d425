package dev.sluice.config.table;

import dev.sluice.config.text.TextSpan;
import org.jspecify.annotations.Nullable;

/**
 * The parsed {@link ParsedValues} of a block, together with the name and the location of the
 * block's header line.
 */
public class BlockValues extends ParsedValues {
  /** The block's name, or an empty string if it has none. */
  public final String name;

  /** The location at which diagnostics about the whole block point. */
  public final TextSpan at;

  public BlockValues(@Nullable ParsedValues outer, TextSpan at) {
    this(outer, "", at);
  }

  public BlockValues(@Nullable ParsedValues outer, String name, TextSpan at) {
    super(outer);
    this.name = name;
    this.at = at;
  }
}
