package dev.sluice.vrrp;

/**
 * How much a VRRP instance depends on the data plane, the kernel code that forwards the packets of
 * virtual servers. The dependency decides what happens to the instance when the data plane is
 * missing.
 *
 * <p>An instance whose addresses belong to no virtual server needs no data plane. There is no
 * constant for that case; callers use null, or leave the instance out of their map.
 */
public enum PlaneDependency {
  /**
   * Some of the instance's addresses belong to virtual servers. Without a data plane, the instance
   * has priority 1, so it still serves its other addresses if no other router can.
   */
  SOME_ADDRESSES,

  /**
   * All of the instance's addresses belong to virtual servers. Without a data plane, the instance
   * is in FAULT.
   */
  ALL_ADDRESSES
}
