package dev.sluice.config.read.check;

import static dev.sluice.config.read.check.CheckTimingKeywords.CONNECT_TIMEOUT;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.forwarding.FullNat.ClientAddress;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueTypes;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * Declares the keywords that set the destination and the source of a health check's connection,
 * such as {@code connect_ip} and {@code bindto}. All checks that send packets share them.
 */
public final class CheckConnectionKeywords {
  /** The keywords that a {@code virtual_server} sets for all of its checks. */
  public static final KeywordTable<ParsedValues> SERVICE_KEYWORDS = KeywordTable.part();

  /** The keywords of every check that sends packets. */
  static final KeywordTable<ParsedValues> KEYWORDS = KeywordTable.part();

  /** The additional keywords of checks that use TCP. */
  static final KeywordTable<ParsedValues> TCP_KEYWORDS = KeywordTable.part();

  static final Setting<InetAddress> CONNECT_IP =
      KEYWORDS
          .value("connect_ip", ValueTypes.address())
          .defaultText("the real server's")
          .allowUntrusted()
          .meaning("Address to connect to.");

  static final Setting<Integer> CONNECT_PORT =
      KEYWORDS
          .value("connect_port", ValueTypes.integer(1, 65535))
          .defaultText("the real server's")
          .allowUntrusted()
          .meaning("Port to connect to.");

  static final Setting<InetAddress> BINDTO =
      KEYWORDS
          .value("bindto", ValueTypes.address())
          .defaultText("the kernel's choice")
          .allowUntrusted()
          .meaning("Source address of the check.");

  private static final Setting<Integer> BIND_PORT =
      KEYWORDS
          .value("bind_port", ValueTypes.integer(1, 65535))
          .byDefault(0)
          .defaultText("the kernel's choice")
          .allowUntrusted()
          .meaning("Source port of the check.");

  private static final Setting<String> BIND_IF =
      KEYWORDS
          .value("bind_if", ValueTypes.text("INTERFACE"))
          .defaultText("the kernel's choice")
          .allowUntrusted()
          .meaning("Interface to send from.");

  static {
    KEYWORDS.addCopyOf(CONNECT_TIMEOUT).defaultText("the real server's");
  }

  private static final Setting<Long> FWMARK =
      KEYWORDS
          .value("fwmark", ValueTypes.longInteger(0, 0xffffffffL))
          .byDefault(0L)
          .allowUntrusted()
          .meaning("Firewall mark of the check's packets.");

  static final Setting<Boolean> THROUGH_VIP =
      SERVICE_KEYWORDS
          .value("through_vip", ValueTypes.optionalBool())
          .byDefault(false)
          .cascades()
          .since("sluice")
          .allowUntrusted()
          .meaning(
              "With lb_kind DR: TCP-based checks connect to the virtual address on each real"
                  + " server, as forwarded packets do, which proves that it has the address.");

  static {
    TCP_KEYWORDS
        .value("through_vip", ValueTypes.optionalBool())
        .defaultText("the virtual server's")
        .sameAs(THROUGH_VIP)
        .since("sluice")
        .allowUntrusted()
        .meaning(
            "With lb_kind DR: connect to the virtual address on this server, as forwarded packets do.");
  }

  private CheckConnectionKeywords() {}

  /**
   * Builds the connection settings. The caller passes the values that depend on the server or that
   * it has corrected.
   */
  static Checker.Connection build(
      ParsedValues c,
      InetAddress to,
      int port,
      @Nullable InetAddress source,
      @Nullable InetAddress through,
      ClientAddress clientAddressHeader) {
    return new Checker.Connection(
        to,
        port,
        source,
        c.get(BIND_PORT),
        c.find(BIND_IF),
        c.get(FWMARK).intValue(),
        c.get(CONNECT_TIMEOUT),
        through,
        clientAddressHeader);
  }
}
