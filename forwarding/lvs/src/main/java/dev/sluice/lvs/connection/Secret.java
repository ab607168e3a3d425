package dev.sluice.lvs.connection;

/** A key of SipHash, as its two little-endian words. */
public record Secret(long first, long second) {
  @Override
  public String toString() {
    return "***";
  }
}
