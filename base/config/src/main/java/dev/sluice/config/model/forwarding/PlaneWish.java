package dev.sluice.config.model.forwarding;

/**
 * The data plane that {@code lvs_plane} requests: sluice's eBPF programs ({@code XDP}), the
 * kernel's IPVS, or an automatic choice.
 */
public enum PlaneWish {
  /** sluice's own programs, and the kernel's IPVS where BPF is missing, too old or forbidden. */
  AUTO,
  XDP,
  IPVS
}
