package dev.sluice.config.read.global;

import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.model.global.GlobalDefs.Buffer;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Keyword.Built;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.Values;
import org.jspecify.annotations.Nullable;

/** {@code global_defs}: receive buffers. */
public final class BufferKeywords {
  static final Block<Values> ROWS = Block.part();

  public static final Setting<String> VRRP_RX_BUFS_POLICY =
      ROWS.value("vrrp_rx_bufs_policy", Types.text("MTU|ADVERT|BYTES"))
          .standard("1 MiB")
          .meaning(
              "Size of the VRRP receive buffers. MTU and ADVERT have no effect, because sluice's default is larger.");

  static {
    ROWS.value("vrrp_rx_bufs_multiplier", Types.integer(1, Integer.MAX_VALUE))
        .byDefault(3)
        .noEffect()
        .meaning(
            "Number of adverts that the buffer holds; sluice uses 1 MiB, or vrrp_rx_bufs_policy's bytes.");
    Size.declare("vrrp_netlink_cmd", Built.NO_EFFECT);
  }

  private static final Size VRRP_MONITOR = Size.declare("vrrp_netlink_monitor", Built.YES);

  static {
    Size.declare("lvs_netlink_cmd", Built.NO_EFFECT);
    Size.declare("lvs_netlink_monitor", Built.NO_EFFECT);
  }

  private static final Size PROCESS_MONITOR = Size.declare("process_monitor", Built.YES);

  private BufferKeywords() {}

  static GlobalDefs.Buffers build(Values global) {
    return new GlobalDefs.Buffers(
        global.find(VRRP_RX_BUFS_POLICY),
        VRRP_MONITOR.build(global),
        PROCESS_MONITOR.build(global));
  }

  /** The rows of one buffer. */
  private record Size(Setting<Integer> bytes, Setting<Boolean> forced) {
    static Size declare(String prefix, Built built) {
      String end = built == Built.YES ? "." : "; sluice sizes this buffer by itself.";
      return new Size(
          ROWS.value(prefix + "_rcv_bufs", Types.integer(1, Integer.MAX_VALUE))
              .byDefault(0)
              .standard("some MiB")
              .as(built)
              .meaning("Receive buffer in bytes" + end),
          ROWS.value(prefix + "_rcv_bufs_force", Types.optionalBool())
              .byDefault(false)
              .as(built)
              .meaning("Set the buffer size even above the system's limit" + end));
    }

    @Nullable Buffer build(Values global) {
      return global.has(bytes) || global.get(forced)
          ? new Buffer(global.get(bytes), global.get(forced))
          : null;
    }
  }
}
