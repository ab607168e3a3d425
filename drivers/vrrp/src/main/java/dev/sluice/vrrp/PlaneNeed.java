package dev.sluice.vrrp;

/** How much an instance depends on the forwarding plane; most instances do not at all. */
public enum PlaneNeed {
  /** Some of its addresses belong to virtual servers: without a plane it has priority 1. */
  SOME_ADDRESSES,

  /** All its addresses do: without a plane it is in FAULT. */
  ALL_ADDRESSES
}
