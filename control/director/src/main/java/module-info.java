/**
 * The director, which makes all decisions of one load balancer: which services run, which VIPs the
 * host serves, and when VIPs move to another host. It turns inputs into effects, and uses no clock,
 * threads or I/O, so the daemon and the simulator run the same code. Start with the class {@code
 * Director}.
 */
module dev.sluice.director {
  requires transitive dev.sluice.announce;
  requires transitive dev.sluice.api;
  requires transitive dev.sluice.bfd;
  requires transitive dev.sluice.check;
  requires transitive dev.sluice.config;
  requires transitive dev.sluice.discovery;
  requires transitive dev.sluice.linux;
  requires transitive dev.sluice.lvs;
  requires transitive dev.sluice.sync;
  requires transitive dev.sluice.vrrp;
  requires static transitive org.jspecify;

  exports dev.sluice.director;
  exports dev.sluice.director.address;
  exports dev.sluice.director.announce;
  exports dev.sluice.director.catalog;
  exports dev.sluice.director.cluster;
  exports dev.sluice.director.drain;
  exports dev.sluice.director.drift;
  exports dev.sluice.director.election;
  exports dev.sluice.director.event;
  exports dev.sluice.director.floating;
  exports dev.sluice.director.handover;
  exports dev.sluice.director.manual;
  exports dev.sluice.director.override;
  exports dev.sluice.director.peer;
  exports dev.sluice.director.plan;
  exports dev.sluice.director.plane;
  exports dev.sluice.director.port;
  exports dev.sluice.director.readiness;
  exports dev.sluice.director.site;
}
