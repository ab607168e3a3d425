package dev.sluice.config.model.forwarding;

/** {@code lvs_plane}: what is to forward the packets of virtual servers. */
public enum PlaneWish {
  /** sluice's own programs, and the kernel's IPVS where BPF is missing, too old or forbidden. */
  AUTO,
  XDP,
  IPVS
}
