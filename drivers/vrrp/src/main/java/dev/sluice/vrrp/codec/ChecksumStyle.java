package dev.sluice.vrrp.codec;

/**
 * The variants of the VRRP checksum over IPv4. Implementations disagree on whether the checksum
 * covers a pseudo header besides the message, and on what that pseudo header contains.
 */
public enum ChecksumStyle {
  /**
   * No pseudo header. Version 2 always uses this style. RFC 9568, Cisco and Arista also use it for
   * version 3.
   */
  PLAIN("without pseudo header (RFC 9568, v3_checksum_as_v2)"),
  /**
   * A pseudo header with the real destination, as RFC 5798, keepalived and FRR use for version 3.
   */
  PSEUDO_HEADER("with pseudo header (RFC 5798)"),
  /**
   * A pseudo header with the multicast group in place of the destination, as keepalived up to 1.3.6
   * uses for version 3 unicast.
   */
  PSEUDO_HEADER_OF_GROUP("with the group in the pseudo header (old_unicast_checksum)");

  private final String description;

  ChecksumStyle(String description) {
    this.description = description;
  }

  /** Returns a description for log messages. */
  public String description() {
    return description;
  }
}
