/**
 * Produces everything that a daemon reports about itself: the status, explanations, Prometheus
 * metrics, log messages and keepalived's dump files. It also contains the adapters for SNMP and
 * D-Bus.
 */
module dev.sluice.report {
  requires transitive dev.sluice.announce;
  requires transitive dev.sluice.api;
  requires transitive dev.sluice.bfd;
  requires transitive dev.sluice.check;
  requires transitive dev.sluice.config;
  requires transitive dev.sluice.dbus;
  requires transitive dev.sluice.diagnose;
  requires transitive dev.sluice.director;
  requires transitive dev.sluice.discovery;
  requires transitive dev.sluice.hooks;
  requires transitive dev.sluice.linux;
  requires transitive dev.sluice.lvs;
  requires transitive dev.sluice.snmp;
  requires transitive dev.sluice.sync;
  requires transitive dev.sluice.vrrp;
  requires static transitive org.jspecify;

  exports dev.sluice.report.dbus;
  exports dev.sluice.report.dump;
  exports dev.sluice.report.history;
  exports dev.sluice.report.log;
  exports dev.sluice.report.metrics;
  exports dev.sluice.report.snmp;
  exports dev.sluice.report.source;
  exports dev.sluice.report.status;
}
