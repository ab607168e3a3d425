package dev.sluice.config.read.global;

import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueTypes;

/**
 * Declares the keywords of {@code global_defs} that enable and configure SNMP and D-Bus, and builds
 * their model.
 */
final class SnmpAndDbusKeywords {
  static final KeywordTable<ParsedValues> KEYWORDS = KeywordTable.part();

  private static final Setting<Boolean> ENABLE_SNMP_VRRP =
      KEYWORDS
          .flag("enable_snmp_vrrp")
          .alias("enable_snmp_keepalived")
          .meaning("Serve the VRRP part of KEEPALIVED-MIB through AgentX.");

  private static final Setting<Boolean> ENABLE_SNMP_CHECKER =
      KEYWORDS.flag("enable_snmp_checker").meaning("Serve the checker part of KEEPALIVED-MIB.");

  private static final Setting<Boolean> ENABLE_SNMP_RFC =
      KEYWORDS
          .flag("enable_snmp_rfc")
          .meaning("Serve the VRRP MIBs of both RFC 2787 and RFC 6527.");

  private static final Setting<Boolean> ENABLE_SNMP_RFCV2 =
      KEYWORDS
          .flag("enable_snmp_rfcv2")
          .inherits(ENABLE_SNMP_RFC)
          .defaultText("")
          .meaning("Serve the VRRPv2 MIB of RFC 2787.");

  private static final Setting<Boolean> ENABLE_SNMP_RFCV3 =
      KEYWORDS
          .flag("enable_snmp_rfcv3")
          .inherits(ENABLE_SNMP_RFC)
          .defaultText("")
          .meaning("Serve the VRRPv3 MIB of RFC 6527.");

  private static final Setting<Boolean> ENABLE_TRAPS =
      KEYWORDS.flag("enable_traps").meaning("Send an SNMP trap for each state change.");

  private static final Setting<String> SNMP_SOCKET =
      KEYWORDS
          .value("snmp_socket", ValueTypes.optional(ValueTypes.text("ADDRESS"), ""))
          .defaultText("/var/agentx/master")
          .meaning("Where the SNMP master agent listens.");

  private static final Setting<Boolean> ENABLE_DBUS =
      KEYWORDS.flag("enable_dbus").meaning("Publish the VRRP instances on the D-Bus system bus.");

  private static final Setting<String> DBUS_SERVICE_NAME =
      KEYWORDS
          .value("dbus_service_name", ValueTypes.text("NAME"))
          .byDefault("org.keepalived.Vrrp1")
          .meaning("The name that the daemon registers on D-Bus.");

  private static final Setting<String> DBUS_NO_INTERFACE_NAME =
      KEYWORDS
          .value("dbus_no_interface_name", ValueTypes.text("NAME"))
          .byDefault("none")
          .since("2.3")
          .meaning("D-Bus name of an instance without interface.");

  private SnmpAndDbusKeywords() {}

  static GlobalDefs.Monitoring build(ParsedValues global) {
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
