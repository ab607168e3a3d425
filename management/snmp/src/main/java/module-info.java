/**
 * Serves the daemon's state over SNMP, as an AgentX subagent (RFC 2741) that implements
 * keepalived's MIB and the VRRP MIBs.
 */
module dev.sluice.snmp {
  requires transitive dev.sluice.api;
  requires transitive dev.sluice.bfd;
  requires transitive dev.sluice.config;
  requires transitive dev.sluice.linux;
  requires transitive dev.sluice.lvs;
  requires transitive dev.sluice.vrrp;
  requires static transitive org.jspecify;

  exports dev.sluice.snmp;
  exports dev.sluice.snmp.subject;
}
