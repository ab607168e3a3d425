/**
 * A deterministic simulator that runs real directors on a simulated clock and network, and injects
 * faults. It serves {@code sluice simulate} and the invariant tests.
 */
module dev.sluice.sim {
  requires transitive dev.sluice.announce;
  requires transitive dev.sluice.api;
  requires transitive dev.sluice.bfd;
  requires transitive dev.sluice.check;
  requires transitive dev.sluice.config;
  requires transitive dev.sluice.director;
  requires transitive dev.sluice.discovery;
  requires transitive dev.sluice.linux;
  requires transitive dev.sluice.lvs;
  requires transitive dev.sluice.sync;
  requires transitive dev.sluice.vrrp;
  requires static transitive org.jspecify;

  exports dev.sluice.sim.cluster;
  exports dev.sluice.sim.plane;
  exports dev.sluice.sim.preview;
  exports dev.sluice.sim.scenario;
  exports dev.sluice.sim.world;
}
