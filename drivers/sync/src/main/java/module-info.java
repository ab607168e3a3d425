/** Connections on their way between directors: protocols, peers, keys. */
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
