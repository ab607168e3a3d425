package dev.sluice.api.override;

import io.avaje.jsonb.Json;
import java.util.List;

/**
 * The blocked networks of this director.
 *
 * @param blocks in the order in which they were first made
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record BlockList(List<ClientBlock> blocks) {
  public BlockList {
    blocks = List.copyOf(blocks);
  }
}
