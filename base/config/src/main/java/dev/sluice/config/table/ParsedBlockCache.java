package dev.sluice.config.table;

import dev.sluice.config.text.BlockSourceRange;
import dev.sluice.config.text.BlockSourceRange.Location;

/**
 * A cache of the blocks of one kind from an earlier parse, which speeds up reloads. If a block's
 * text is unchanged, the {@link ConfigParser} reuses the earlier result instead of tokenizing the
 * lines again.
 *
 * @param <B> the builder of such a block
 */
public interface ParsedBlockCache<B> {
  /**
   * Fills a builder from the cache and skips the block's lines up to the closing brace.
   *
   * @param builder the builder that was created from the block's header
   * @param begin the location after the opening brace
   * @return false if the block is not cached, in which case nothing has changed
   */
  boolean restore(B builder, Location begin);

  /** Caches a block that was parsed without any diagnostic. */
  void remember(B builder, BlockSourceRange lines);
}
