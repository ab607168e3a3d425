package dev.sluice.plane.xdp.attach;

/** A program's place on a device, as {@code status} names it. */
enum Hook {
  XDP_NATIVE("xdp-native"),
  XDP_GENERIC("xdp-generic"),
  TCX("tcx"),
  CLSACT("clsact"),
  /** At a device's egress. */
  TCX_OUT("tcx-out"),
  CLSACT_OUT("clsact-out");

  private final String label;

  Hook(String label) {
    this.label = label;
  }

  String label() {
    return label;
  }

  boolean isXdp() {
    return this == XDP_NATIVE || this == XDP_GENERIC;
  }
}
