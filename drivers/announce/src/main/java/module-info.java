/**
 * Announces VIPs as routes that BIRD or FRR exports, and defines the interface to providers of
 * floating IPs. The module does not speak BGP or OSPF itself.
 */
module dev.sluice.announce {
  requires transitive dev.sluice.config;
  requires transitive dev.sluice.linux;
  requires static transitive org.jspecify;

  exports dev.sluice.announce;
  exports dev.sluice.announce.provider;
  exports dev.sluice.announce.router;
}
