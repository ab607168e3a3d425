/** Changes the configuration of all directors of a cluster, through an agent on each of them. */
module dev.sluice.rollout {
  requires transitive dev.sluice.api;
  requires transitive dev.sluice.daemon;
  requires dev.sluice.config;
  requires dev.sluice.diagnose;
  requires dev.sluice.linux;
  requires dev.sluice.sync;
  requires static transitive org.jspecify;

  exports dev.sluice.rollout;
}
