package dev.sluice.api.status;

import dev.sluice.api.OpenEnum;

/**
 * The data plane that forwards packets on a director: sluice's eBPF programs, the kernel's IPVS, or
 * none.
 */
public enum PlaneType implements OpenEnum {
  /** The eBPF programs, whether they are attached at XDP or at tc. */
  XDP,
  IPVS,
  NONE,
  UNRECOGNIZED
}
