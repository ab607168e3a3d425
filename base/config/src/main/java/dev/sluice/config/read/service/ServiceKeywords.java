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
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.Values;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;

/** {@code virtual_server}: what selects it, how it forwards, and its names. */
final class ServiceKeywords {
  static final Block<Values> METHODS = Block.part();
  static final Block<Values> TRANSPORT = Block.part();
  static final Block<Values> SELECTION = Block.part();
  static final Block<Values> ROWS = Block.part();

  static final Setting<String> LB_ALGO =
      METHODS
          .value("lb_algo", Types.oneOf(Types.themselves(VirtualServer.Scheduling.SCHEDULERS)))
          .byDefault("wlc")
          .alias("lvs_sched")
          .fromOutside()
          .meaning("The scheduler.");

  static final Setting<LbKind.Value> LB_KIND =
      METHODS
          .value("lb_kind", new LbKind())
          .byDefault(LbKind.Value.of(ForwardingMethod.NAT))
          .alias("lvs_method")
          .faultMeans("NAT is used")
          .fromOutside()
          .meaning("The forwarding method.");

  static final Setting<Protocol> PROTOCOL =
      TRANSPORT
          .value(
              "protocol",
              Types.oneOfAnyCase(
                  Map.of("TCP", Protocol.TCP, "UDP", Protocol.UDP, "SCTP", Protocol.SCTP)))
          .byDefault(Protocol.UDP)
          .fromOutside()
          .meaning(
              "The transport protocol. With a cluster block, the default is TCP, unless the service"
                  + " has ops or persistence_engine.");

  static final Setting<Integer> IP_FAMILY =
      SELECTION
          .value("ip_family", Types.oneOf(Map.of("inet", 4, "inet6", 6)))
          .fromOutside()
          .meaning("The family of an fwmark service.");

  static final Setting<MarkMatch> MATCH =
      SELECTION
          .value("match", new MatchLine.Syntax())
          .since("sluice")
          .meaning("Packets that are treated as having the service's firewall mark.");

  static final Setting<Boolean> HA_SUSPEND =
      SELECTION
          .flag("ha_suspend")
          .fromOutside()
          .meaning(
              "Pause checks while no interface except loopback has the address; servers keep"
                  + " their state.");

  static final Setting<Boolean> SERVICE_SMTP_ALERT =
      ROWS.value("smtp_alert", Types.optionalBool())
          .inherits(SMTP_ALERT_CHECKER)
          .standard("")
          .fromOutside()
          .meaning("Send mail when a real server changes state.");

  static final Setting<String> SERVICE_SNMP_NAME =
      ROWS.value("snmp_name", Types.text("NAME")).fromOutside().meaning("Name for SNMP.");

  private static final Setting<String> SERVICE_NAME =
      ROWS.value("name", new NameType())
          .since("sluice")
          .fromOutside()
          .meaning(
              "A name that output shows beside the address, and that commands accept instead of the address. A name selects all services that have it.");

  static final Setting<Boolean> AUTO_CHECK =
      ROWS.value("auto_check", Types.optionalBool())
          .standard("on in a cluster")
          .since("sluice")
          .faultMeans("it is off, unless the file has a cluster block")
          .meaning(
              "Real servers that have no check get a TCP_CHECK with half_open, or in a UDP service a UDP_CHECK with advisory.");

  private ServiceKeywords() {}

  static VirtualServer build(
      Values b,
      InetAddress address,
      int port,
      long mark,
      VirtualServer.Scheduling scheduling,
      VirtualServer.Pool pool,
      ConnectionLimits limits,
      ServerNotification notification,
      List<RealServer> reals) {
    LbKind.Value kind = b.get(LB_KIND);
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
