/** The kernel's own IPVS as a forwarding plane, and a client of its netlink family. */
module dev.sluice.plane.ipvs {
  requires transitive dev.sluice.lvs;
  requires transitive dev.sluice.linux;
  requires static transitive org.jspecify;

  exports dev.sluice.plane.ipvs;
}
