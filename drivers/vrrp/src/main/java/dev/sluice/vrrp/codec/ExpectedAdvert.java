package dev.sluice.vrrp.codec;

import dev.sluice.config.model.vrrp.UnicastPeer;
import java.net.InetAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The properties that an instance requires of a received advert, such as version, interval,
 * addresses and authentication.
 *
 * <p>The driver builds this object from the instance's configuration and source address, and {@link
 * AdvertValidator} compares each advert with it. The addresses are also stored as longs, so that
 * the comparison of a matching advert needs no address objects. The methods of {@link Builder}
 * describe the fields.
 */
public final class ExpectedAdvert {
  final int version;
  final boolean ipv4;
  final int intervalCentis;
  final List<InetAddress> addresses;

  /** The advertised and the excluded addresses together. */
  final Set<InetAddress> allAddresses;

  final AdvertAuthentication authentication;
  final @Nullable IpsecAhAuthenticator ah;
  final @Nullable AdvertHmacAuthenticator hmac;
  final ChecksumStyle checksum;
  final boolean adaptUnicastChecksum;
  final InetAddress group;
  final List<UnicastPeer> peers;
  final boolean checkUnicastSource;
  final boolean ownerIgnoresAdverts;
  final long localHigh;
  final long localLow;
  final long groupLow;

  /** The advertised addresses, as two longs each in the format of {@link AddressBits}. */
  final long[] addressBits;

  /** The addresses of the unicast peers, as two longs each. */
  final long[] peerBits;

  private ExpectedAdvert(Builder b, InetAddress local) {
    version = b.version;
    ipv4 = AddressBits.isIpv4(local);
    intervalCentis = b.intervalCentis;
    addresses = b.addresses;
    Set<InetAddress> all = new HashSet<>(b.excluded);
    all.addAll(addresses);
    allAddresses = Set.copyOf(all);
    authentication = b.authentication;
    ah = b.ah;
    hmac = b.hmac;
    checksum = b.checksum;
    adaptUnicastChecksum = b.adaptUnicastChecksum;
    group = b.group;
    peers = b.peers;
    checkUnicastSource = b.checkUnicastSource;
    ownerIgnoresAdverts = b.ownerIgnoresAdverts;
    localHigh = AddressBits.high(local);
    localLow = AddressBits.low(local);
    groupLow = AddressBits.low(group);
    addressBits = toBits(addresses);
    peerBits = toBits(peers.stream().map(UnicastPeer::address).toList());
  }

  private static long[] toBits(List<InetAddress> list) {
    long[] bits = new long[2 * list.size()];
    for (int i = 0; i < list.size(); i++) {
      bits[2 * i] = AddressBits.high(list.get(i));
      bits[2 * i + 1] = AddressBits.low(list.get(i));
    }
    return bits;
  }

  /** Returns whether the instance uses unicast peers instead of multicast. */
  public boolean unicast() {
    return !peers.isEmpty();
  }

  /** Returns a builder for an instance whose source address is {@code local}. */
  public static Builder builder(InetAddress local) {
    return new Builder(local);
  }

  /**
   * Builds an {@link ExpectedAdvert}. The defaults are version 3, an interval of one second,
   * multicast and no authentication.
   */
  public static final class Builder {
    private final InetAddress local;
    private int version = 3;
    private int intervalCentis = 100;
    private List<InetAddress> addresses = List.of();
    private List<InetAddress> excluded = List.of();
    private AdvertAuthentication authentication = new AdvertAuthentication.None();
    private @Nullable IpsecAhAuthenticator ah;
    private @Nullable AdvertHmacAuthenticator hmac;
    private ChecksumStyle checksum = ChecksumStyle.PSEUDO_HEADER;
    private boolean adaptUnicastChecksum;
    private InetAddress group;
    private List<UnicastPeer> peers = List.of();
    private boolean checkUnicastSource;
    private boolean ownerIgnoresAdverts;

    private Builder(InetAddress local) {
      this.local = local;
      group = InetAddress.ofLiteral(AddressBits.isIpv4(local) ? "224.0.0.18" : "ff02::12");
    }

    /** Sets the VRRP version, 2 or 3. */
    public Builder version(int value) {
      version = value;
      return this;
    }

    /**
     * Sets the local advert interval. Version 2 drops an advert with another interval, while
     * version 3 only reports the difference.
     */
    public Builder intervalCentis(int value) {
      intervalCentis = value;
      return this;
    }

    /**
     * Sets the addresses that the instance advertises. A received list matches if it has the same
     * addresses in any order.
     */
    public Builder addresses(List<InetAddress> value) {
      addresses = List.copyOf(value);
      return this;
    }

    /**
     * Sets the addresses that the instance owns as MASTER but does not advertise. A router that
     * advertises one of them also belongs to the instance's group.
     */
    public Builder excluded(List<InetAddress> value) {
      excluded = List.copyOf(value);
      return this;
    }

    /** Sets the authentication of version 2. */
    public Builder authentication(AdvertAuthentication value) {
      authentication = value;
      return this;
    }

    /** Sets the authenticator that verifies adverts with {@link AdvertAuthentication.Ah}. */
    public Builder ah(@Nullable IpsecAhAuthenticator value) {
      ah = value;
      return this;
    }

    /**
     * Sets the authenticator that verifies {@code auth_hmac} trailers, or null if no trailer is
     * expected.
     */
    public Builder hmac(@Nullable AdvertHmacAuthenticator value) {
      hmac = value;
      return this;
    }

    /** Sets the configured checksum style of version 3. */
    public Builder checksum(ChecksumStyle value) {
      checksum = value;
      return this;
    }

    /**
     * Sets whether to accept a unicast advert whose checksum is valid only in the style of
     * keepalived 1.3.6. The caller then sends its own adverts in that style.
     */
    public Builder adaptUnicastChecksum(boolean value) {
      adaptUnicastChecksum = value;
      return this;
    }

    /** Sets the multicast group to which adverts are sent. */
    public Builder group(InetAddress value) {
      group = value;
      return this;
    }

    /** Sets the unicast peers. An empty list selects multicast. */
    public Builder peers(List<UnicastPeer> value) {
      peers = List.copyOf(value);
      return this;
    }

    /** Sets whether to drop unicast adverts from senders that are not listed as peers. */
    public Builder checkUnicastSource(boolean value) {
      checkUnicastSource = value;
      return this;
    }

    /** Sets whether the instance is the address owner and drops all adverts. */
    public Builder ownerIgnoresAdverts(boolean value) {
      ownerIgnoresAdverts = value;
      return this;
    }

    public ExpectedAdvert build() {
      return new ExpectedAdvert(this, local);
    }
  }
}
