package dev.sluice.config.read.global;

import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.model.global.GlobalDefs.Buffer;
import dev.sluice.config.table.Keyword.Support;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueTypes;
import org.jspecify.annotations.Nullable;

/**
 * Declares the keywords of {@code global_defs} for the receive buffers of VRRP and netlink sockets,
 * and builds their model. Several are accepted only for compatibility with keepalived, and have no
 * effect.
 */
public final class SocketBufferKeywords {
  static final KeywordTable<ParsedValues> KEYWORDS = KeywordTable.part();

  public static final Setting<String> VRRP_RX_BUFS_POLICY =
      KEYWORDS
          .value("vrrp_rx_bufs_policy", ValueTypes.text("MTU|ADVERT|BYTES"))
          .defaultText("1 MiB")
          .meaning(
              "Size of the VRRP receive buffers. MTU and ADVERT have no effect, because sluice's default is larger.");

  static {
    KEYWORDS
        .value("vrrp_rx_bufs_multiplier", ValueTypes.integer(1, Integer.MAX_VALUE))
        .byDefault(3)
        .noEffect()
        .meaning(
            "Number of adverts that the buffer holds; sluice uses 1 MiB, or vrrp_rx_bufs_policy's bytes.");
    BufferSettings.declare("vrrp_netlink_cmd", Support.NO_EFFECT);
  }

  private static final BufferSettings VRRP_MONITOR =
      BufferSettings.declare("vrrp_netlink_monitor", Support.YES);

  static {
    BufferSettings.declare("lvs_netlink_cmd", Support.NO_EFFECT);
    BufferSettings.declare("lvs_netlink_monitor", Support.NO_EFFECT);
  }

  private static final BufferSettings PROCESS_MONITOR =
      BufferSettings.declare("process_monitor", Support.YES);

  private SocketBufferKeywords() {}

  static GlobalDefs.Buffers build(ParsedValues global) {
    return new GlobalDefs.Buffers(
        global.find(VRRP_RX_BUFS_POLICY),
        VRRP_MONITOR.build(global),
        PROCESS_MONITOR.build(global));
  }

  /**
   * The two keywords of one receive buffer: its size, and whether the size may exceed the system's
   * limit.
   */
  private record BufferSettings(Setting<Integer> bytes, Setting<Boolean> forced) {
    static BufferSettings declare(String prefix, Support built) {
      String end = built == Support.YES ? "." : "; sluice sizes this buffer by itself.";
      return new BufferSettings(
          KEYWORDS
              .value(prefix + "_rcv_bufs", ValueTypes.integer(1, Integer.MAX_VALUE))
              .byDefault(0)
              .defaultText("chosen by sluice")
              .withSupport(built)
              .meaning("Receive buffer of this netlink socket, in bytes" + end),
          KEYWORDS
              .value(prefix + "_rcv_bufs_force", ValueTypes.optionalBool())
              .byDefault(false)
              .withSupport(built)
              .meaning("Set the buffer size even above the system's limit" + end));
    }

    @Nullable Buffer build(ParsedValues global) {
      return global.has(bytes) || global.get(forced)
          ? new Buffer(global.get(bytes), global.get(forced))
          : null;
    }
  }
}
