/**
 * A data plane that forwards with the kernel's IPVS, and a generic netlink client that reads and
 * changes the IPVS table.
 */
module dev.sluice.plane.ipvs {
  requires transitive dev.sluice.lvs;
  requires transitive dev.sluice.linux;
  requires static transitive org.jspecify;

  exports dev.sluice.plane.ipvs;
}
