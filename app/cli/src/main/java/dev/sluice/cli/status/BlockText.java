package dev.sluice.cli.status;

import dev.sluice.api.override.BlockList;
import dev.sluice.api.override.ClientBlock;
import dev.sluice.cli.text.TextTable;
import java.util.Objects;

/** Blocked clients as text. */
final class BlockText {
  private BlockText() {}

  /** The line in the status, which would be too long with all of them; empty: there is none. */
  static String count(int blocks) {
    return blocks == 0
        ? ""
        : "  %d block%s of clients; see 'sluice get blocks'\n"
            .formatted(blocks, blocks == 1 ? "" : "s");
  }

  /** A line each. */
  static String of(BlockList list) {
    var table = new TextTable("  ");
    for (ClientBlock block : list.blocks()) {
      table.row(
          block.network(),
          Objects.requireNonNullElse(block.service(), "all services"),
          "until " + Objects.requireNonNullElse(block.until(), "unblocked"),
          "since " + block.since(),
          block.by());
    }
    return table.text();
  }
}
