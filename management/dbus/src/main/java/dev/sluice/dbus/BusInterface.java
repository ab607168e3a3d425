package dev.sluice.dbus;

import java.util.Map;

/**
 * The D-Bus interfaces that sluice's objects implement: three standard ones from the D-Bus
 * specification, and keepalived's two. Each constant has the interface's name, the signatures of
 * its methods for validating calls, and its introspection XML.
 */
@SuppressWarnings("ImmutableEnumChecker") // the maps are immutable
enum BusInterface {
  PROPERTIES(
      "org.freedesktop.DBus.Properties",
      Map.of("Get", "ss", "GetAll", "s", "Set", "ssv"),
      """
      <method name="Get">
        <arg type="s" name="interface_name" direction="in"/>
        <arg type="s" name="property_name" direction="in"/>
        <arg type="v" name="value" direction="out"/>
      </method>
      <method name="GetAll">
        <arg type="s" name="interface_name" direction="in"/>
        <arg type="a{sv}" name="properties" direction="out"/>
      </method>
      <method name="Set">
        <arg type="s" name="interface_name" direction="in"/>
        <arg type="s" name="property_name" direction="in"/>
        <arg type="v" name="value" direction="in"/>
      </method>
      <signal name="PropertiesChanged">
        <arg type="s" name="interface_name"/>
        <arg type="a{sv}" name="changed_properties"/>
        <arg type="as" name="invalidated_properties"/>
      </signal>
      """),
  INTROSPECTABLE(
      "org.freedesktop.DBus.Introspectable",
      Map.of("Introspect", ""),
      """
      <method name="Introspect"><arg type="s" name="xml_data" direction="out"/></method>
      """),
  PEER(
      "org.freedesktop.DBus.Peer",
      Map.of("Ping", "", "GetMachineId", ""),
      """
      <method name="Ping"/>
      <method name="GetMachineId"><arg type="s" name="machine_uuid" direction="out"/></method>
      """),
  VRRP(
      "org.keepalived.Vrrp1.Vrrp",
      Map.of("PrintData", "", "PrintStats", "", "PrintStatsClear", "", "ReloadConfig", ""),
      """
      <method name="PrintData"/>
      <method name="PrintStats"/>
      <method name="PrintStatsClear"/>
      <method name="ReloadConfig"/>
      <signal name="VrrpStarted"/>
      <signal name="VrrpReloaded"/>
      <signal name="VrrpStopped"/>
      """),
  INSTANCE(
      "org.keepalived.Vrrp1.Instance",
      Map.of("SendGarp", ""),
      """
      <method name="SendGarp"/>
      <signal name="VrrpStatusChange"><arg type="u" name="status"/></signal>
      <property type="(s)" name="Name" access="read"/>
      <property type="(us)" name="State" access="read"/>
      """);

  final String busName;

  /** The signature of each method's arguments. */
  final Map<String, String> methods;

  private final String members;

  BusInterface(String busName, Map<String, String> methods, String members) {
    this.busName = busName;
    this.methods = methods;
    this.members = members;
  }

  /** Returns this interface's part of the introspection XML. */
  String xml() {
    return "<interface name=\"" + busName + "\">\n" + members.indent(2) + "</interface>\n";
  }
}
