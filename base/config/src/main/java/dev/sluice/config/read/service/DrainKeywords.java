package dev.sluice.config.read.service;

import dev.sluice.config.table.Block;
import dev.sluice.config.table.Types;

/** The keywords of a {@code virtual_server} that say which connections a drain waits for. */
final class DrainKeywords {
  private DrainKeywords() {}

  static void rows(Block<VirtualServerBuilder> table) {
    table
        .row("drain_idle", Types.longInteger(1, 2_678_400), (b, v) -> b.drainIdle = v.intValue())
        .since("sluice")
        .standard("60")
        .fromOutside()
        .meaning(
            "Seconds without any packet after which a drained server counts as empty. Its remaining connections are idle, or have ended unseen; they are not reset.");
    table
        .row("drain_udp", Types.optionalBool(), (b, v) -> b.drainUdp = v)
        .since("sluice")
        .fromOutside()
        .meaning(
            "UDP flows stay with a drained server until they end, as QUIC needs. Without it, the XDP plane moves them to another server at once.");
  }
}
