package dev.sluice.vrrp.driver;

import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.vrrp.Authentication;
import dev.sluice.config.model.vrrp.HmacAuthentication;
import dev.sluice.config.model.vrrp.UnicastPeer;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.socket.PacketDestination;
import dev.sluice.vrrp.codec.Advert;
import dev.sluice.vrrp.codec.AdvertAuthentication;
import dev.sluice.vrrp.codec.AdvertEncoder;
import dev.sluice.vrrp.codec.AdvertPacket;
import dev.sluice.vrrp.codec.AhAssociation;
import dev.sluice.vrrp.codec.ChecksumStyle;
import dev.sluice.vrrp.codec.ExpectedAdvert;
import dev.sluice.vrrp.codec.HmacAssociation;
import dev.sluice.vrrp.codec.HmacKey;
import java.lang.foreign.Arena;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The packets of an instance: those it sends, made once and patched, the properties it requires of
 * others, and the keys and numbers of its authentication. One thread's.
 */
final class InstancePackets {
  /** The advert for one destination. */
  record Outgoing(AdvertPacket packet, PacketDestination target, InetAddress to) {}

  private static final long OLD_CHECKSUM = 1L << 32;

  /** More numbers than are used between two notes of {@link #memory}. */
  private static final long NOT_NOTED = 1000;

  private VrrpInstance config;

  /** Style of the adverts we send and demand; unicast may fall back to the old one. */
  private ChecksumStyle checksum;

  private @Nullable AhAssociation ah;
  private @Nullable HmacAssociation hmac;
  private List<HmacKey> keys = List.of();
  private @Nullable ExpectedAdvert expected;
  private List<Outgoing> outgoing = List.of();
  private int identification;
  private int most = Advert.MAX_ADDRESSES;

  InstancePackets(VrrpInstance config) {
    this.config = config;
    checksum = style(config);
    ah = association(config);
  }

  private static ChecksumStyle style(VrrpInstance config) {
    if (config.adverts().version() == 2 || !config.adverts().checksumWithPseudoHeader()) {
      return ChecksumStyle.PLAIN;
    }
    return config.unicast() && config.adverts().oldUnicastChecksum()
        ? ChecksumStyle.PSEUDO_HEADER_OF_GROUP
        : ChecksumStyle.PSEUDO_HEADER;
  }

  private static @Nullable AhAssociation association(VrrpInstance config) {
    return config.adverts().version() == 2
            && config.adverts().authentication() instanceof Authentication.Ah(var text)
        ? new AhAssociation(text)
        : null;
  }

  /** Takes another configuration; numbers go on unless their keys are others. */
  void reconfigure(VrrpInstance next) {
    if (style(config) != style(next) || config.unicast() != next.unicast()) {
      checksum = style(next);
    }
    if (!config.adverts().authentication().equals(next.adverts().authentication())
        || config.adverts().version() != next.adverts().version()) {
      ah = association(next);
    }
    if (!Objects.equals(config.adverts().hmac(), next.adverts().hmac())) {
      hmac = null;
    }
    config = next;
  }

  /**
   * Takes the keys of {@code auth_hmac}; true: they differ from those before, and the sequence
   * numbers begin again.
   */
  boolean keys(List<HmacKey> given) {
    if (given.equals(keys) && hmac != null) {
      return false;
    }
    keys = given;
    hmac = null;
    return true;
  }

  /** Rebuilds what depends on the configuration, the checksum style, our address and its link. */
  void derive(@Nullable InetAddress local, int ifindex, int mtu) {
    most =
        Advert.fitting(mtu, local instanceof Inet4Address, config.adverts().version(), ah != null);
    if (local == null) {
      expected = null;
      outgoing = List.of();
      return;
    }
    HmacAuthentication wanted = config.adverts().hmac();
    if (hmac == null && wanted != null && !keys.isEmpty()) {
      hmac =
          new HmacAssociation(
              keys,
              wanted.activeKey(),
              switch (wanted.mode()) {
                case ENFORCE -> HmacAssociation.Mode.ENFORCE;
                case PERMISSIVE -> HmacAssociation.Mode.PERMISSIVE;
                case RECEIVE_ONLY -> HmacAssociation.Mode.RECEIVE_ONLY;
              },
              wanted.antiReplayByTime(),
              wanted.timeWindow().toSeconds(),
              config.transport().unicastPeers().size());
    }
    expected =
        ExpectedAdvert.of(local)
            .version(config.adverts().version())
            .intervalCentis(intervalCentis())
            .addresses(advertised())
            .excluded(
                Stream.concat(
                        config.held().addresses().stream(),
                        config.held().excludedAddresses().stream())
                    .map(VirtualAddress::address)
                    .toList())
            .authentication(authentication())
            .ah(ah)
            .hmac(hmac)
            .checksum(checksum)
            .adaptUnicastChecksum(!config.adverts().neverOldChecksum())
            .group(config.transport().multicastGroup())
            .peers(config.transport().unicastPeers())
            .checkUnicastSource(config.transport().checkUnicastSource())
            .ownerIgnoresAdverts(
                config.election().priority() == 255 && config.adverts().ownerIgnoreAdverts())
            .build();
    outgoing = outgoing(local, ifindex);
  }

  private List<Outgoing> outgoing(InetAddress local, int ifindex) {
    Advert advert =
        new Advert(
            config.adverts().version(),
            config.virtualRouterId(),
            0,
            intervalCentis(),
            advertised(),
            authentication());
    List<Outgoing> made = new ArrayList<>();
    if (!config.unicast()) {
      made.add(addressed(advert, local, config.transport().multicastGroup(), ifindex, 255));
    }
    for (UnicastPeer peer : config.transport().unicastPeers()) {
      made.add(addressed(advert, local, peer.address(), ifindex, config.transport().unicastTtl()));
    }
    return List.copyOf(made);
  }

  private Outgoing addressed(
      Advert advert, InetAddress local, InetAddress to, int ifindex, int ttl) {
    AdvertEncoder.Envelope envelope =
        new AdvertEncoder.Envelope(
            local, to, ttl, 0, checksum, config.transport().multicastGroup());
    boolean ipv4 = local instanceof Inet4Address;
    // In a VRF its routes choose the interface.
    int out = config.link().vrf() == null ? ifindex : 0;
    Arena arena = Arena.ofAuto();
    return new Outgoing(
        new AdvertPacket(advert, envelope, ah, signs()),
        ipv4
            ? new PacketDestination(arena, to, null, 0, -1)
            : new PacketDestination(arena, to, local, out, ttl),
        to);
  }

  private boolean signs() {
    return hmac != null && hmac.mode().signs();
  }

  private int intervalCentis() {
    return (int) (config.timing().advertInterval().toMillis() / 10);
  }

  private AdvertAuthentication authentication() {
    if (config.adverts().version() == 3) {
      return new AdvertAuthentication.None();
    }
    return switch (config.adverts().authentication()) {
      case Authentication.None() -> new AdvertAuthentication.None();
      case Authentication.Pass(var text) -> AdvertAuthentication.SimplePassword.of(text);
      case Authentication.Ah _ -> new AdvertAuthentication.Ah();
    };
  }

  /** RFC 9568 erratum 8300: of IPv6 the link-local addresses come first. */
  private List<InetAddress> advertised() {
    List<InetAddress> all =
        Stream.concat(
                config.held().addresses().stream().map(VirtualAddress::address),
                config.held().repeated().stream())
            .toList();
    return Stream.concat(
            all.stream().filter(InstancePackets::linkLocal6),
            all.stream().filter(a -> !linkLocal6(a)))
        .limit(most)
        .toList();
  }

  private static boolean linkLocal6(InetAddress address) {
    return !(address instanceof Inet4Address) && address.isLinkLocalAddress();
  }

  /** Whether the adverts are sealed as IP protocol 51. */
  boolean sealed() {
    return ah != null;
  }

  /** The conditions for adverts of others; null while we have no address. */
  @Nullable ExpectedAdvert expected() {
    return expected;
  }

  /** The advert for each destination, in configured order. */
  List<Outgoing> outgoing() {
    return outgoing;
  }

  /** The key that signs our adverts; null: none. */
  @Nullable HmacAssociation signer() {
    return signs() ? hmac : null;
  }

  /** Whether packets are judged with a clock. */
  boolean timed() {
    return hmac != null;
  }

  /** Style of the adverts we send. */
  ChecksumStyle checksum() {
    return checksum;
  }

  /** From now on we send in a peer's style; {@link #derive} makes it so. */
  void adapt(ChecksumStyle style) {
    checksum = style;
  }

  /**
   * The numbers that a successor needs for its adverts to be accepted where ours were: the greatest
   * sequence number of the authentication header, which the others demand to grow, and above its 32
   * bits whether a peer taught us the old checksum. {@code auth_hmac} numbers by the clock.
   */
  long memory() {
    long sequence = ah == null ? 0 : ah.highest();
    return checksum == style(config) ? sequence : sequence | OLD_CHECKSUM;
  }

  /**
   * Goes on where a killed predecessor left off; {@link #derive} is to follow.
   *
   * @param memory its {@link #memory}, which may lack the last adverts
   */
  void goOn(long memory) {
    long sequence = memory & 0xffff_ffffL;
    if (ah != null && sequence != 0) {
      ah.sentOrHeard(sequence + NOT_NOTED);
    }
    if ((memory & OLD_CHECKSUM) != 0
        && config.unicast()
        && !config.adverts().neverOldChecksum()
        && checksum == ChecksumStyle.PSEUDO_HEADER) {
      checksum = ChecksumStyle.PSEUDO_HEADER_OF_GROUP;
    }
  }

  /** 1, 2, 3, ... 65535, 1: as keepalived numbers its packets. */
  int nextIdentification() {
    identification = identification == 0xffff ? 1 : identification + 1;
    return identification;
  }
}
