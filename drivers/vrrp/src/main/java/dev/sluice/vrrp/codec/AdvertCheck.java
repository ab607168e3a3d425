package dev.sluice.vrrp.codec;

import static dev.sluice.vrrp.codec.AdvertEncoder.IP_HEADER;
import static dev.sluice.vrrp.codec.AdvertEncoder.VRRP_HEADER;
import static dev.sluice.vrrp.codec.InternetChecksum.INT;
import static dev.sluice.vrrp.codec.InternetChecksum.LONG;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.config.model.vrrp.UnicastPeer;
import dev.sluice.vrrp.VrrpCounter;
import org.jspecify.annotations.Nullable;

/**
 * Whether an instance accepts the advert that an {@link AdvertDecoder} holds, and what is odd about
 * it; to be used before the decoder takes the next one.
 *
 * <p>The checks come in keepalived's order (authentication header, length, TTL, version, trailer,
 * authentication, interval, type, checksum, destination, owner, addresses, sender), so that a
 * packet with two faults raises the same counter there and here. Two are RFC 9568's errata, which
 * keepalived lacks: version 3 adverts without an address or with interval 0 are dropped.
 */
public final class AdvertCheck {
  /** Ethernet pads IP packets to this; some senders count the padding in. */
  private static final int ETHERNET_MINIMUM = 46;

  /** Bytes of a CARP message. */
  private static final int CARP_HEADER = 36;

  final AdvertDecoder advert;
  final ExpectedAdvert demands;
  private final @Nullable VrrpCounter fault;
  private boolean intervalDiffers;
  private boolean addressesDiffer;
  private boolean firstNotLinkLocal;
  private ChecksumStyle style = ChecksumStyle.PLAIN;

  /**
   * Checks an advert by an instance's demands.
   *
   * @param compareAddresses false: the address list is not looked at (skip_check_adv_addr)
   * @param clock {@link HmacAssociation#clock}; only for instances with {@code auth_hmac}
   */
  public AdvertCheck(
      AdvertDecoder advert, ExpectedAdvert demands, boolean compareAddresses, long clock) {
    this.advert = advert;
    this.demands = demands;
    this.fault = check(compareAddresses, clock);
  }

  /** Why the advert is dropped, in words by {@link #explain}; null: it is accepted. */
  public @Nullable VrrpCounter fault() {
    return fault;
  }

  /** The defect that a counter stands for, in words for the operator, without the sender. */
  public String explain(VrrpCounter defect) {
    return new AdvertFaultText(this).of(defect);
  }

  private @Nullable VrrpCounter check(boolean compareAddresses, long clock) {
    if (advert.sealed != demands.authentication instanceof AdvertAuthentication.Ah) {
      return VrrpCounter.AUTH_TYPE_MISMATCH;
    }
    int version = advert.version();
    int count = advert.count();
    int messageLength = AdvertEncoder.messageLength(advert.ipv4, version, count);
    if (!advert.ipv4
        && version == 2
        && advert.length == advert.at + messageLength + AdvertEncoder.AUTH_DATA) {
      messageLength = advert.length - advert.at; // as the first release of sluice wrote it
    }
    HmacAssociation hmac = demands.hmac;
    boolean trailed =
        hmac != null && advert.length == advert.at + messageLength + HmacAssociation.TRAILER;
    int whole = advert.at + messageLength + (trailed ? HmacAssociation.TRAILER : 0);
    if (advert.length != whole && !padded(advert.length, whole)) {
      return VrrpCounter.LENGTH;
    }
    if (!demands.unicast() && advert.hopLimit != 255) {
      return VrrpCounter.TTL;
    }
    if (version != demands.version) {
      return VrrpCounter.VERSION;
    }
    VrrpCounter found = hmac == null ? null : trailer(hmac, trailed, messageLength, clock);
    if (found == null) {
      found = version == 2 ? authentication(count) : null;
    }
    if (found != null) {
      return found;
    }
    int interval = advert.intervalCentis();
    intervalDiffers = interval != demands.intervalCentis;
    if (intervalDiffers && version == 2) {
      return VrrpCounter.ADVERT_INTERVAL;
    }
    if ((advert.octet(0) & 0xf) != 1) {
      return VrrpCounter.INVALID_TYPE;
    }
    if (advert.ipv4
        && advert.headerLength() != advert.length
        && !padded(advert.length, advert.headerLength())) {
      return VrrpCounter.LENGTH;
    }
    found = checksum(messageLength, trailed);
    if (found != null) {
      return found;
    }
    if (version == 3 && count == 0) {
      return VrrpCounter.NO_ADDRESS;
    }
    if (version == 3 && interval == 0) {
      return VrrpCounter.ZERO_INTERVAL;
    }
    if (advert.multicast() == demands.unicast()) {
      return VrrpCounter.DESTINATION_KIND;
    }
    if (advert.sourceHigh == demands.localHigh && advert.sourceLow == demands.localLow) {
      return VrrpCounter.OWN_SOURCE;
    }
    if (demands.ownerIgnoresAdverts) {
      return VrrpCounter.OWNER_IGNORED;
    }
    addressesDiffer = compareAddresses && !sameAddresses(count);
    if (addressesDiffer && otherGroup(count)) {
      return VrrpCounter.OTHER_GROUP;
    }
    firstNotLinkLocal =
        compareAddresses
            && !advert.ipv4
            && count > 0
            && !AddressBits.linkLocal6(advert.addressHigh(0));
    return unicastSource();
  }

  /**
   * Whether the sender of a dropped advert serves other addresses altogether, so that nothing need
   * be put right but the id. A sender of CARP (the protocol of OpenBSD, pfSense and OPNsense, with
   * the number of VRRP) always does.
   */
  public boolean ofOtherGroup() {
    return fault != null && ofOtherGroup(fault);
  }

  private boolean ofOtherGroup(VrrpCounter defect) {
    return switch (defect) {
      case LENGTH -> carp();
      case VERSION,
          AUTH_INVALID_TYPE,
          AUTH_TYPE_MISMATCH,
          AUTH_FAILURE,
          HMAC_MISSING,
          HMAC_MALFORMED,
          HMAC_UNKNOWN_KEY,
          HMAC_BAD,
          HMAC_STALE,
          ADVERT_INTERVAL,
          CHECKSUM_STYLE,
          DESTINATION_KIND,
          OWNER_IGNORED,
          UNICAST_SOURCE ->
          otherGroup(advert.addresses().size());
      default -> false;
    };
  }

  /** The header of ip_carp.h: version 2, type 1, seven words of counter and seal. */
  boolean carp() {
    return advert.octet(0) == 0x21
        && advert.count() == 7
        && advert.length == advert.at + CARP_HEADER;
  }

  /** Whether the advert has another interval than ours (version 3; accepted). */
  public boolean intervalDiffers() {
    return intervalDiffers;
  }

  /** Whether the advert names other addresses, not all of them; accepted. */
  public boolean addressesDiffer() {
    return addressesDiffer;
  }

  /** Whether the first IPv6 address is not link-local (erratum 8300); accepted. */
  public boolean firstNotLinkLocal() {
    return firstNotLinkLocal;
  }

  /** The style in which the checksum of an accepted packet verified. */
  public ChecksumStyle checksum() {
    return style;
  }

  /** Ethernet padding that the sender counted in; VLAN tags shift it in fours. */
  private boolean padded(int received, int wanted) {
    return advert.ipv4
        && wanted < ETHERNET_MINIMUM
        && received > wanted
        && received <= ETHERNET_MINIMUM
        && (received - wanted) % 4 == 2;
  }

  private @Nullable VrrpCounter trailer(
      HmacAssociation hmac, boolean trailed, int messageLength, long clock) {
    if (!trailed) {
      return hmac.mode().demands() ? VrrpCounter.HMAC_MISSING : null;
    }
    return hmac.verify(
        advert.packet,
        advert.at,
        messageLength,
        advert.ipv4,
        advert.sourceHigh,
        advert.sourceLow,
        clock);
  }

  private @Nullable VrrpCounter authentication(int count) {
    int type = advert.octet(4);
    if (type > 2) {
      return VrrpCounter.AUTH_INVALID_TYPE;
    }
    if (type != demands.authentication.type()) {
      return VrrpCounter.AUTH_TYPE_MISMATCH;
    }
    return switch (demands.authentication) {
      // RFC 3768 5.3.10: the data of type 0 is ignored.
      case AdvertAuthentication.None _ -> null;
      // One comparison of eight bytes: its time does not depend on how many match.
      case AdvertAuthentication.SimplePassword pass ->
          advert.ipv4
                  && (advert.packet.get(LONG, advert.at + VRRP_HEADER + 4L * count) ^ pass.octets())
                      == 0
              ? null
              : VrrpCounter.AUTH_FAILURE;
      case AdvertAuthentication.Ah _ -> {
        AhAssociation ah = demands.ah;
        yield ah != null
                && advert.packet.get(JAVA_BYTE, IP_HEADER) == Advert.IP_PROTOCOL
                && advert.packet.get(INT, IP_HEADER + 4) == (int) advert.sourceLow
                && ah.sealed(advert.packet, advert.length, !advert.multicast())
                && ah.fresh(advert.packet)
            ? null
            : VrrpCounter.AUTH_FAILURE;
      }
    };
  }

  // --- checksum ---------------------------------------------------------------------------------

  private @Nullable VrrpCounter checksum(int messageLength, boolean trailed) {
    if (!advert.ipv4) {
      // The kernel has verified it already; here it counts for packets from elsewhere.
      int covered = messageLength + (trailed ? HmacAssociation.TRAILER : 0);
      style = ChecksumStyle.PSEUDO_HEADER;
      return verifies(
              InternetChecksum.sum(advert.packet, advert.at, covered)
                  + InternetChecksum.pseudoHeader6(
                      advert.sourceHigh,
                      advert.sourceLow,
                      advert.destinationHigh,
                      advert.destinationLow,
                      covered))
          ? null
          : VrrpCounter.CHECKSUM;
    }
    long sum = InternetChecksum.sum(advert.packet, advert.at, messageLength);
    if (demands.version == 2) {
      style = ChecksumStyle.PLAIN;
      return verifies(sum) ? null : VrrpCounter.CHECKSUM;
    }
    if (verifies(sum + covered(demands.checksum, messageLength))) {
      style = demands.checksum;
      return null;
    }
    if (demands.checksum != ChecksumStyle.PSEUDO_HEADER
        && verifies(sum + covered(ChecksumStyle.PSEUDO_HEADER, messageLength))) {
      style = ChecksumStyle.PSEUDO_HEADER;
    } else if (verifies(sum)) {
      style = ChecksumStyle.PLAIN;
    } else if (verifies(sum + covered(ChecksumStyle.PSEUDO_HEADER_OF_GROUP, messageLength))) {
      style = ChecksumStyle.PSEUDO_HEADER_OF_GROUP;
    } else {
      return VrrpCounter.CHECKSUM;
    }
    return adapts() ? null : VrrpCounter.CHECKSUM_STYLE;
  }

  /** keepalived: a peer of version 1.3.6 or older is answered in its own form. */
  private boolean adapts() {
    return style == ChecksumStyle.PSEUDO_HEADER_OF_GROUP
        && demands.checksum == ChecksumStyle.PSEUDO_HEADER
        && demands.adaptUnicastChecksum
        && demands.unicast()
        && !advert.multicast();
  }

  private static boolean verifies(long sum) {
    return InternetChecksum.fold(sum) == 0;
  }

  private long covered(ChecksumStyle as, int messageLength) {
    return switch (as) {
      case PLAIN -> 0;
      case PSEUDO_HEADER ->
          InternetChecksum.pseudoHeader(
              (int) advert.sourceLow, (int) advert.destinationLow, messageLength);
      case PSEUDO_HEADER_OF_GROUP ->
          InternetChecksum.pseudoHeader(
              (int) advert.sourceLow, (int) demands.groupLow, messageLength);
    };
  }

  // --- sender and addresses ---------------------------------------------------------------------

  /** The sender's place among the peers; -1: none. */
  int peer() {
    long[] bits = demands.peerBits;
    for (int i = 0; i < bits.length; i += 2) {
      if (bits[i] == advert.sourceHigh && bits[i + 1] == advert.sourceLow) {
        return i / 2;
      }
    }
    return -1;
  }

  private @Nullable VrrpCounter unicastSource() {
    if (!demands.unicast()) {
      return null;
    }
    int index = peer();
    if (index < 0) {
      return demands.checkUnicastSource ? VrrpCounter.UNICAST_SOURCE : null;
    }
    UnicastPeer peer = demands.peers.get(index);
    return advert.hopLimit >= peer.minTtl() && advert.hopLimit <= peer.maxTtl()
        ? null
        : VrrpCounter.UNICAST_SOURCE;
  }

  private boolean sameAddresses(int count) {
    long[] ours = demands.addressBits;
    if (ours.length != 2 * count) {
      return false;
    }
    boolean inOrder = true;
    for (int i = 0; i < count && inOrder; i++) {
      inOrder = advert.addressHigh(i) == ours[2 * i] && advert.addressLow(i) == ours[2 * i + 1];
    }
    if (inOrder) {
      return true;
    }
    for (int i = 0; i < count; i++) {
      boolean found = false;
      for (int j = 0; j < count && !found; j++) {
        found = advert.addressHigh(i) == ours[2 * j] && advert.addressLow(i) == ours[2 * j + 1];
      }
      if (!found) {
        return false;
      }
    }
    return true;
  }

  /**
   * Whether the sender serves other addresses altogether (V-34): then its group only has our id.
   * One that is common is enough, as lists differ while a change is rolled out.
   */
  private boolean otherGroup(int count) {
    if (count == 0 || demands.addresses.isEmpty()) {
      return false;
    }
    for (int i = 0; i < count; i++) {
      if (demands.held.contains(
          AddressBits.of(advert.ipv4, advert.addressHigh(i), advert.addressLow(i)))) {
        return false;
      }
    }
    return true;
  }
}
