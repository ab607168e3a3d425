package dev.sluice.vrrp;

/**
 * How much a VRRP instance depends on the data plane, the kernel code that forwards the packets of
 * virtual servers. An instance whose addresses belong to no virtual server has no such dependency.
 */
public enum PlaneDependency {
  /**
   * Some of the instance's addresses belong to virtual servers. Without a data plane, the instance
   * has priority 1.
   */
  SOME_ADDRESSES,

  /**
   * All of the instance's addresses belong to virtual servers. Without a data plane, the instance
   * is in FAULT.
   */
  ALL_ADDRESSES
}
