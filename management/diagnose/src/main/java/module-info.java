/**
 * Finds out why clients are not served, and suggests a fix. It watches the data plane's counters,
 * probes links and servers, inspects the host's settings and firewall, and detects a split brain
 * and conflicting daemons. The daemon and {@code sluice doctor} use it.
 */
module dev.sluice.diagnose {
  requires transitive dev.sluice.api;
  requires transitive dev.sluice.config;
  requires transitive dev.sluice.director;
  requires transitive dev.sluice.linux;
  requires transitive dev.sluice.lvs;
  requires transitive dev.sluice.vrrp;
  requires static transitive org.jspecify;

  exports dev.sluice.diagnose.firewall;
  exports dev.sluice.diagnose.host;
  exports dev.sluice.diagnose.otherdaemons;
  exports dev.sluice.diagnose.splitbrain;
  exports dev.sluice.diagnose.symptom;
  exports dev.sluice.diagnose.watch;
}
