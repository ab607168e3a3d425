package dev.sluice.vrrp.codec;

import static dev.sluice.linux.socket.InternetChecksum.INT;
import static dev.sluice.vrrp.codec.AdvertEncoder.IP_HEADER;

import dev.sluice.linux.Addresses;
import dev.sluice.vrrp.VrrpCounter;
import java.net.InetAddress;
import java.util.List;

/**
 * Formats the message for the operator about an error that {@link AdvertValidator} found in an
 * advert, with the received and the expected values. The message does not name the sender. The
 * validator creates a formatter only when a message is needed, while the decoder still holds the
 * packet.
 */
final class AdvertErrorFormatter {
  private final AdvertValidator validator;
  private final AdvertDecoder advert;
  private final ExpectedAdvert expected;

  AdvertErrorFormatter(AdvertValidator validator) {
    this.validator = validator;
    this.advert = validator.advert;
    this.expected = validator.expected;
  }

  /**
   * Returns the message for an error. Each kind of error is identified by the statistics counter
   * that counts it.
   */
  String format(VrrpCounter error) {
    return switch (error) {
      case LENGTH ->
          advert.length
              + " bytes received, "
              + (advert.messageOffset
                  + AdvertEncoder.messageLength(
                      advert.ipv4, advert.version(), advert.addressCount()))
              + " expected with "
              + advert.addressCount()
              + " addresses"
              + (advert.ipv4 ? "; the IPv4 header says " + advert.ipTotalLength() : "");
      case TTL ->
          (advert.ipv4 ? "TTL " : "hop limit ")
              + advert.hopLimit
              + " instead of 255: the packet crossed a router";
      case VERSION ->
          "version " + advert.version() + ", but this instance uses version " + expected.version;
      // Byte 4 of a version 2 message is the Auth Type: 0 for none, 1 for PASS and 2 for AH.
      case AUTH_INVALID_TYPE -> "authentication type " + advert.octet(4) + " does not exist";
      case AUTH_TYPE_MISMATCH ->
          "authentication "
              + authenticationName(
                  advert.hasAhHeader ? 2 : advert.version() == 2 ? advert.octet(4) : 0)
              + ", ours is "
              + authenticationName(expected.authentication.type());
      case AUTH_FAILURE -> describeAuthenticationFailure();
      case HMAC_MISSING -> "carries no auth_hmac trailer, and the mode is enforce";
      case HMAC_MALFORMED -> "its auth_hmac trailer has an unknown scheme or reserved bits";
      case HMAC_STALE -> "its auth_hmac time stamp is outside time_window: do both clocks agree?";
      case HMAC_UNKNOWN_KEY -> "its auth_hmac key is not configured here";
      case HMAC_BAD -> "its auth_hmac signature is wrong: the keys differ";
      case HMAC_REPLAY -> "its auth_hmac sequence number was already seen: a replay";
      case ADVERT_INTERVAL, INTERVAL_LEARNED ->
          "advertisement interval "
              + formatSeconds(advert.intervalCentis())
              + ", ours is "
              + formatSeconds(expected.intervalCentis);
      case INVALID_TYPE -> "type " + (advert.octet(0) & 0xf) + " instead of 1 (advertisement)";
      case CHECKSUM_STYLE ->
          "the peer computes checksums "
              + validator.checksum().description()
              + ", we "
              + expected.checksum.description()
              + ": configure the same on both";
      case DESTINATION_KIND ->
          "sent to "
              + Addresses.text(advert.destination())
              + ", but this instance is "
              + (expected.unicast() ? "unicast" : "multicast");
      case ADDRESS_LIST ->
          "advertises "
              + formatAddresses(advert.addresses())
              + ", we have "
              + formatAddresses(expected.addresses);
      case OTHER_GROUP -> describeOtherGroup();
      case UNICAST_SOURCE -> {
        int index = validator.senderPeerIndex();
        yield index < 0
            ? "the sender is not a unicast_peer"
            : "TTL "
                + advert.hopLimit
                + " is not within "
                + expected.peers.get(index).minTtl()
                + ".."
                + expected.peers.get(index).maxTtl();
      }
      default -> error.description();
    };
  }

  /**
   * Describes an advert from an unrelated group of routers that happens to use the same virtual
   * router ID. Such adverts take no part in the election, so each group keeps its own master.
   */
  private String describeOtherGroup() {
    int id = advert.virtualRouterId();
    return validator.isCarp()
        ? "it speaks CARP (as pfSense, OPNsense and OpenBSD do) with VHID "
            + id
            + ", the number of our virtual_router_id, so both keep serving"
        : "it serves "
            + formatAddresses(advert.addresses())
            + ", none of which is ours: another group with virtual_router_id "
            + id
            + ", so both keep serving";
  }

  private String describeAuthenticationFailure() {
    if (!(expected.authentication instanceof AdvertAuthentication.Ah)) {
      return "the password does not match";
    }
    // The SPI, at offset 4 of the authentication header, must equal the IPv4 source address.
    if (advert.packet.get(INT, IP_HEADER + 4) != (int) advert.sourceLow) {
      return "the SPI of its authentication header is not its source address";
    }
    IpsecAhAuthenticator ah = expected.ah;
    return ah != null && ah.hasValidIcv(advert.packet, advert.length, !advert.isMulticast())
        ? "its AH sequence number was already seen: a replay"
        : "its AH signature is wrong: the passwords differ";
  }

  private static String authenticationName(int type) {
    return switch (type) {
      case 0 -> "none";
      case 1 -> "PASS";
      default -> "AH";
    };
  }

  private static String formatAddresses(List<InetAddress> addresses) {
    if (addresses.isEmpty()) {
      return "no address";
    }
    StringBuilder text = new StringBuilder();
    for (InetAddress address : addresses) {
      text.append(text.isEmpty() ? "" : " ").append(Addresses.text(address));
    }
    return text.toString();
  }

  private static String formatSeconds(int centis) {
    return centis % 100 == 0
        ? centis / 100 + " s"
        : "%d.%02d s".formatted(centis / 100, centis % 100);
  }
}
