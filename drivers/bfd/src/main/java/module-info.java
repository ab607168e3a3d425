/**
 * Implements Bidirectional Forwarding Detection (RFC 5880, 5881, 5883). The module has a packet
 * codec, a state machine without I/O, and a driver that runs the sessions on UDP sockets.
 */
module dev.sluice.bfd {
  requires transitive dev.sluice.linux;
  requires static transitive org.jspecify;

  exports dev.sluice.bfd;
  exports dev.sluice.bfd.codec;
  exports dev.sluice.bfd.driver;
  exports dev.sluice.bfd.machine;
}
