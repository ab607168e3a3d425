package dev.sluice.config.read.check;

import static dev.sluice.config.read.check.PaceKeywords.CONNECT_TIMEOUT;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.forwarding.FullNat.ClientAddress;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.Values;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/** Where a check connects to, and from where. */
public final class ConnectionKeywords {
  public static final Block<Values> OF_SERVICE = Block.part();
  static final Block<Values> ROWS = Block.part();
  static final Block<Values> OVER_TCP = Block.part();

  static final Setting<InetAddress> CONNECT_IP =
      ROWS.value("connect_ip", Types.address())
          .standard("the real server's")
          .fromOutside()
          .meaning("Address to connect to.");

  static final Setting<Integer> CONNECT_PORT =
      ROWS.value("connect_port", Types.integer(1, 65535))
          .standard("the real server's")
          .fromOutside()
          .meaning("Port to connect to.");

  static final Setting<InetAddress> BINDTO =
      ROWS.value("bindto", Types.address())
          .standard("the kernel's choice")
          .fromOutside()
          .meaning("Source address.");

  private static final Setting<Integer> BIND_PORT =
      ROWS.value("bind_port", Types.integer(1, 65535))
          .byDefault(0)
          .standard("the kernel's choice")
          .fromOutside()
          .meaning("Source port.");

  private static final Setting<String> BIND_IF =
      ROWS.value("bind_if", Types.text("INTERFACE"))
          .standard("the kernel's choice")
          .fromOutside()
          .meaning("Interface to send from.");

  static {
    ROWS.again(CONNECT_TIMEOUT);
  }

  private static final Setting<Long> FWMARK =
      ROWS.value("fwmark", Types.longInteger(0, 0xffffffffL))
          .byDefault(0L)
          .fromOutside()
          .meaning("Firewall mark of the check's packets.");

  static final Setting<Boolean> THROUGH_VIP =
      OF_SERVICE
          .value("through_vip", Types.optionalBool())
          .byDefault(false)
          .cascades()
          .since("sluice")
          .fromOutside()
          .meaning(
              "With lb_kind DR: TCP-based checks connect to the virtual address on each real"
                  + " server, as forwarded packets do, which proves that it has the address.");

  static {
    OVER_TCP
        .value("through_vip", Types.optionalBool())
        .standard("the virtual server's")
        .sameAs(THROUGH_VIP)
        .since("sluice")
        .fromOutside()
        .meaning(
            "With lb_kind DR: connect to the virtual address on this server, as forwarded packets do.");
  }

  private ConnectionKeywords() {}

  /** With the values that depend on the server, or were corrected. */
  static Checker.Connection build(
      Values c,
      InetAddress to,
      int port,
      @Nullable InetAddress source,
      @Nullable InetAddress through,
      ClientAddress tells) {
    return new Checker.Connection(
        to,
        port,
        source,
        c.get(BIND_PORT),
        c.find(BIND_IF),
        c.get(FWMARK).intValue(),
        c.get(CONNECT_TIMEOUT),
        through,
        tells);
  }
}
