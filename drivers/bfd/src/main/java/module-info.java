/** BFD (RFC 5880, 5881, 5883): codec, pure state machine, driver. */
module dev.sluice.bfd {
  requires transitive dev.sluice.linux;
  requires static transitive org.jspecify;

  exports dev.sluice.bfd;
  exports dev.sluice.bfd.codec;
  exports dev.sluice.bfd.driver;
  exports dev.sluice.bfd.machine;
}
