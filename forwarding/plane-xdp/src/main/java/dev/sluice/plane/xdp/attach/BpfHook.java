package dev.sluice.plane.xdp.attach;

/**
 * A kernel hook at which a BPF program is attached to a network device. The label appears in {@code
 * sluice status} and in the file names of pinned links.
 *
 * <p>Native XDP runs in the driver, and generic XDP in the network stack. tcx and clsact are the
 * newer and the older way to attach a program at tc. All hooks are at the ingress, except those
 * that end in {@code _OUT}.
 */
enum BpfHook {
  XDP_NATIVE("xdp-native"),
  XDP_GENERIC("xdp-generic"),
  TCX("tcx"),
  CLSACT("clsact"),
  /** The tcx hook at a device's egress. */
  TCX_OUT("tcx-out"),
  CLSACT_OUT("clsact-out");

  private final String label;

  BpfHook(String label) {
    this.label = label;
  }

  String label() {
    return label;
  }

  boolean isXdp() {
    return this == XDP_NATIVE || this == XDP_GENERIC;
  }
}
