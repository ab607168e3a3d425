package dev.sluice.config;

import java.util.Map;
import java.util.Optional;

/**
 * The positions of named blocks in the text. Kept apart from the model, so that moving a block in
 * the file is no change of the configuration.
 */
public final class BlockPositions {
  private final Map<String, SourcePosition> byKey;

  BlockPositions(Map<String, SourcePosition> byKey) {
    this.byKey = Map.copyOf(byKey);
  }

  /** Returns an instance without any positions. */
  public static BlockPositions none() {
    return new BlockPositions(Map.of());
  }

  /**
   * Returns the position of a block's name.
   *
   * @param block the keyword and the name as written, such as {@code vrrp_instance VI_1} or {@code
   *     virtual_server 10.0.0.1 80}
   */
  public Optional<SourcePosition> of(String block) {
    return Optional.ofNullable(byKey.get(block));
  }

  /** Every known block. */
  public Map<String, SourcePosition> all() {
    return byKey;
  }
}
