package dev.sluice.plane.xdp.options;

/**
 * The values of the option {@code --xdp-mode}, which selects the kernel hook for the BPF programs:
 * XDP in the network driver ({@code NATIVE}), XDP in the kernel's stack ({@code GENERIC}), or tc.
 */
public enum XdpMode {
  /** Uses tc, except on interfaces for which native XDP is configured or already attached. */
  AUTO,
  NATIVE,
  GENERIC,
  TC
}
