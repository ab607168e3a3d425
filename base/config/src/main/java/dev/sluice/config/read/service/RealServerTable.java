package dev.sluice.config.read.service;

import dev.sluice.config.read.check.CheckSettings;
import dev.sluice.config.read.check.CheckerTables;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Types;

/** {@code real_server}. */
final class RealServerTable {
  static final Block<RealServerBuilder> TABLE = Block.named("real_server");

  private RealServerTable() {}

  static {
    TABLE
        .row("name", new NameType(), (b, v) -> b.details().name = v)
        .since("sluice")
        .fromOutside()
        .meaning(
            "Shown beside its address, and accepted in its place. A name selects all servers that have it.");
    TABLE
        .row("weight", Types.longInteger(0, Integer.MAX_VALUE), (b, v) -> b.weight = v.intValue())
        .standard("1")
        .fromOutside()
        .meaning("Its share of new connections; 0: none.");
    TABLE
        .rowAt(
            "lvs_method",
            new LbKind(),
            (b, v, a) -> {
              b.method = v.method();
              b.details().tunnel = v.tunnel();
            })
        .standard("lb_kind")
        .faultMeans("the lb_kind of the virtual_server applies")
        .fromOutside()
        .meaning("The forwarding method for this server.");
    TABLE
        .row("inhibit_on_failure", Types.optionalBool(), (b, v) -> b.inhibitOnFailure = v)
        .standard("the virtual server's")
        .fromOutside()
        .meaning("While it is down it stays with weight 0, and keeps established TCP connections.");
    TABLE
        .row(
            "uthreshold",
            Types.longInteger(0, Integer.MAX_VALUE),
            (b, v) -> b.details().upperThreshold = v)
        .standard("0")
        .fromOutside()
        .meaning(
            "It gets no new connections once it has this many. Closed ones count until they expire, by default for up to 120 s. 0: no limit.");
    TABLE
        .row(
            "lthreshold",
            Types.longInteger(0, Integer.MAX_VALUE),
            (b, v) -> b.details().lowerThreshold = v)
        .standard("0")
        .fromOutside()
        .meaning(
            "Connections below which it gets new ones again; 0: three quarters of uthreshold.");
    TABLE
        .row("notify_up", Types.command(), (b, v) -> b.details().notifyUp = v)
        .meaning("Run when it comes up.");
    TABLE
        .row("notify_down", Types.command(), (b, v) -> b.details().notifyDown = v)
        .meaning("Run when it goes down.");
    CheckSettings.ofRealServer(TABLE);
    TABLE
        .row("smtp_alert", Types.optionalBool(), (b, v) -> b.details().smtpAlert = v)
        .fromOutside()
        .meaning("Mail when it changes.");
    TABLE
        .row("snmp_name", Types.text("NAME"), (b, v) -> b.details().snmpName = v)
        .fromOutside()
        .meaning("Name for SNMP.");
    CheckerTables.rows(TABLE);
  }
}
