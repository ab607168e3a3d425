package dev.sluice.vrrp.codec;

import static dev.sluice.vrrp.codec.AdvertEncoder.IP_HEADER;
import static dev.sluice.vrrp.codec.InternetChecksum.INT;

import dev.sluice.linux.Addresses;
import dev.sluice.vrrp.VrrpCounter;
import java.net.InetAddress;
import java.util.List;

/** Says in words for the operator what {@link AdvertCheck} found, without the sender. */
final class AdvertFaultText {
  private final AdvertCheck check;
  private final AdvertDecoder advert;
  private final ExpectedAdvert demands;

  AdvertFaultText(AdvertCheck check) {
    this.check = check;
    this.advert = check.advert;
    this.demands = check.demands;
  }

  String of(VrrpCounter defect) {
    return switch (defect) {
      case LENGTH ->
          advert.length
              + " bytes received, "
              + (advert.at
                  + AdvertEncoder.messageLength(advert.ipv4, advert.version(), advert.count()))
              + " expected with "
              + advert.count()
              + " addresses"
              + (advert.ipv4 ? "; the IPv4 header says " + advert.headerLength() : "");
      case TTL ->
          (advert.ipv4 ? "TTL " : "hop limit ")
              + advert.hopLimit
              + " instead of 255: the packet crossed a router";
      case VERSION ->
          "version " + advert.version() + ", but this instance uses version " + demands.version;
      case AUTH_INVALID_TYPE -> "authentication type " + advert.octet(4) + " does not exist";
      case AUTH_TYPE_MISMATCH ->
          "authentication "
              + authenticationName(advert.sealed ? 2 : advert.version() == 2 ? advert.octet(4) : 0)
              + ", ours is "
              + authenticationName(demands.authentication.type());
      case AUTH_FAILURE -> authenticationFault();
      case HMAC_MISSING -> "carries no auth_hmac trailer, and the mode is enforce";
      case HMAC_MALFORMED -> "its auth_hmac trailer has an unknown scheme or reserved bits";
      case HMAC_STALE -> "its auth_hmac time stamp is outside time_window: do both clocks agree?";
      case HMAC_UNKNOWN_KEY -> "its auth_hmac key is not configured here";
      case HMAC_BAD -> "its auth_hmac signature is wrong: the keys differ";
      case HMAC_REPLAY -> "its auth_hmac sequence number was already seen: a replay";
      case ADVERT_INTERVAL, INTERVAL_LEARNED ->
          "advertisement interval "
              + seconds(advert.intervalCentis())
              + ", ours is "
              + seconds(demands.intervalCentis);
      case INVALID_TYPE -> "type " + (advert.octet(0) & 0xf) + " instead of 1 (advertisement)";
      case CHECKSUM_STYLE ->
          "the peer computes checksums "
              + check.checksum().words()
              + ", we "
              + demands.checksum.words()
              + ": configure the same on both";
      case DESTINATION_KIND ->
          "sent to "
              + Addresses.text(advert.destination())
              + ", but this instance is "
              + (demands.unicast() ? "unicast" : "multicast");
      case ADDRESS_LIST ->
          "advertises " + words(advert.addresses()) + ", we have " + words(demands.addresses);
      case OTHER_GROUP -> otherGroupWords();
      case UNICAST_SOURCE -> {
        int index = check.peer();
        yield index < 0
            ? "the sender is not a unicast_peer"
            : "TTL "
                + advert.hopLimit
                + " is not within "
                + demands.peers.get(index).minTtl()
                + ".."
                + demands.peers.get(index).maxTtl();
      }
      default -> defect.meaning();
    };
  }

  private String otherGroupWords() {
    int id = advert.virtualRouterId();
    return check.carp()
        ? "it speaks CARP (as pfSense, OPNsense and OpenBSD do) with VHID "
            + id
            + ", the number of our virtual_router_id, so both keep serving"
        : "it serves "
            + words(advert.addresses())
            + ", none of which is ours: another group with virtual_router_id "
            + id
            + ", so both keep serving";
  }

  private String authenticationFault() {
    if (!(demands.authentication instanceof AdvertAuthentication.Ah)) {
      return "the password does not match";
    }
    if (advert.packet.get(INT, IP_HEADER + 4) != (int) advert.sourceLow) {
      return "the SPI of its authentication header is not its source address";
    }
    AhAssociation ah = demands.ah;
    return ah != null && ah.sealed(advert.packet, advert.length, !advert.multicast())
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

  private static String words(List<InetAddress> addresses) {
    if (addresses.isEmpty()) {
      return "no address";
    }
    StringBuilder text = new StringBuilder();
    for (InetAddress address : addresses) {
      text.append(text.isEmpty() ? "" : " ").append(Addresses.text(address));
    }
    return text.toString();
  }

  private static String seconds(int centis) {
    return centis % 100 == 0
        ? centis / 100 + " s"
        : "%d.%02d s".formatted(centis / 100, centis % 100);
  }
}
