package dev.sluice.config.read.service;

import static dev.sluice.config.read.check.PaceKeywords.ALPHA;
import static dev.sluice.config.read.service.ServiceKeywords.LB_KIND;
import static dev.sluice.config.read.service.ServiceKeywords.SERVICE_SMTP_ALERT;

import dev.sluice.config.model.forwarding.Forwarding;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.read.check.CheckerCompletion;
import dev.sluice.config.read.check.CheckerTables;
import dev.sluice.config.read.check.PaceKeywords;
import dev.sluice.config.read.script.Scripts;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.ScriptCommand;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.Values;

/** {@code real_server}, and the keywords of {@code virtual_server} that it inherits. */
final class RealServerKeywords {
  static final Block<Values> OF_SERVICE = Block.part();
  static final Block<RealServerBuilder> TABLE = Block.named("real_server");

  private static final Setting<Integer> SERVICE_WEIGHT =
      OF_SERVICE
          .value("weight", Types.integer(1, Integer.MAX_VALUE))
          .byDefault(1)
          .fromOutside()
          .meaning("Weight of real servers that have none of their own.");

  private static final Setting<Boolean> SERVICE_INHIBIT =
      OF_SERVICE
          .value("inhibit_on_failure", Types.optionalBool())
          .byDefault(false)
          .fromOutside()
          .meaning(
              "A real server that is down stays with weight 0, and keeps established TCP"
                  + " connections.");

  private static final Setting<String> SERVER_NAME =
      TABLE
          .value("name", new NameType())
          .since("sluice")
          .fromOutside()
          .meaning(
              "A name that output shows beside the address, and that commands accept instead of the address. A name selects all servers that have it.");

  static final Setting<Integer> SERVER_WEIGHT =
      TABLE
          .value("weight", Types.integer(0, Integer.MAX_VALUE))
          .inherits(SERVICE_WEIGHT)
          .standard("1")
          .fromOutside()
          .meaning("The server's share of new connections; 0: none.");

  static final Setting<LbKind.Value> LVS_METHOD =
      TABLE
          .value("lvs_method", new LbKind())
          .inherits(LB_KIND)
          .faultMeans("the lb_kind of the virtual_server applies")
          .fromOutside()
          .meaning("The forwarding method for this server.");

  private static final Setting<Boolean> INHIBIT_ON_FAILURE =
      TABLE
          .value("inhibit_on_failure", Types.optionalBool())
          .inherits(SERVICE_INHIBIT)
          .standard("the virtual server's")
          .fromOutside()
          .meaning(
              "While the server is down, it stays in the service with weight 0, and keeps established TCP connections.");

  private static final Setting<Integer> UTHRESHOLD =
      TABLE
          .value("uthreshold", Types.integer(0, Integer.MAX_VALUE))
          .byDefault(0)
          .fromOutside()
          .meaning(
              "The server gets no new connections once it has this many. Closed connections count until they expire, by default for up to 120 s. 0: no limit.");

  private static final Setting<Integer> LTHRESHOLD =
      TABLE
          .value("lthreshold", Types.integer(0, Integer.MAX_VALUE))
          .byDefault(0)
          .fromOutside()
          .meaning(
              "The server gets new connections again when it has fewer than this many; 0: three quarters of uthreshold.");

  static final Setting<ScriptCommand> NOTIFY_UP =
      TABLE.value("notify_up", Types.command()).meaning("Script to run when the server comes up.");

  static final Setting<ScriptCommand> NOTIFY_DOWN =
      TABLE
          .value("notify_down", Types.command())
          .meaning("Script to run when the server goes down.");

  static {
    TABLE.add(PaceKeywords.OF_SERVER);
  }

  private static final Setting<Boolean> SERVER_SMTP_ALERT =
      TABLE
          .value("smtp_alert", Types.optionalBool())
          .inherits(SERVICE_SMTP_ALERT)
          .standard("")
          .fromOutside()
          .meaning("Send mail when the server changes state.");

  private static final Setting<String> SERVER_SNMP_NAME =
      TABLE.value("snmp_name", Types.text("NAME")).fromOutside().meaning("Name for SNMP.");

  static {
    CheckerTables.ofServer(TABLE, RealServerBuilder::add);
  }

  private RealServerKeywords() {}

  static RealServer build(
      RealServerBuilder r,
      int port,
      Forwarding forwarding,
      CheckerCompletion.Checkers checks,
      Scripts scripts) {
    int upper = r.get(UTHRESHOLD);
    int lower = r.get(LTHRESHOLD);
    return new RealServer(
        r.address,
        port,
        r.get(SERVER_WEIGHT),
        forwarding,
        upper == 0 && lower == 0
            ? RealServer.Thresholds.none()
            : new RealServer.Thresholds(upper, lower),
        r.get(INHIBIT_ON_FAILURE),
        r.get(ALPHA),
        checks.checkers(),
        checks.bfdChecks(),
        scripts.notification(
            r.find(NOTIFY_UP),
            r.find(NOTIFY_DOWN),
            r.get(SERVER_SMTP_ALERT),
            r.find(SERVER_SNMP_NAME)),
        null,
        r.find(SERVER_NAME),
        null);
  }
}
