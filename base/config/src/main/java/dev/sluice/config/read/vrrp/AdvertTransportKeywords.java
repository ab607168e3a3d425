package dev.sluice.config.read.vrrp;

import static dev.sluice.config.read.global.GlobalVrrpKeywords.VRRP_CHECK_UNICAST_SRC;

import dev.sluice.config.model.vrrp.UnicastPeer;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.table.AddressLiterals;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.ConfigToken;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Declares the keywords of {@code vrrp_instance} for the source and destination addresses of
 * adverts, by multicast or unicast, and builds their model.
 */
final class AdvertTransportKeywords {
  static final KeywordTable<VrrpInstanceBuilder> KEYWORDS = KeywordTable.part();

  static {
    KEYWORDS
        .lines(
            "unicast_peer",
            "ADDRESS [min_ttl N] [max_ttl N]",
            AdvertTransportKeywords::parsePeerLine)
        .meaning("Adverts go to these routers and not to the multicast group.");
  }

  static final Setting<InetAddress> UNICAST_SRC_IP =
      KEYWORDS
          .value(
              "unicast_src_ip",
              ValueTypes.address(),
              AdvertTransportKeywords::recordUnicastLocation)
          .defaultText("the interface's first address")
          .meaning("Source address of unicast adverts.");

  static final Setting<InetAddress> MCAST_SRC_IP =
      KEYWORDS
          .value("mcast_src_ip", ValueTypes.address())
          .defaultText("the interface's first address")
          .meaning("Source address of adverts.");

  static final Setting<InetAddress> MCAST_DST_IP =
      KEYWORDS
          .value(
              "mcast_dst_ip",
              ValueTypes.withExamples(
                  ValueTypes.address(),
                  List.of("224.0.0.99", "ff02::99"),
                  List.of("10.0.0.1", "x")),
              AdvertTransportKeywords::validateMulticastGroup)
          .defaultText("vrrp_mcast_group4, vrrp_mcast_group6")
          .meaning("Multicast group of the adverts.");

  private static final Setting<Boolean> TRACK_SRC_IP =
      KEYWORDS
          .flag("track_src_ip")
          .meaning("A source address that disappears is a FAULT; with sluice it always is.");

  static final Setting<Boolean> UNICAST_FAULT_NO_PEER =
      KEYWORDS
          .flag("unicast_fault_no_peer")
          .meaning("Unicast without any peer is a FAULT, not multicast.");

  private static final Setting<Boolean> CHECK_UNICAST_SRC =
      KEYWORDS
          .value("check_unicast_src", ValueTypes.optionalBool())
          .inherits(VRRP_CHECK_UNICAST_SRC)
          .meaning("Accept adverts from listed peers only.");

  private static final Setting<Integer> UNICAST_TTL =
      KEYWORDS
          .value(
              "unicast_ttl",
              ValueTypes.integer(0, 255),
              AdvertTransportKeywords::recordUnicastLocation)
          .byDefault(255)
          .meaning("TTL of unicast adverts.");

  private AdvertTransportKeywords() {}

  /** Builds the model from the parsed values and the arguments, which the caller has corrected. */
  static VrrpInstance.Transport build(
      ParsedValues b, boolean ipv6, InetAddress group, List<UnicastPeer> peers) {
    return new VrrpInstance.Transport(
        ipv6,
        group,
        b.find(MCAST_SRC_IP),
        peers,
        b.find(UNICAST_SRC_IP),
        b.get(UNICAST_TTL),
        b.get(CHECK_UNICAST_SRC),
        b.get(UNICAST_FAULT_NO_PEER),
        b.get(TRACK_SRC_IP) && (b.has(UNICAST_SRC_IP) || b.has(MCAST_SRC_IP)));
  }

  private static <T> T recordUnicastLocation(VrrpInstanceBuilder b, T value, LineArguments args) {
    b.unicastAt = args.at();
    return value;
  }

  private static @Nullable InetAddress validateMulticastGroup(
      ParsedValues b, InetAddress group, LineArguments args) {
    if (group.isMulticastAddress()) {
      return group;
    }
    args.invalid(
        args.tokens().get(1),
        "not-multicast",
        Addresses.text(group) + " is not a multicast address",
        "");
    return null;
  }

  private static void parsePeerLine(VrrpInstanceBuilder b, LineArguments args) {
    ConfigToken word = args.tolerant().poll();
    if (word == null) {
      return;
    }
    b.unicastAt = word.at();
    InetAddress address = AddressLiterals.host(args, word);
    if (address == null) {
      args.takeRemaining();
      args.diagnostics()
          .error(
              word.at(),
              "not-an-address",
              "unicast peer '" + word.text() + "' is not an IP address",
              "it is skipped",
              "");
      return;
    }
    int min = 0;
    int max = 255;
    ConfigToken option;
    while ((option = args.poll()) != null) {
      boolean isMinTtl = option.text().equals("min_ttl");
      if (!isMinTtl && !option.text().equals("max_ttl")) {
        args.diagnostics()
            .error(
                option.at(),
                "unknown-option",
                "unknown word '" + option.text() + "' for a unicast peer",
                "it is skipped",
                "min_ttl N, max_ttl N");
        continue;
      }
      ConfigToken number = args.require("a TTL");
      Long ttl = number == null ? null : ValueTypes.integer(args, number, 0, 255);
      if (ttl != null && isMinTtl) {
        min = ttl.intValue();
      } else if (ttl != null) {
        max = ttl.intValue();
      }
    }
    b.peers.add(new UnicastPeer(address, min, max));
    b.peerTokens.add(word);
  }
}
