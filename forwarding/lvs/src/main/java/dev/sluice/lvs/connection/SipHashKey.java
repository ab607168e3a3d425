package dev.sluice.lvs.connection;

/**
 * A 128-bit SipHash key, as two little-endian 64-bit words. Such keys sign the UDP datagrams with
 * which a director reports new connections to its peers (sync records), and the SYN cookies that
 * directors share. {@link #toString} hides the value, so that it cannot leak into a log.
 */
public record SipHashKey(long first, long second) {
  @Override
  public String toString() {
    return "***";
  }
}
