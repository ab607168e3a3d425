package dev.sluice.api.override;

import io.avaje.jsonb.Json;
import java.util.List;

/**
 * The client networks that are blocked on this director.
 *
 * @param blocks the blocks in the order of their creation
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record BlockList(List<ClientBlock> blocks) {
  public BlockList {
    blocks = List.copyOf(blocks);
  }
}
