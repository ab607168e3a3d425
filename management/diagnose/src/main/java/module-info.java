/** Finds out why clients are not served: symptoms, firewall, split brain, other daemons. */
module dev.sluice.diagnose {
  requires transitive dev.sluice.api;
  requires transitive dev.sluice.config;
  requires transitive dev.sluice.director;
  requires transitive dev.sluice.linux;
  requires transitive dev.sluice.lvs;
  requires transitive dev.sluice.vrrp;
  requires static transitive org.jspecify;

  exports dev.sluice.diagnose.firewall;
  exports dev.sluice.diagnose.machine;
  exports dev.sluice.diagnose.otherdaemons;
  exports dev.sluice.diagnose.splitbrain;
  exports dev.sluice.diagnose.symptom;
  exports dev.sluice.diagnose.watch;
}
