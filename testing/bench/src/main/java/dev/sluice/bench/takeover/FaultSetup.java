package dev.sluice.bench.takeover;

import java.time.Duration;

/** A network with its directors' configuration, into which {@link FaultsBench} injects faults. */
enum FaultSetup {
  DR("a pair with direct routing"),
  NAT("a pair with NAT"),
  DR_CABLE("a pair with direct routing, and a cable for sync and adverts"),
  NAT_CABLE("a pair with NAT, and a cable for sync and adverts"),
  SITES("two sites that announce the VIP"),
  DR_OLD("a pair with direct routing, whose backup runs the build of `--beside`"),
  SITES_OLD("two sites that announce the VIP; n2 runs the build of `--beside`");

  final String title;

  FaultSetup(String title) {
    this.title = title;
  }

  boolean isPair() {
    return this != SITES && this != SITES_OLD;
  }

  boolean isNat() {
    return this == NAT || this == NAT_CABLE;
  }

  boolean hasCable() {
    return this == DR_CABLE || this == NAT_CABLE;
  }

  boolean hasOldPeer() {
    return this == DR_OLD || this == SITES_OLD;
  }

  MatrixColumn column() {
    return isNat() ? MatrixColumn.NAT : MatrixColumn.DR;
  }

  /** The longest outage that meets the target. */
  Duration target() {
    return Duration.ofSeconds(isPair() ? 5 : 10);
  }
}
