package dev.sluice.config.table;

import dev.sluice.config.text.BlockLines;
import dev.sluice.config.text.BlockLines.Place;

/**
 * Blocks of one kind from an earlier reading. Where equal lines stand again, they are only
 * compared, not cut into words.
 *
 * @param <B> what such a block builds
 */
public interface UnchangedBlocks<B> {
  /**
   * Completes a block whose lines are known and passes over them, up to the closing brace.
   *
   * @param builder made from the block's header
   * @param begin behind its opening brace
   * @return false: nothing was done
   */
  boolean repeat(B builder, Place begin);

  /** A block was read, and there was nothing to remark. */
  void remember(B builder, BlockLines lines);
}
