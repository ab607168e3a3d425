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
import dev.sluice.vrrp.codec.AdvertHmacAuthenticator;
import dev.sluice.vrrp.codec.AdvertTemplate;
import dev.sluice.vrrp.codec.ChecksumStyle;
import dev.sluice.vrrp.codec.ExpectedAdvert;
import dev.sluice.vrrp.codec.HmacKey;
import dev.sluice.vrrp.codec.IpsecAhAuthenticator;
import dev.sluice.vrrp.machine.VrrpTimers;
import java.lang.foreign.Arena;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The wire-level state of one VRRP instance: its prebuilt outgoing adverts, the conditions that
 * received adverts must meet, and the keys and sequence numbers of its authentication.
 *
 * <p>{@link #rebuild} builds one advert for each destination in advance, so that sending only has
 * to patch fields such as the priority. Each {@link RunningInstance} has one such object, which is
 * used only on the VRRP thread.
 */
final class InstanceWireState {
  /** The prebuilt advert for one destination. */
  record Outgoing(AdvertTemplate packet, PacketDestination target, InetAddress to) {}

  /** The bit of {@link #resumeState} that records a fallback to the old unicast checksum style. */
  private static final long OLD_CHECKSUM_FLAG = 1L << 32;

  /**
   * How far a restarted daemon skips ahead in the sequence numbers of the IPsec Authentication
   * Header (AH). The margin exceeds the sequence numbers that are used between two writes of {@link
   * #resumeState}.
   */
  private static final long SEQUENCE_RESUME_MARGIN = 1000;

  private VrrpInstance config;

  /**
   * The checksum style that this instance sends and expects. A unicast instance may fall back to
   * the style of old keepalived versions when a peer uses that style.
   */
  private ChecksumStyle checksum;

  private @Nullable IpsecAhAuthenticator ah;
  private @Nullable AdvertHmacAuthenticator hmac;
  private List<HmacKey> hmacKeys = List.of();
  private @Nullable ExpectedAdvert expected;
  private List<Outgoing> outgoing = List.of();
  private int identification;

  /** The number of addresses that fit into one advert at the interface's MTU. */
  private int maxAddresses = Advert.MAX_ADDRESSES;

  /** The interval in outgoing adverts, or 0 for the configured one. */
  private int advertisedCentis;

  InstanceWireState(VrrpInstance config) {
    this.config = config;
    checksum = configuredChecksumStyle(config);
    ah = createAhAssociation(config);
  }

  private static ChecksumStyle configuredChecksumStyle(VrrpInstance config) {
    if (config.adverts().version() == 2 || !config.adverts().checksumWithPseudoHeader()) {
      return ChecksumStyle.PLAIN;
    }
    return config.unicast() && config.adverts().oldUnicastChecksum()
        ? ChecksumStyle.PSEUDO_HEADER_OF_GROUP
        : ChecksumStyle.PSEUDO_HEADER;
  }

  private static @Nullable IpsecAhAuthenticator createAhAssociation(VrrpInstance config) {
    return config.adverts().version() == 2
            && config.adverts().authentication() instanceof Authentication.Ah(var text)
        ? new IpsecAhAuthenticator(text)
        : null;
  }

  /**
   * Applies a new configuration. Sequence numbers continue unless the authentication settings have
   * changed. The caller must then call {@link #rebuild}.
   *
   * @param newKeys the keys of the new configuration's {@code auth_hmac}
   */
  void reconfigure(VrrpInstance newConfig, List<HmacKey> newKeys) {
    if (configuredChecksumStyle(config) != configuredChecksumStyle(newConfig)
        || config.unicast() != newConfig.unicast()) {
      checksum = configuredChecksumStyle(newConfig);
    }
    if (!config.adverts().authentication().equals(newConfig.adverts().authentication())
        || config.adverts().version() != newConfig.adverts().version()) {
      ah = createAhAssociation(newConfig);
    }
    if (!Objects.equals(config.adverts().hmac(), newConfig.adverts().hmac())) {
      hmac = null;
      hmacKeys = newKeys;
    }
    config = newConfig;
  }

  /**
   * Sets the keys of {@code auth_hmac}.
   *
   * @return true if the keys are new, in which case the sequence numbers restart and the caller
   *     must call {@link #rebuild}
   */
  boolean hmacKeys(List<HmacKey> newKeys) {
    if (newKeys.equals(hmacKeys) && hmac != null) {
      return false;
    }
    hmacKeys = newKeys;
    hmac = null;
    return true;
  }

  /**
   * Rebuilds the outgoing adverts and the conditions for received adverts. Call it whenever the
   * configuration, the checksum style, the source address or the interface has changed.
   */
  void rebuild(@Nullable InetAddress local, int ifindex, int mtu) {
    maxAddresses =
        Advert.maxAddressesForMtu(
            mtu, local instanceof Inet4Address, config.adverts().version(), ah != null);
    if (local == null) {
      expected = null;
      outgoing = List.of();
      return;
    }
    HmacAuthentication hmacConfig = config.adverts().hmac();
    if (hmac == null && hmacConfig != null && !hmacKeys.isEmpty()) {
      hmac =
          new AdvertHmacAuthenticator(
              hmacKeys,
              hmacConfig.activeKey(),
              switch (hmacConfig.mode()) {
                case ENFORCE -> AdvertHmacAuthenticator.Mode.ENFORCE;
                case PERMISSIVE -> AdvertHmacAuthenticator.Mode.PERMISSIVE;
                case RECEIVE_ONLY -> AdvertHmacAuthenticator.Mode.RECEIVE_ONLY;
              },
              hmacConfig.antiReplayByTime(),
              hmacConfig.timeWindow().toSeconds(),
              config.transport().unicastPeers().size());
    }
    expected =
        ExpectedAdvert.builder(local)
            .version(config.adverts().version())
            .intervalCentis(intervalCentis())
            .addresses(advertisedAddresses())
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
        // The priority 0 is a placeholder, which is patched at each send.
        new Advert(
            config.adverts().version(),
            config.virtualRouterId(),
            0,
            advertisedCentis == 0 ? intervalCentis() : advertisedCentis,
            advertisedAddresses(),
            authentication());
    List<Outgoing> packets = new ArrayList<>();
    if (!config.unicast()) {
      packets.add(buildOutgoing(advert, local, config.transport().multicastGroup(), ifindex, 255));
    }
    for (UnicastPeer peer : config.transport().unicastPeers()) {
      packets.add(
          buildOutgoing(advert, local, peer.address(), ifindex, config.transport().unicastTtl()));
    }
    return List.copyOf(packets);
  }

  private Outgoing buildOutgoing(
      Advert advert, InetAddress local, InetAddress destination, int ifindex, int ttl) {
    AdvertEncoder.Envelope envelope =
        new AdvertEncoder.Envelope(
            local, destination, ttl, 0, checksum, config.transport().multicastGroup());
    boolean ipv4 = local instanceof Inet4Address;
    // In a VRF, leave the choice of the outgoing interface to the VRF's routes.
    int outIfindex = config.link().vrf() == null ? ifindex : 0;
    Arena arena = Arena.ofAuto();
    return new Outgoing(
        new AdvertTemplate(advert, envelope, ah, signsAdverts()),
        ipv4
            ? new PacketDestination(arena, destination, null, 0, -1)
            : new PacketDestination(arena, destination, local, outIfindex, ttl),
        destination);
  }

  private boolean signsAdverts() {
    return hmac != null && hmac.mode().signs();
  }

  /** Makes the packets of the next {@link #rebuild} state this interval. */
  void advertiseInterval(long nanos) {
    advertisedCentis = (int) (nanos / VrrpTimers.CENTISECOND);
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

  /**
   * Returns the addresses to list in an advert, limited to the number that fits. IPv6 link-local
   * addresses come first (RFC 9568, erratum 8300).
   */
  private List<InetAddress> advertisedAddresses() {
    List<InetAddress> all =
        Stream.concat(
                config.held().addresses().stream().map(VirtualAddress::address),
                config.held().repeated().stream())
            .toList();
    return Stream.concat(
            all.stream().filter(InstanceWireState::isIpv6LinkLocal),
            all.stream().filter(a -> !isIpv6LinkLocal(a)))
        .limit(maxAddresses)
        .toList();
  }

  private static boolean isIpv6LinkLocal(InetAddress address) {
    return !(address instanceof Inet4Address) && address.isLinkLocalAddress();
  }

  /** Returns whether adverts carry an IPsec Authentication Header (AH, IP protocol 51). */
  boolean usesAh() {
    return ah != null;
  }

  /** Returns the conditions for received adverts, or null while there is no source address. */
  @Nullable ExpectedAdvert expected() {
    return expected;
  }

  /** Returns the advert for each destination, in the configured order. */
  List<Outgoing> outgoing() {
    return outgoing;
  }

  /** Returns the HMAC state that signs outgoing adverts, or null if they are not signed. */
  @Nullable AdvertHmacAuthenticator signer() {
    return signsAdverts() ? hmac : null;
  }

  /**
   * Returns whether validating a received advert needs the wall clock, as {@code auth_hmac} does.
   */
  boolean needsClock() {
    return hmac != null;
  }

  /** Returns the checksum style of outgoing adverts. */
  ChecksumStyle checksum() {
    return checksum;
  }

  /**
   * Switches to a peer's checksum style. The change takes effect with the next {@link #rebuild}.
   */
  void switchChecksumStyle(ChecksumStyle style) {
    checksum = style;
  }

  /**
   * Returns the state that a restarted daemon needs for the peers to keep accepting its adverts.
   *
   * <p>The low 32 bits hold the highest AH sequence number, because peers drop adverts whose number
   * does not increase. Bit 32 is set if this instance has fallen back to a peer's old checksum
   * style. {@code auth_hmac} needs no saved state, because its sequence numbers derive from the
   * clock.
   */
  long resumeState() {
    long sequence = ah == null ? 0 : ah.highestSequence();
    return checksum == configuredChecksumStyle(config) ? sequence : sequence | OLD_CHECKSUM_FLAG;
  }

  /**
   * Continues from the state of a killed daemon. The caller must then call {@link #rebuild}.
   *
   * @param resumeState the killed daemon's last saved {@link #resumeState}, which may not cover its
   *     last few adverts
   */
  void resumeFrom(long resumeState) {
    long sequence = resumeState & 0xffff_ffffL;
    if (ah != null && sequence != 0) {
      ah.advanceSequenceTo(sequence + SEQUENCE_RESUME_MARGIN);
    }
    if ((resumeState & OLD_CHECKSUM_FLAG) != 0
        && config.unicast()
        && !config.adverts().neverOldChecksum()
        && checksum == ChecksumStyle.PSEUDO_HEADER) {
      checksum = ChecksumStyle.PSEUDO_HEADER_OF_GROUP;
    }
  }

  /**
   * Returns the next IPv4 identification. As in keepalived, it counts from 1 to 65535 and skips 0.
   */
  int nextIdentification() {
    identification = identification == 0xffff ? 1 : identification + 1;
    return identification;
  }
}
