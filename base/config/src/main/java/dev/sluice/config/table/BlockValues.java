package dev.sluice.config.table;

import dev.sluice.config.text.TextSpan;
import org.jspecify.annotations.Nullable;

/** The values of a block that has a header in the file. */
public class BlockValues extends Values {
  /** Empty: it has none. */
  public final String name;

  /** Where messages about the whole block point. */
  public final TextSpan at;

  public BlockValues(@Nullable Values outer, TextSpan at) {
    this(outer, "", at);
  }

  public BlockValues(@Nullable Values outer, String name, TextSpan at) {
    super(outer);
    this.name = name;
    this.at = at;
  }
}
