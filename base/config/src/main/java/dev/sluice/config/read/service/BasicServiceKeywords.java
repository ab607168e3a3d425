package dev.sluice.config.read.service;

import static dev.sluice.config.read.global.MailKeywords.SMTP_ALERT_CHECKER;

import dev.sluice.config.model.forwarding.ConnectionLimits;
import dev.sluice.config.model.forwarding.Forwarding;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.MarkMatch;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.ServerNotification;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueTypes;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;

/**
 * Declares the basic keywords of {@code virtual_server}, such as its scheduler, forwarding method,
 * protocol and name. It also assembles the {@link VirtualServer} record from the parts that the
 * other keyword classes build.
 */
final class BasicServiceKeywords {
  /**
   * The first of four keyword groups. They are separate so that {@link VirtualServerKeywordTable}
   * can put other keywords between them, in the order of the manual.
   */
  static final KeywordTable<ParsedValues> METHOD_KEYWORDS = KeywordTable.part();

  static final KeywordTable<ParsedValues> TRANSPORT_KEYWORDS = KeywordTable.part();
  static final KeywordTable<ParsedValues> SELECTION_KEYWORDS = KeywordTable.part();
  static final KeywordTable<ParsedValues> KEYWORDS = KeywordTable.part();

  static final Setting<String> LB_ALGO =
      METHOD_KEYWORDS
          .value(
              "lb_algo",
              ValueTypes.oneOf(ValueTypes.identityMap(VirtualServer.Scheduling.SCHEDULERS)))
          .byDefault("wlc")
          .alias("lvs_sched")
          .allowUntrusted()
          .meaning("The scheduler, which chooses the server for each new connection.");

  static final Setting<ForwardingMethodType.Value> LB_KIND =
      METHOD_KEYWORDS
          .value("lb_kind", new ForwardingMethodType())
          .byDefault(ForwardingMethodType.Value.of(ForwardingMethod.NAT))
          .alias("lvs_method")
          .invalidConsequence("NAT is used")
          .allowUntrusted()
          .meaning("The forwarding method: how packets get from the director to the servers.");

  static final Setting<Protocol> PROTOCOL =
      TRANSPORT_KEYWORDS
          .value(
              "protocol",
              ValueTypes.oneOfAnyCase(
                  Map.of("TCP", Protocol.TCP, "UDP", Protocol.UDP, "SCTP", Protocol.SCTP)))
          .byDefault(Protocol.UDP)
          .allowUntrusted()
          .meaning("The transport protocol of the service.");

  static final Setting<Integer> IP_FAMILY =
      SELECTION_KEYWORDS
          .value("ip_family", ValueTypes.oneOf(Map.of("inet", 4, "inet6", 6)))
          .allowUntrusted()
          .meaning("Whether an fwmark service is IPv4 (inet) or IPv6 (inet6).");

  static final Setting<MarkMatch> MATCH =
      SELECTION_KEYWORDS
          .value("match", new MarkMatchParser.Syntax())
          .since("sluice")
          .meaning("Packets that are treated as having the service's firewall mark.");

  static final Setting<Boolean> HA_SUSPEND =
      SELECTION_KEYWORDS
          .flag("ha_suspend")
          .allowUntrusted()
          .meaning(
              "Pause checks while no interface except loopback has the address; servers keep"
                  + " their state.");

  static final Setting<Boolean> SERVICE_SMTP_ALERT =
      KEYWORDS
          .value("smtp_alert", ValueTypes.optionalBool())
          .inherits(SMTP_ALERT_CHECKER)
          .allowUntrusted()
          .meaning("Send mail when a real server changes state.");

  static final Setting<String> SERVICE_SNMP_NAME =
      KEYWORDS
          .value("snmp_name", ValueTypes.text("NAME"))
          .allowUntrusted()
          .meaning("Name for SNMP.");

  private static final Setting<String> SERVICE_NAME =
      KEYWORDS
          .value("name", new ServerNameType())
          .since("sluice")
          .allowUntrusted()
          .meaning(
              "A name that output shows beside the address, and that commands accept instead of the address. A name selects all services that have it.");

  static final Setting<Boolean> AUTO_CHECK =
      KEYWORDS
          .value("auto_check", ValueTypes.optionalBool())
          .defaultText("off")
          .since("sluice")
          .invalidConsequence("it is off, unless the file has a cluster block")
          .meaning(
              "Real servers that have no check get a TCP_CHECK with half_open, or in a UDP service a UDP_CHECK with advisory.");

  private BasicServiceKeywords() {}

  static VirtualServer build(
      ParsedValues b,
      InetAddress address,
      int port,
      long mark,
      VirtualServer.Scheduling scheduling,
      VirtualServer.Pool pool,
      ConnectionLimits limits,
      ServerNotification notification,
      List<RealServer> reals) {
    ForwardingMethodType.Value kind = b.get(LB_KIND);
    return new VirtualServer(
        address,
        port,
        b.get(PROTOCOL),
        mark,
        scheduling,
        Forwarding.by(kind.method(), kind.tunnel()),
        pool,
        limits,
        notification,
        reals,
        b.find(SERVICE_NAME));
  }
}
