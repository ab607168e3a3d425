/**
 * The daemon that {@code sluice run} starts. It connects the director, which makes all decisions,
 * to the data plane and to the protocol drivers, such as VRRP and the health checks. It also
 * handles the start, reloads and the stop, distributes events, and serves the requests of the
 * command line and the HTTP API.
 */
module dev.sluice.daemon {
  requires jdk.net; // The HTTP client of the plugin "floating" needs this module.
  requires transitive dev.sluice.announce;
  requires transitive dev.sluice.api;
  requires transitive dev.sluice.config;
  requires transitive dev.sluice.diagnose;
  requires transitive dev.sluice.director;
  requires transitive dev.sluice.lvs;
  requires transitive dev.sluice.vrrp;
  requires dev.sluice.bfd;
  requires dev.sluice.check;
  requires dev.sluice.discovery;
  requires transitive dev.sluice.hooks;
  requires dev.sluice.report;
  requires dev.sluice.http;
  requires dev.sluice.sync;
  requires dev.sluice.plane.ipvs;
  requires dev.sluice.plane.xdp;
  requires dev.sluice.linux;
  requires static transitive org.jspecify;

  provides System.LoggerFinder with
      dev.sluice.daemon.log.SluiceLoggerFinder;

  exports dev.sluice.daemon;
  exports dev.sluice.daemon.floating;
  exports dev.sluice.daemon.history;
  exports dev.sluice.daemon.ipvs.table;
  exports dev.sluice.daemon.plane;
  exports dev.sluice.daemon.process;
  exports dev.sluice.daemon.reload;
}
