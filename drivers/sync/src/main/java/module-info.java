/**
 * Connection sync between directors: sluice's own protocol over TLS, the sync protocol of IPVS, and
 * the cluster's key.
 */
module dev.sluice.sync {
  requires transitive dev.sluice.config;
  requires transitive dev.sluice.lvs;
  requires transitive dev.sluice.linux;
  requires static transitive org.jspecify;

  exports dev.sluice.sync;
  exports dev.sluice.sync.codec;
  exports dev.sluice.sync.driver;
  exports dev.sluice.sync.ipvs;
  exports dev.sluice.sync.key;
  exports dev.sluice.sync.machine;
}
