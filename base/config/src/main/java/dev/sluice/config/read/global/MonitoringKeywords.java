package dev.sluice.config.read.global;

import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.Values;

/** {@code global_defs}: SNMP and D-Bus. */
final class MonitoringKeywords {
  static final Block<Values> ROWS = Block.part();

  private static final Setting<Boolean> ENABLE_SNMP_VRRP =
      ROWS.flag("enable_snmp_vrrp")
          .alias("enable_snmp_keepalived")
          .meaning("Serve the VRRP part of KEEPALIVED-MIB through AgentX.");

  private static final Setting<Boolean> ENABLE_SNMP_CHECKER =
      ROWS.flag("enable_snmp_checker").meaning("Serve the checker part of KEEPALIVED-MIB.");

  private static final Setting<Boolean> ENABLE_SNMP_RFC =
      ROWS.flag("enable_snmp_rfc").meaning("Serve the VRRP MIBs of both RFC 2787 and RFC 6527.");

  private static final Setting<Boolean> ENABLE_SNMP_RFCV2 =
      ROWS.flag("enable_snmp_rfcv2")
          .inherits(ENABLE_SNMP_RFC)
          .standard("")
          .meaning("Serve the VRRPv2 MIB of RFC 2787.");

  private static final Setting<Boolean> ENABLE_SNMP_RFCV3 =
      ROWS.flag("enable_snmp_rfcv3")
          .inherits(ENABLE_SNMP_RFC)
          .standard("")
          .meaning("Serve the VRRPv3 MIB of RFC 6527.");

  private static final Setting<Boolean> ENABLE_TRAPS =
      ROWS.flag("enable_traps").meaning("SNMP traps.");

  private static final Setting<String> SNMP_SOCKET =
      ROWS.value("snmp_socket", Types.optional(Types.text("ADDRESS"), ""))
          .standard("the agent's own")
          .meaning("Where the SNMP master agent listens.");

  private static final Setting<Boolean> ENABLE_DBUS =
      ROWS.flag("enable_dbus").meaning("Publish the VRRP instances on the D-Bus system bus.");

  private static final Setting<String> DBUS_SERVICE_NAME =
      ROWS.value("dbus_service_name", Types.text("NAME"))
          .byDefault("org.keepalived.Vrrp1")
          .meaning("Name on D-Bus.");

  private static final Setting<String> DBUS_NO_INTERFACE_NAME =
      ROWS.value("dbus_no_interface_name", Types.text("NAME"))
          .byDefault("none")
          .since("2.3")
          .meaning("D-Bus name of an instance without interface.");

  private MonitoringKeywords() {}

  static GlobalDefs.Monitoring build(Values global) {
    return new GlobalDefs.Monitoring(
        new GlobalDefs.Snmp(
            global.get(ENABLE_SNMP_VRRP),
            global.get(ENABLE_SNMP_CHECKER),
            global.get(ENABLE_SNMP_RFCV2),
            global.get(ENABLE_SNMP_RFCV3),
            global.get(ENABLE_TRAPS),
            global.find(SNMP_SOCKET)),
        new GlobalDefs.DBus(
            global.get(ENABLE_DBUS),
            global.get(DBUS_SERVICE_NAME),
            global.get(DBUS_NO_INTERFACE_NAME)));
  }
}
