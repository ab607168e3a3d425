package dev.sluice.vrrp;

import org.jspecify.annotations.Nullable;

/**
 * The statistics counters of a VRRP instance. The counters for invalid packets also serve as the
 * reasons for which an advert is dropped.
 *
 * <p>Where keepalived has the same statistic, the constant carries keepalived's names for it: the
 * section and the label in the statistics text, and the field in the JSON dump.
 */
public enum VrrpCounter {
  ADVERT_RECEIVED("Advertisements", "Received", "advert_rcvd", "adverts that passed every check"),
  ADVERT_SENT("Advertisements", "Sent", "advert_sent", "adverts sent, one per peer in unicast"),
  BECAME_MASTER("", "Became master", "become_master", "times the instance became MASTER"),
  RELEASED_MASTER("", "Released master", "release_master", "times the instance left MASTER"),

  LENGTH("Packet Errors", "Length", "packet_len_err", "length does not fit the address count"),
  TTL("Packet Errors", "TTL", "ip_ttl_err", "TTL is not 255: the packet crossed a router"),
  INVALID_TYPE("Packet Errors", "Invalid Type", "invalid_type_rcvd", "type is not ADVERTISEMENT"),
  ADVERT_INTERVAL(
      "Packet Errors", "Advertisement Interval", "advert_interval_err", "another interval (v2)"),
  ADDRESS_LIST(
      "Packet Errors",
      "Address List",
      "addr_list_err",
      "another address list; accepted where it shares an address with ours"),

  AUTH_INVALID_TYPE(
      "Authentication Errors", "Invalid Type", "invalid_authtype", "unknown authentication type"),
  AUTH_TYPE_MISMATCH(
      "Authentication Errors", "Type Mismatch", "authtype_mismatch", "another authentication type"),
  AUTH_FAILURE("Authentication Errors", "Failure", "auth_failure", "password does not match"),

  HMAC_MISSING("HMAC missing", "no auth_hmac trailer although the mode requires one"),
  HMAC_MALFORMED("HMAC malformed", "auth_hmac trailer of an unknown scheme"),
  HMAC_UNKNOWN_KEY("HMAC unknown key", "auth_hmac key id that is not configured"),
  HMAC_BAD("HMAC bad", "auth_hmac signature does not verify"),
  HMAC_STALE("HMAC stale", "auth_hmac time stamp outside the window"),
  HMAC_REPLAY("HMAC replay", "auth_hmac number not greater than the last of its sender"),

  PRIORITY_ZERO_RECEIVED(
      "Priority Zero",
      "Received",
      "pri_zero_rcvd",
      "priority 0 adverts received from a master that resigns"),
  PRIORITY_ZERO_SENT(
      "Priority Zero", "Sent", "pri_zero_sent", "priority 0 adverts sent to resign as master"),

  VERSION("version", "another VRRP version"),
  CHECKSUM("checksum", "checksum is wrong with every known method"),
  CHECKSUM_STYLE(
      "checksum style", "checksum is only valid with a method that this instance does not use"),
  TRUNCATED("truncated", "shorter than an IPv4 header and eight bytes"),
  UNKNOWN_VRID("unknown VRID", "no instance of this virtual router id on the interface"),
  NOT_LISTENING("not listening", "arrived in INIT, FAULT or the start-up delay"),
  DESTINATION_KIND("destination", "multicast for a unicast instance, or the reverse"),
  UNICAST_SOURCE("unicast source", "sender is not a unicast_peer, or its TTL is out of range"),
  OWN_SOURCE("own source", "carries our own address: looped or forged"),
  OWNER_IGNORED("owner ignores", "we own the addresses (priority 255) and ignore all adverts"),
  NO_ADDRESS("no address", "version 3 advert without an address (RFC 9568 erratum 8299)"),
  ZERO_INTERVAL("zero interval", "version 3 advert with interval 0 (RFC 9568 erratum 8301)"),
  OTHER_GROUP(
      "other group",
      "none of its addresses is ours: another group that uses our virtual router id"),
  NOT_LINK_LOCAL(
      "not link-local", "first IPv6 address is not link-local (RFC 9568 erratum 8300); accepted"),
  PRIORITY_ZERO_IGNORED(
      "priority zero ignored", "priority 0 from a router that is not the master we follow"),
  CONFLICT_WON(
      "conflicts won", "times an advert arrived from another master that loses the election"),
  DUAL_MASTER_MILLIS(
      "dual master ms", "milliseconds in which another router was master at the same time"),
  OVERSLEPT(
      "overslept",
      "times this daemon stalled so long that it listened for another master before sending adverts"),
  ADVERTS_LOST(
      "adverts lost",
      "times we listened again before we took over, because our receive buffer had overflowed or"
          + " the key for copies of adverts was still being read"),
  COPY_USED("copies used", "adverts that arrived first or only as a copy on the sync port"),
  INTERVAL_LEARNED(
      "interval learned", "version 3 advert with another interval than ours; accepted"),
  SEND_FAILED("send failed", "adverts that the kernel refused to send"),
  ARP_SENT("gratuitous ARP", "gratuitous ARP packets sent"),
  NA_SENT("neighbour advertisement", "unsolicited neighbour advertisements sent"),
  RESTORED(
      "restored", "addresses, routes and rules that another program removed and sluice restored");

  private final @Nullable String section;
  private final String label;
  private final @Nullable String jsonField;
  private final String description;

  VrrpCounter(String label, String description) {
    this.section = null;
    this.label = label;
    this.jsonField = null;
    this.description = description;
  }

  VrrpCounter(String section, String label, String jsonField, String description) {
    this.section = section;
    this.label = label;
    this.jsonField = jsonField;
    this.description = description;
  }

  /**
   * Returns the heading under which keepalived's statistics text lists this counter. The heading is
   * empty for a counter listed directly under the instance, and null for a counter that only sluice
   * has.
   */
  public @Nullable String section() {
    return section;
  }

  /** Returns a short label for tables. */
  public String label() {
    return label;
  }

  /**
   * Returns the name of the field in keepalived's JSON {@code stats} object, or null if keepalived
   * has no such counter.
   */
  public @Nullable String jsonField() {
    return jsonField;
  }

  /** Returns a one-line description for help texts and metrics. */
  public String description() {
    return description;
  }
}
