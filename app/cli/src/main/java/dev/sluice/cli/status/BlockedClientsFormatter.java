package dev.sluice.cli.status;

import dev.sluice.api.override.BlockList;
import dev.sluice.api.override.ClientBlock;
import dev.sluice.cli.text.TextTable;
import java.util.Objects;

/**
 * Formats the client networks that an operator has blocked with {@code sluice block}. {@code sluice
 * status} shows only their number, and {@code sluice get blocks} lists them.
 */
final class BlockedClientsFormatter {
  private BlockedClientsFormatter() {}

  /**
   * Returns the status line with the number of blocks, or an empty string if there are none. The
   * full list could be too long for the status.
   */
  static String count(int blocks) {
    return blocks == 0
        ? ""
        : "  %d block%s of clients; see 'sluice get blocks'\n"
            .formatted(blocks, blocks == 1 ? "" : "s");
  }

  /** Returns one line per block. */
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
