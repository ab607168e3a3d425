/** The daemon: lifecycle, reconcile, journal, scripts, answers. It wires the protocols. */
module dev.sluice.core {
  requires transitive dev.sluice.announce;
  requires transitive dev.sluice.api;
  requires transitive dev.sluice.config;
  requires transitive dev.sluice.lvs;
  requires transitive dev.sluice.vrrp;
  requires dev.sluice.bfd;
  requires dev.sluice.check;
  requires dev.sluice.discovery;
  requires dev.sluice.http;
  requires dev.sluice.snmp;
  requires dev.sluice.dbus;
  requires dev.sluice.sync;
  requires dev.sluice.plane.ipvs;
  requires dev.sluice.plane.xdp;
  requires dev.sluice.linux;
  requires static transitive org.jspecify;
  requires static jakarta.mail; // the daemon adds it: a command starts without

  provides System.LoggerFinder with
      dev.sluice.core.log.SluiceLoggerFinder;

  exports dev.sluice.core;
  exports dev.sluice.core.otherdaemons;
  exports dev.sluice.core.firewall;
  exports dev.sluice.core.ipvs.table;
  exports dev.sluice.core.plane;
  exports dev.sluice.core.simulation;
  exports dev.sluice.core.symptom;
}
