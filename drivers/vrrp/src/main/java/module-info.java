/**
 * Implements VRRP (RFC 2338, 3768, 5798, 9568), which moves virtual addresses to another host when
 * their master fails. The module contains the packet codec, a state machine without I/O, and the
 * Linux driver that runs it.
 */
module dev.sluice.vrrp {
  requires transitive dev.sluice.config;
  requires transitive dev.sluice.linux;
  requires static transitive org.jspecify;

  exports dev.sluice.vrrp;
  exports dev.sluice.vrrp.codec;
  exports dev.sluice.vrrp.copy;
  exports dev.sluice.vrrp.driver;
  exports dev.sluice.vrrp.lifecycle;
  exports dev.sluice.vrrp.machine;
}
