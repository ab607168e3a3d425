package dev.sluice.api.status;

import dev.sluice.api.OpenEnum;

/** What forwards the packets. */
public enum PlaneType implements OpenEnum {
  /** The eBPF programs, at whichever hook. */
  XDP,
  IPVS,
  NONE,
  UNRECOGNIZED
}
