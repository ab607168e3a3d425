/** Virtual addresses as routes that BIRD or FRR export. It speaks no BGP itself. */
module dev.sluice.announce {
  requires transitive dev.sluice.config;
  requires transitive dev.sluice.linux;
  requires static transitive org.jspecify;

  exports dev.sluice.announce;
  exports dev.sluice.announce.provider;
  exports dev.sluice.announce.router;
}
